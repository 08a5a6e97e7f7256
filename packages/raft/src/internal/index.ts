/**
 * What Mosaik's other packages need of this one. It may change in any release, and the package `mosaik` does not export it.
 *
 * @module
 */
export { MAX_LEVEL, RELEASES } from '../logic/level.ts'
