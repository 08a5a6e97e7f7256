// What a process and the node that runs the rules say to each other. docs/protocol/bullmq.md describes it.
import { MosaikError } from '@mosaik/core'

/** The name of the procedure. A change to these requests, or to the arguments or the result of a rule, takes the next number. */
export const PROCEDURE = 'bullmq/1'

/** The calls that one process sends together. The reply has the outcomes of the first ones, and is empty if they must wait longer. */
export type Batch = {
  readonly type: 'batch'
  readonly session: string
  readonly number: number
  /** Whether an earlier request of the session has had no reply, and so may still run elsewhere. */
  readonly isRepeat: boolean
  /** The wall-clock time of the process. */
  readonly sentAt: number
  readonly maxBytes: number | null
  /** Whether a worker of the process has a job. */
  readonly holdsJob: boolean
  /** The indexes of the calls that handlers have made. */
  readonly handlerCalls: readonly number[]
  /** Whether `handlerCalls` may lack those of a manual worker. */
  readonly hasUntracedWorker: boolean
  readonly calls: readonly string[]
}

export type QueueRequest =
  | Batch
  /** Waits until it is this worker's turn to ask for a job. */
  | { readonly type: 'turn'; readonly queue: string; readonly holder: string }
  /** Waits for the entries with the next events. */
  | { readonly type: 'events'; readonly queue: string; readonly after: string }
  /** Lists a worker or a QueueEvents for as long as its caller waits. */
  | { readonly type: 'list'; readonly id: string; readonly name: string }
  /** Waits until the list has followed the earlier requests. The reply to `names` has its names. */
  | { readonly type: 'listed' | 'names' }

export type QueueReply = readonly string[]

/** The errors that concern all calls, whatever they do. */
const OUTAGES: ReadonlySet<string> = new Set(['ERR_OFFLINE', 'ERR_UNKNOWN', 'ERR_CONFLICT', 'ERR_SUPERSEDED', 'ERR_STORAGE', 'ERR_CLOSED'])

export function isOutage(error: unknown): boolean {
  return MosaikError.is(error) && OUTAGES.has(error.code)
}

/** Whether a request may succeed if it is sent again after `RETRY_MS`. */
export function mayPass(error: unknown): boolean {
  return (isOutage(error) && !MosaikError.is(error, 'ERR_CLOSED')) || MosaikError.is(error, 'ERR_LEASE_LOST')
}

export const RETRY_MS = 10
