/** The client's half of `migrate`: it chooses `since`, and decides whether a skipped call counts as a success. */
import { masked, scriptStepOf, withoutParameters } from '../../logic/sql-text.ts'
import { RESULT_CODES } from '../logic/errors.ts'
import { RACE_MS } from '../logic/migration-basis.ts'
import type { CommandOf, Outcome, Statement } from '../wire/messages.ts'
import type { SqlCalls } from './calls.ts'
import { fingerprintOf, isRead } from './statements.ts'

const SKIPPED = `this migration was skipped, because an equal one has run over ${RACE_MS} ms ago, or before this client has deleted rows with migrate(); to run it again, read the database after this error, and then repeat the call`

type SendMigration = (commandOf: CommandOf) => Promise<Outcome>

const isDelete = ({ sql }: Statement): boolean => /^(?:WITH\b[^]*\))?\s*DELETE\s+FROM\b/i.test(masked(withoutParameters(sql)))

const isControl = ({ sql }: Statement): boolean => scriptStepOf(sql) !== undefined || /^PRAGMA\s+defer_foreign_keys\b/i.test(sql)

const changesNoRows = (one: Statement): boolean => isRead(one) || isControl(one)

const onlyDeletes = (statements: readonly Statement[]): boolean =>
  statements.some(isDelete) && statements.every((one) => isDelete(one) || changesNoRows(one))

const createsIfMissing = ({ sql }: Statement): boolean =>
  /^CREATE\s+(?:\w+\s+)?(?:TABLE|INDEX|VIEW|TRIGGER)\s+IF\s+NOT\s+EXISTS\b/i.test(masked(sql))

/** A repetition runs as a script, which returns no rows. So it must have no read. */
const isRepeatable = (statements: readonly Statement[]): boolean =>
  statements.some(createsIfMissing) && statements.every((one) => createsIfMissing(one) || isControl(one))

export async function migrateOnce({ basis, endpoint }: SqlCalls, statements: readonly Statement[], send: SendMigration): Promise<Outcome> {
  const fingerprints = statements.map(fingerprintOf)
  const isReset = onlyDeletes(statements)
  const since = isReset ? null : basis.sinceFor(fingerprints)
  const { resetAt } = basis
  const settled = Math.max(resetAt, basis.settledAt(endpoint.clock.monotonic()))
  const sendAfter = (index: number | null): Promise<Outcome> => send((writer) => ({ type: 'migrate', writer, statements, since: index }))
  let migratedAt: number | undefined
  try {
    let outcome = statements.length === 0 ? { results: [] } : await sendAfter(since)
    // A reset does not move the basis, because it has not looked for other migrations. But it must not overtake its own client.
    if (since !== null && since < resetAt && outcome.failure?.code === RESULT_CODES.BUSY) outcome = await sendAfter(resetAt)
    const ranAt = outcome.migratedAt
    if (ranAt === undefined) return outcome
    if (outcome.results.length === 0 && ranAt <= settled) {
      if (!isRepeatable(statements)) return { results: [], failure: { code: RESULT_CODES.BUSY, message: SKIPPED, statement: null } }
      // As a migration it would be recorded, and fail the migration that another client is about to send.
      outcome = await send((writer) => ({ type: 'script', writer, statements }))
      if (outcome.failure !== undefined) return outcome
    }
    migratedAt = ranAt
    basis.onSeen(migratedAt, endpoint.clock.monotonic())
    if (isReset) basis.resetAt = Math.max(basis.resetAt, migratedAt)
    return outcome
  } finally {
    basis.onFinished(fingerprints, since, migratedAt)
  }
}
