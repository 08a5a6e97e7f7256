/**
 * What Mosaik's other packages need of this one. It may change in any release, and the package `mosaik` does not export it.
 *
 * @module
 */
export { sameContent } from '../logic/catalog/entry-equality.ts'
export { type Condition, type Countable, describeProgress, isMet } from '../logic/condition.ts'
export { conditionNames, conditionWaitNames, type PeerRequirements, resolveCondition, resolveRules } from '../peer-options.ts'
