/** The client's half of `migrate`: it chooses `since`, and decides whether a skipped call counts as a success. */
import { masked, scriptStepOf, withoutParameters } from '../../logic/sql-text.ts'
import { RESULT_CODES } from '../logic/errors.ts'
import { RACE_MS } from '../logic/migration-basis.ts'
import type { Outcome, Statement } from '../wire/messages.ts'
import type { SqlCalls } from './calls.ts'
import { fingerprintOf, isRead } from './statements.ts'

const SKIPPED = `this migration was skipped, because an equal one has run over ${RACE_MS} ms ago, or before this client has deleted rows with migrate(); to run it again, read the database first`

type SendMigration = (since: number | null) => Promise<Outcome>

const isDelete = ([sql]: Statement): boolean => /^(?:WITH\b[^]*\))?\s*DELETE\s+FROM\b/i.test(masked(withoutParameters(sql)))

const changesNoRows = (one: Statement): boolean =>
  isRead(one) || scriptStepOf(one[0]) !== undefined || /^PRAGMA\s+defer_foreign_keys\b/i.test(one[0])

const onlyDeletes = (statements: readonly Statement[]): boolean =>
  statements.some(isDelete) && statements.every((one) => isDelete(one) || changesNoRows(one))

export async function migrateOnce({ basis, endpoint }: SqlCalls, statements: readonly Statement[], send: SendMigration): Promise<Outcome> {
  const fingerprints = statements.map(fingerprintOf)
  const isReset = onlyDeletes(statements)
  const since = isReset ? null : basis.sinceFor(fingerprints)
  const { resetAt } = basis
  const settled = Math.max(resetAt, basis.settledAt(endpoint.clock.monotonic()))
  let migratedAt: number | undefined
  try {
    let outcome = statements.length === 0 ? { results: [] } : await send(since)
    // A reset does not move the basis, because it has not looked for other migrations. But it must not overtake its own client.
    if (since !== null && since < resetAt && outcome.failure?.[0] === RESULT_CODES.BUSY) outcome = await send(resetAt)
    if (outcome.migratedAt === undefined) return outcome
    if (outcome.results.length === 0 && outcome.migratedAt <= settled) return { results: [], failure: [RESULT_CODES.BUSY, SKIPPED, null] }
    migratedAt = outcome.migratedAt
    basis.onSeen(migratedAt, endpoint.clock.monotonic())
    if (isReset) basis.resetAt = Math.max(basis.resetAt, migratedAt)
    return outcome
  } finally {
    basis.onFinished(fingerprints, since, migratedAt)
  }
}
