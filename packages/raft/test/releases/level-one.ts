import { loadPrevious, type Release } from './released.ts'

/** The previous release with a table of levels that ends at 1. It holds a group back, and stops at a level that it does not know. */
export const levelOne: Release = loadPrevious((code) => code.replace(/\{"0\.5":1,[^}]*\}/, (table) => table.replaceAll(/:\d+/g, ':1')))
