/** Evaluates the conditions of a batch, and finds its *units*: the runs of steps that become one atomic call. */
import { scriptStepOf, withoutLayout } from '../../logic/sql-text.ts'
import { statementsIn } from '../../sql/logic/scanned-texts.ts'
import type { Condition, GivenStep } from '../wire/requests.ts'

/** A statement that changes the state of its stream. */
export type Control = 'begin' | 'begin read' | 'commit' | 'rollback' | 'keys off' | 'keys on'
/** A step that was skipped has no state. */
export type StepState = 'ok' | 'error' | undefined

export interface Step extends GivenStep {
  /** Undefined if the stream has not stored the text. */
  readonly sql: string | undefined
  readonly control: Control | undefined
}

export interface Unit {
  readonly call: 'write' | 'read' | 'migrate'
  /** The positions of its steps in the batch, without a closing pragma. */
  readonly positions: readonly number[]
}

export function controlOf(text: string): Control | undefined {
  const statements = statementsIn(text)
  const sql = statements.length === 1 ? (statements[0]?.sql as string) : ''
  const step = scriptStepOf(sql)
  if (step !== undefined) return step === 'read keys' || step === 'tuning' ? undefined : step
  return /^BEGIN\b/i.test(sql) && /^BEGIN(?:TRANSACTION)?READONLY$/i.test(withoutLayout(sql)) ? 'begin read' : undefined
}

export function holds(condition: Condition | undefined, stateOf: (step: number) => StepState, isAutocommit: boolean): boolean {
  if (condition === undefined) return true
  if ('step' in condition) return stateOf(condition.step) === condition.type
  if (condition.type === 'is_autocommit') return isAutocommit
  if (condition.type === 'not') return !holds(condition.cond, stateOf, isAutocommit)
  const isTrue = (one: Condition): boolean => holds(one, stateOf, isAutocommit)
  return condition.type === 'and' ? condition.conds.every(isTrue) : condition.conds.some(isTrue)
}

function needs(condition: Condition | undefined, step: number): boolean {
  if (condition?.type === 'and') return condition.conds.some((one) => needs(one, step))
  return condition?.type === 'ok' && condition.step === step
}

/** Returns the unit that begins with the step at `start`, which is about to run outside a transaction. */
export function unitAt(steps: readonly Step[], start: number, states: readonly StepState[]): Unit | undefined {
  const { control } = steps[start] as Step
  if (control === 'keys off') return migrationAt(steps, start, states)
  if (control !== 'begin' && control !== 'begin read') return undefined
  const positions = [start]
  const stateOf = (step: number): StepState => (step < start ? states[step] : 'ok')
  for (let i = start + 1; i < steps.length; i++) {
    const step = steps[i] as Step
    if (step.sql === undefined || !needs(step.condition, i - 1) || !holds(step.condition, stateOf, false)) return undefined
    positions.push(i)
    if (step.control === 'commit') return { call: control === 'begin' ? 'write' : 'read', positions }
    if (step.control !== undefined && !step.control.startsWith('keys')) return undefined
  }
  return undefined
}

/** Steps that leave a transaction open are no unit, because the call would commit it. Neither are those that cannot write. */
function migrationAt(steps: readonly Step[], start: number, states: readonly StepState[]): Unit | undefined {
  const run = new Set([start])
  const stateOf = (step: number): StepState => (run.has(step) ? 'ok' : states[step])
  let isAutocommit = true
  let mayWrite = false
  for (let i = start + 1; i < steps.length; i++) {
    const { sql, control, condition } = steps[i] as Step
    if (!holds(condition, stateOf, isAutocommit)) continue
    if (control === 'keys on' && isAutocommit) break
    if (sql === undefined || control === 'begin read') return undefined
    if (control === 'begin' || control === 'commit' || control === 'rollback') {
      if (isAutocommit !== (control === 'begin')) return undefined
      isAutocommit = !isAutocommit
    }
    mayWrite ||= control === undefined && !/^\s*(?:SELECT\b|PRAGMA\s+\w+\s*;?\s*$)/i.test(sql)
    run.add(i)
  }
  return isAutocommit && mayWrite ? { call: 'migrate', positions: [...run] } : undefined
}
