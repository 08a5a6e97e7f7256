/**
 * What Mosaik's other packages need of this one. It may change in any release, and the package `mosaik` does not export it.
 *
 * @module
 */
export { nearest } from '../nearest.ts'
export { printable } from '../printable.ts'
