/** Runs the steps of a batch by their conditions, and each unit as one call. */
import { masked } from '../../logic/sql-text.ts'
import { RESULT_CODES, SqlError } from '../../sql/logic/errors.ts'
import { statementsIn } from '../../sql/logic/scanned-texts.ts'
import type { SqlResultSet } from '../../sql/types.ts'
import { missingArgument } from '../logic/arguments.ts'
import { undoneBy, withImportAdvice } from '../logic/errors.ts'
import { controlOf, holds, type Step, type StepState, type Unit, unitAt } from '../logic/units.ts'
import type { GivenStep } from '../wire/requests.ts'
import { tooLarge } from '../wire/responses.ts'
import { isSizeRefusal, mayWrite, NO_RESULT, type SqlStream } from './stream.ts'

/** Steps that name a stored text can stand for far more than the size of their request. */
const MAX_CHARACTERS = 64 * 2 ** 20
const HAS_ROWS = /^\s*(?:SELECT|VALUES)\b|\bRETURNING\b/i

/** Receives the outcome of each step that is not skipped. */
export type OnStep = (position: number, outcome: SqlResultSet | Error) => void
/** Undefined for a step that counts as skipped. */
type UnitOutcome = SqlResultSet | Error | undefined

export async function runBatch(stream: SqlStream, given: readonly GivenStep[], onStep: OnStep): Promise<void> {
  const steps = resolved(stream, given)
  const states: StepState[] = []
  const report: OnStep = (position, outcome) => {
    states[position] = Error.isError(outcome) ? 'error' : 'ok'
    onStep(position, outcome)
  }
  /** Whether the keys are off by a pragma that has begun no unit. A search from each repetition would take quadratic time. */
  let hasSearched = false
  for (let i = 0; i < steps.length; i++) {
    const step = steps[i] as Step
    if (!holds(step.condition, (earlier) => states[earlier], stream.isAutocommit)) continue
    hasSearched &&= stream.areKeysOff
    const isPragma = step.control === 'keys off' && stream.isAutocommit
    const unit = stream.isAutocommit && !stream.hasBeginFailed && !(isPragma && hasSearched) ? unitAt(steps, i, states) : undefined
    if (unit === undefined) {
      hasSearched ||= isPragma
      report(i, await stream.execute(step).catch((error: Error) => error))
      continue
    }
    const outcomes = await runUnit(stream, unit, steps)
    for (const [n, outcome] of outcomes.entries()) {
      if (outcome === undefined) continue
      const position = unit.positions[n] as number
      report(position, outcome)
      if (unit.call === 'migrate' && lacksRows(steps[position] as Step, outcome)) onStep(position, tooLarge("a migration's 64 KiB"))
    }
    i = unit.positions.at(-1) as number
  }
}

function resolved(stream: SqlStream, given: readonly GivenStep[]): Step[] {
  const texts = given.map(({ source }) => (typeof source === 'string' ? source : stream.texts.get(source)))
  if (texts.reduce((sum, sql) => sum + (sql?.length ?? 0), 0) > MAX_CHARACTERS) {
    const known = new Set(texts.filter((sql) => sql !== undefined))
    stream.fail(new SqlError(RESULT_CODES.TOOBIG, 'the steps of the batch have over 64 MiB of SQL; split it'), [...known])
  }
  return given.map(({ source, args, wantsRows, condition }, i) => {
    const sql = texts[i]
    if (sql !== undefined) stream.checkSize(sql)
    return { source, args, wantsRows, condition, sql, control: sql === undefined ? undefined : controlOf(sql) }
  })
}

/** Below level 7, a migration with large results returns none. */
const lacksRows = ({ sql = '', wantsRows }: Step, outcome: SqlResultSet | Error): boolean =>
  wantsRows && !Error.isError(outcome) && outcome !== NO_RESULT && outcome.columns.length === 0 && HAS_ROWS.test(masked(sql))

/** Returns an outcome for each step of the unit, or up to the one that has failed. */
async function runUnit(stream: SqlStream, { call, positions }: Unit, all: readonly Step[]): Promise<UnitOutcome[]> {
  const steps = positions.map((i) => all[i] as Step)
  const inputs = steps.map(({ sql, args }) => [sql as string, args] as const)
  stream.areKeysOff ||= call === 'migrate'
  for (const [i, [sql, args]] of inputs.entries()) {
    const missing = missingArgument(sql, args)
    if (missing !== undefined) return failUnit(stream, call, steps, i, missing)
  }
  try {
    // A migration switches the keys off itself.
    if (call === 'migrate') return await stream.host.siblings.open().migrate(inputs)
    return [NO_RESULT, ...(await (await stream.client()).batch(inputs.slice(1, -1), call)), NO_RESULT]
  } catch (error) {
    const { statementIndex } = error as Partial<SqlError>
    let failed = inputs.length - 1
    if (statementIndex !== undefined) failed = call === 'migrate' ? inputWith(statementIndex, inputs) : statementIndex + 1
    return failUnit(stream, call, steps, failed, error as Error)
  }
}

/**
 * The failure has undone the whole unit. So of the earlier steps that would have stored something, the first gets the error too, and
 * the others count as skipped.
 */
function failUnit(stream: SqlStream, call: Unit['call'], steps: readonly Step[], failed: number, cause: Error): UnitOutcome[] {
  const isTooLarge = call !== 'read' && isSizeRefusal(cause) && steps.some(({ sql, control }) => !control && mayWrite(sql as string))
  const error = isTooLarge ? withImportAdvice(cause) : cause
  let isOpen = false
  let hasUndone = false
  const earlier = steps.slice(0, failed).map(({ sql, control }): UnitOutcome => {
    const stores = control === 'commit' || (control === undefined && !isOpen && mayWrite(sql as string))
    if (control !== undefined && !control.startsWith('keys')) isOpen = control.startsWith('begin')
    if (!stores) return NO_RESULT
    if (hasUndone) return undefined
    hasUndone = true
    return undoneBy(error)
  })
  // In SQLite the transaction would still be open, so no later statement may run outside it.
  const isEnd = steps[failed]?.control === 'commit' || steps[failed]?.control === 'rollback'
  if (call !== 'migrate' || (isOpen && !isEnd)) stream.lose(isTooLarge ? 'too-large' : 'lost')
  return [...earlier, error]
}

/** An input of a migration may have several statements. */
function inputWith(statement: number, inputs: readonly (readonly [string, unknown])[]): number {
  let count = 0
  return inputs.findIndex(([sql]) => (count += Math.max(1, statementsIn(sql).length)) > statement)
}
