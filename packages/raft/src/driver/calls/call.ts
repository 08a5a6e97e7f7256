import type { CallSite } from '@mosaik/core'
import type { Index } from '../../logic/types.ts'
import type { SealedCommands } from '../../wire/run-codec.ts'

export interface CallOutcome {
  readonly index: Index
  readonly replies: readonly unknown[]
}

/** One way of calling a group, such as `execute` of one handle. */
export interface CallMethod<Result> {
  readonly kind: 'execute' | 'feed'
  /** What it throws fails only this call. */
  readonly resultOf: (outcome: CallOutcome) => Result
  /** Rejects with the error that the caller gets for `error`. */
  readonly failureOf: (error: unknown, call: PendingCall<unknown>) => Promise<never>
}

export interface CallLimits {
  readonly timeout: number
  readonly signal?: AbortSignal | undefined
}

/** A call whose fate is not known yet. It is a class, since V8 may allocate literals that outlive a few collections in its old generation. */
export class PendingCall<Result> {
  readonly method: CallMethod<Result>
  /** Handed back with an error. */
  readonly commands: readonly unknown[]
  readonly signal: AbortSignal | undefined
  readonly site: CallSite | undefined
  readonly deadline: number
  readonly promise: Promise<Result>
  /** Replaced if the session ends before the call was sent. */
  data!: SealedCommands
  /** When it was last handed to a leader; undefined while it waits for one. */
  triedAt: number | undefined
  /** This leader has appended it. */
  accepted = false
  /** A leader may have it. */
  sent = false
  isOver = false
  earlier: PendingCall<unknown> | undefined
  later: PendingCall<unknown> | undefined
  readonly #settle: (result: never) => void

  constructor(method: CallMethod<Result>, commands: readonly unknown[], deadline: number, signal?: AbortSignal, site?: CallSite) {
    const { promise, resolve } = Promise.withResolvers<Result>()
    this.method = method
    this.commands = commands
    this.signal = signal
    this.site = site
    this.deadline = deadline
    this.promise = promise
    this.#settle = resolve
  }

  resolve(outcome: CallOutcome): void {
    this.isOver = true
    try {
      this.#settle(this.method.resultOf(outcome) as never)
    } catch (error) {
      this.reject(error)
    }
  }

  reject(error: unknown): void {
    this.isOver = true
    this.#settle(this.method.failureOf(error, this) as never)
  }
}
