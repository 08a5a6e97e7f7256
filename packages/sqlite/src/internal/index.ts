/**
 * What Mosaik's programs need of this package. It may change in any release, and the package `mosaik` does not export it.
 *
 * @module
 */
export { checkedTokens } from '../http/driver/tokens.ts'
export { masked, scriptStepOf, splitStatements, statementKind } from '../logic/sql-text.ts'
export { QUERY } from '../logic/traits.ts'
