// Encodes the calls of rules and their outcomes as JSON, and runs them.
import { MosaikError } from '@mosaik/core'
import { parentOf } from './flows.ts'
import * as onJobs from './job-rules.ts'
import type { QueueState, RuleContext } from './queue-state.ts'
import * as reads from './reads.ts'
import { RefusalCode, type StoredJob } from './records.ts'
import * as writes from './rules.ts'
import { copyOfJob, heldJob, type Hold, holdOf, type JobCopy } from './working.ts'

type ById<F> = F extends (q: QueueState, job: StoredJob, ...args: infer A) => infer R
  ? (q: QueueState, id: string, ...args: A) => R | RefusalCode
  : never
type Rules = typeof reads & typeof writes & { [N in keyof typeof onJobs]: ById<(typeof onJobs)[N]> }
export type RuleName = keyof Rules
export type ArgumentsOf<N extends RuleName> = Parameters<Rules[N]> extends [QueueState, ...infer A] ? A : never
export type ResultOf<N extends RuleName> = ReturnType<Rules[N]>
export type RuleCall = { [N in RuleName]: readonly [rule: N, queue: string, ...args: ArgumentsOf<N>] }[RuleName]
type CallOutcome = { readonly result?: unknown; readonly error?: readonly [code: `ERR_${string}` | null, message: string] }

const RULES = { ...reads, ...writes, ...onJobs } as Record<RuleName, (q: QueueState, ...args: unknown[]) => unknown>
/** Maximum size of one result. A batch's reply has room for it. */
const MAX_RESULT_BYTES = 48 * 1024 * 1024

/** JSON has no infinity, so the largest integer stands for it. */
export function encodeCall(rule: RuleName, queue: string, args: readonly unknown[]): string {
  return JSON.stringify([rule, queue, ...args], (_, value: unknown) =>
    value === Infinity || value === -Infinity ? Math.sign(value) * Number.MAX_SAFE_INTEGER : value,
  )
}

export function decodeCall(text: string): RuleCall {
  return (JSON.parse(text) as unknown[]).map((value) => value ?? undefined) as unknown as RuleCall
}

/** Returns the result in an outcome, or throws its error. */
export function decodeOutcome(text: string): unknown {
  const { result, error } = JSON.parse(text) as CallOutcome
  if (error === undefined) return result
  throw error[0] === null ? new Error(error[1]) : new MosaikError(error[0], error[1])
}

/** The outcome of a call, and what a receipt keeps of it. */
export interface CallEnd {
  readonly outcome: string
  readonly kept: string
}

/** What a receipt keeps of a read, which can run again. */
export const NOT_KEPT = 'null'

export function failedCall(error: unknown): CallEnd {
  const outcome = JSON.stringify({
    error: [MosaikError.is(error) ? error.code : null, String((error as Error).message)],
  })
  return { outcome, kept: outcome }
}

/** A receipt keeps only the hold of each job that the call has taken, since the job's data may be large. */
export function runCall(context: RuleContext, [rule, queue, first, ...rest]: RuleCall): CallEnd {
  const q = context.queue(queue)
  const subject = rule in onJobs ? q.job(String(first as string)) : first
  const result = rule in onJobs && subject === undefined ? RefusalCode.NoJob : RULES[rule](q, subject, ...rest)
  const outcome = JSON.stringify({ result })
  if (3 * outcome.length > MAX_RESULT_BYTES && Buffer.byteLength(outcome) > MAX_RESULT_BYTES)
    throw new MosaikError('ERR_TOO_LARGE', `the result has more than ${MAX_RESULT_BYTES} bytes; ask for it in pages`)
  if (rule in reads) return { outcome, kept: NOT_KEPT }
  return { outcome, kept: JSON.stringify({ result }, (key, value: unknown) => (key === 'job' && value ? holdOf(value as JobCopy) : value)) }
}

/** Rebuilds an outcome from a receipt. It leaves out a job that has stalled meanwhile, since another worker may run it. */
export function replayCall(context: RuleContext, call: RuleCall, kept: unknown): string {
  if (kept === null) return runCall(context, call).outcome
  return JSON.stringify(kept, (key, value: unknown) => {
    if (key !== 'job') return value
    const q = context.queue(call[1])
    const job = heldJob(q, value as Hold)
    return job && copyOfJob(q, job)
  })
}

/** Whether a call brings data that can be refused. */
export function isGrowing(context: RuleContext, call: RuleCall): boolean {
  // Programs declare their schedulers again at each start, which must work while the queues are full.
  if (call[0] === 'upsertScheduler') return reads.schedulerOf(context.queue(call[1]), call[2].id) === undefined
  return ['addJobs', 'addFlow', 'addLogRow', 'setData'].includes(call[0])
}

/** Whether a call adds to an active job. Its process may not report the job: a sandboxed processor, or a worker of release 0.8. */
export function servesActiveJob(q: QueueState, call: RuleCall): boolean {
  if (call[0] === 'addLogRow' || call[0] === 'setData') return q.job(call[2])?.state === 'active'
  const first = call[0] === 'addJobs' ? call[2][0] : call[0] === 'addFlow' ? call[2][0]?.[1] : undefined
  return first !== undefined && parentOf(q, first)?.job.state === 'active'
}
