/** Runs the steps of a batch by their conditions, and each unit as one call. */
import { masked } from '../../logic/sql-text.ts'
import { RESULT_CODES, SqlError } from '../../sql/logic/errors.ts'
import { statementsIn } from '../../sql/logic/scanned-texts.ts'
import type { SqlResultSet } from '../../sql/types.ts'
import { controlOf, holds, type Step, type StepState, type Unit, unitAt } from '../logic/units.ts'
import type { GivenStep } from '../wire/requests.ts'
import { tooLarge } from '../wire/responses.ts'
import { NO_RESULT, type SqlStream } from './stream.ts'

/** Steps that name a stored text can stand for far more than the size of their request. */
const MAX_CHARACTERS = 64 * 2 ** 20
const HAS_ROWS = /^\s*(?:SELECT|VALUES)\b|\bRETURNING\b/i

/** Receives the outcome of each step that is not skipped. */
export type OnStep = (position: number, outcome: SqlResultSet | Error) => void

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
    const unit = stream.isAutocommit && !(isPragma && hasSearched) ? unitAt(steps, i, states) : undefined
    if (unit === undefined) {
      hasSearched ||= isPragma
      report(i, await stream.execute(step).catch((error: Error) => error))
      continue
    }
    const outcomes = await runUnit(stream, unit, steps)
    for (const [n, outcome] of outcomes.entries()) {
      const position = unit.positions[n] as number
      report(position, outcome)
      if (unit.call === 'migrate' && lacksRows(steps[position] as Step, outcome)) onStep(position, tooLarge("a migration's 64 KiB"))
    }
    i = unit.positions.at(-1) as number
  }
}

function resolved({ texts }: SqlStream, given: readonly GivenStep[]): Step[] {
  let characters = 0
  return given.map(({ source, args, wantsRows, condition }) => {
    const sql = typeof source === 'string' ? source : texts.get(source)
    characters += sql?.length ?? 0
    if (characters > MAX_CHARACTERS) throw new SqlError(RESULT_CODES.TOOBIG, 'the steps of the batch have over 64 MiB of SQL; split it')
    return { source, args, wantsRows, condition, sql, control: sql === undefined ? undefined : controlOf(sql) }
  })
}

/** A migration with large results returns none. */
const lacksRows = ({ sql = '', wantsRows }: Step, outcome: SqlResultSet | Error): boolean =>
  wantsRows && !Error.isError(outcome) && outcome !== NO_RESULT && outcome.columns.length === 0 && HAS_ROWS.test(masked(sql))

/** Returns an outcome for each step of the unit, or up to the one that has failed. */
async function runUnit(stream: SqlStream, { call, positions }: Unit, steps: readonly Step[]): Promise<(SqlResultSet | Error)[]> {
  const inputs = positions.map((i) => [steps[i]?.sql as string, steps[i]?.args] as const)
  try {
    const client = await stream.client()
    if (call !== 'migrate') return [NO_RESULT, ...(await client.batch(inputs.slice(1, -1), call)), NO_RESULT]
    stream.areKeysOff = true
    return await client.migrate(inputs)
  } catch (error) {
    const { statementIndex } = error as Partial<SqlError>
    let failed = inputs.length - 1
    if (statementIndex !== undefined) failed = call === 'migrate' ? inputWith(statementIndex, inputs) : statementIndex + 1
    // In SQLite the transaction would still be open, so no later statement may run outside it.
    if (call !== 'migrate') stream.lose()
    return [...inputs.slice(0, failed).map(() => NO_RESULT), error as Error]
  }
}

/** An input of a migration may have several statements. */
function inputWith(statement: number, inputs: readonly (readonly [string, unknown])[]): number {
  let count = 0
  return inputs.findIndex(([sql]) => (count += Math.max(1, statementsIn(sql).length)) > statement)
}
