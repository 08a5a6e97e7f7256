/** Makes the members, which all clients share, act as one client's own connection. The commands and queries stay those of 0.11. */
import { keyNeedOf } from '../../logic/key-clauses.ts'
import { withRollbacks } from '../../logic/rollback-clauses.ts'
import { mayReadCatalog, rewriteRead, type RewrittenRead } from '../logic/user-catalog.ts'
import type { Outcome, Statement, StatementResult } from '../wire/messages.ts'
import type { SqlCalls } from './calls.ts'
import { isRead } from './statements.ts'

const KEYS_OFF = 'PRAGMA foreign_keys = OFF'
/**
 * A member switches keys off by hiding them in the schema's text, and shows them to a command's statement that reads them. The reads
 * of a transaction are queries, so this statement does that for them. It has no rows, and counts as a write because of its `=`.
 */
const SHOW_KEYS = 'PRAGMA foreign_key_list = _mosaik'

/** The statements to send for a call. */
export interface Translation {
  readonly statements: readonly Statement[]
  /** Returns the outcome with the positions and the names of the given statements. */
  readonly restore: (outcome: Outcome) => Outcome
}

/** How the statements run: in a `query`, in a `command` of their own, or in the `trial` of a transaction that has begun with `keysOff`. */
type Route = 'query' | 'command' | 'trial'

export const keysOff = (calls: SqlCalls): Statement[] => calls.stamped([{ sql: KEYS_OFF, args: [] }])
export const isKeyStep = ({ sql }: Statement): boolean => sql === KEYS_OFF || sql === SHOW_KEYS

const unchanged = (outcome: Outcome): Outcome => outcome
const isCatalogRead = (one: Statement): boolean => mayReadCatalog(one.sql) && (/^PRAGMA/i.test(one.sql) || isRead(one))

export function translate(calls: SqlCalls, given: readonly Statement[], route: Route, areKeysOff: boolean): Translation {
  if (!areKeysOff && !given.some(isCatalogRead)) return { statements: given, restore: unchanged }
  const statements = areKeysOff && route === 'command' ? keysOff(calls) : []
  const places = given.map((one) => {
    const rewritten = isCatalogRead(one) ? rewriteRead(one.sql, areKeysOff) : undefined
    if (areKeysOff && route === 'trial' && readsKeys(one)) statements.push(...calls.stamped([{ sql: SHOW_KEYS, args: [] }]))
    return { at: statements.push(rewritten === undefined ? one : { ...one, sql: rewritten.sql }) - 1, rewritten }
  })
  function restore({ results, failure }: Outcome): Outcome {
    const own = places
      .filter(({ at }) => at < results.length)
      .map(({ at, rewritten }) => asWritten(results[at] as StatementResult, rewritten))
    if (failure === undefined) return { results: own }
    const failed = failure.statement
    return { results: own, failure: { ...failure, statement: failed === null ? null : places.findIndex(({ at }) => at >= failed) } }
  }
  return { statements, restore }
}

const readsKeys = (one: Statement): boolean => isRead(one) && keyNeedOf(one.sql, /^PRAGMA/i.test(one.sql) ? 'pragma' : 'read') === 'shown'

const isDefinition = (value: unknown): value is string => typeof value === 'string' && value.startsWith('CREATE ')

/** Gives a read of the catalog the names of the given statement, and the clauses that the program wrote. */
function asWritten(result: StatementResult, rewritten: RewrittenRead | undefined): StatementResult {
  if (rewritten === undefined) return result
  const rows = result.rows.map((row) => row.map((value) => (isDefinition(value) ? withRollbacks(value) : value)))
  return { ...result, columns: result.columns.map(rewritten.givenName), rows }
}
