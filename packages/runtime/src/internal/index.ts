/**
 * Helpers that Mosaik's packages share. They may change in any release, and the package `mosaik` does not export them.
 *
 * Nothing here loads libp2p, which simulated nodes do not need.
 *
 * @module
 */
export { NODE_MEMBERS, nodeOn } from '../node.ts'
export { discoveryOptions } from '../options.ts'
