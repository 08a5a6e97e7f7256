import type { FunctionPlan } from './plan.ts'

/** The input of every call. It tells the implementation what to do. */
export interface CallScript {
  readonly call: number
  /** Time for which the implementation works before it ends, in ms. A generator does so after its results. */
  readonly workMs: number
  /** Whether the implementation keeps working after its signal has aborted. */
  readonly ignoresSignal: boolean
  /** Whether the implementation first makes a call of its own. */
  readonly isNested: boolean
  /** Number of results that a generator yields. */
  readonly results: number
  readonly ending: 'return' | 'ERR_APPLICATION' | 'ERR_HANDLER_FAILED'
  /** Bytes that make the input large. The first result carries them back. */
  readonly padding: Uint8Array
}

/** A result, or the value of an application error. */
export interface CallAnswer {
  readonly call: number
  /** Position of the run among the runs of its call. */
  readonly run: number
  /** Position of the result among the results of its run. */
  readonly index: number
  readonly padding: Uint8Array
}

/** A process, as the oracle sees it. */
export interface CallParty {
  readonly name: string
  readonly peerId: string
  readonly state: 'running' | 'closing' | 'closed' | 'killed'
  /** Virtual time since which the process has not been paused, or `Infinity` during a pause. */
  readonly awakeSince: number
}

/** One handler, from `serve` to the end of its last run. */
export interface HandlerRecord {
  readonly party: CallParty
  running: number
  isClosing: boolean
  /** Whether the handler closes with its network. Until it has closed, it still serves its own node's calls. */
  isDraining: boolean
}

/** One call. All times are virtual, in ms. */
export interface CallRecord {
  readonly plan: FunctionPlan
  readonly script: CallScript
  readonly caller: CallParty
  readonly key: string | undefined
  readonly peer: string | undefined
  /** Time limit on the caller's clock. It is `Infinity` for a streaming call that has none. */
  readonly timeoutMs: number
  readonly startedAt: number
  readonly runs: RunRecord[]
  /** Whether the call must end as its script says, unless its caller cancels it. */
  readonly mustSucceed: boolean
  /** When the call must end: at its deadline, or when its signal aborted. */
  dueAt: number
  /** Since when the caller has been waiting for the call, or `Infinity` while the reader of a stream is busy. */
  awaitedSince: number
  /** Number of results that the caller has received, and the run that they came from. */
  received: number
  source: RunRecord | undefined
  /** `code` is an error code, `return`, `cancelled` or `killed`. */
  end: { readonly at: number; readonly code: string } | undefined
}

/** One run of an implementation. */
export interface RunRecord {
  readonly call: CallRecord
  readonly number: number
  readonly handler: HandlerRecord
  readonly signal: AbortSignal
  /** The virtual time at which the run's own deadline passes. */
  readonly dueAt: number
  /** Number of results that the implementation has produced. */
  produced: number
  /** Whether the implementation has reached the ending of its script. */
  isComplete: boolean
}
