import type { CallSite } from '@mosaik/core/internal'
import type { Index, Term } from '../../logic/types.ts'
import type { SealedCommands } from '../../wire/run-codec.ts'

export interface CallOutcome {
  readonly index: Index
  readonly replies: readonly unknown[]
}

/** Describes how one method of a group handle, such as `execute`, turns an outcome into its result or error. */
export interface CallMethod<Result> {
  readonly kind: 'execute' | 'feed'
  /**
   * Converts the outcome of a call to the value that the caller receives. If the conversion throws, that call fails,
   * and other calls are not affected.
   */
  readonly resultOf: (outcome: CallOutcome) => Result
  /** Converts `error` to the error that the caller sees, and rejects with it. */
  readonly failureOf: (error: unknown, call: PendingCall<unknown>) => Promise<never>
}

export interface CallLimits {
  readonly timeout: number
  readonly signal?: AbortSignal | undefined
}

/** Where the leader has put a call. */
export class LogPlace {
  /** Whether the current leader has appended the call's commands to its log. */
  accepted = false
  /** The position of the entry, if the call is `accepted`. */
  #term = -1
  #index: Index = 0

  acceptedAs(term: Term, index: Index): void {
    this.accepted = true
    this.#term = term
    this.#index = index
  }

  /** False while this member has yet to apply the entry that the current leader has appended. A copy would only add to the log's load. */
  mayBeLost(state: { readonly term: Term; readonly applied: Index } | undefined): boolean {
    return !this.accepted || state?.term !== this.#term || state.applied >= this.#index
  }
}

/**
 * A call to the group whose outcome is not known yet.
 *
 * This is a class instead of an object literal, to make garbage collection cheaper. If the objects from one literal
 * tend to survive a few collections, V8 may allocate all later ones directly in its old generation. They are more
 * expensive to collect there.
 */
export class PendingCall<Result> extends LogPlace {
  readonly method: CallMethod<Result>
  /** The caller's commands, which an error returns in `error.commands`. */
  readonly commands: readonly unknown[]
  readonly signal: AbortSignal | undefined
  readonly site: CallSite | undefined
  readonly deadline: number
  readonly promise: Promise<Result>
  /** The encoded commands. They are encoded again if the client session ends before the call is sent. */
  data!: SealedCommands
  /** The level that `data` needs. Not computed while the group has the highest level. */
  level: number | undefined
  /** Monotonic time at which the call was last proposed. Undefined while it waits to be proposed. */
  triedAt: number | undefined
  /** Whether any leader may have received the call. */
  sent = false
  /** The lineage to which the call was first sent, or `several`. */
  sentTo: string | undefined
  /** The term in which the call was sent, or -1 if there were several. */
  sentIn = -1
  /** The part of the window that the call takes, in bytes. */
  flightBytes = 0
  isOver = false
  earlier: PendingCall<unknown> | undefined
  later: PendingCall<unknown> | undefined
  readonly #settle: (result: never) => void

  constructor(method: CallMethod<Result>, commands: readonly unknown[], deadline: number, signal?: AbortSignal, site?: CallSite) {
    super()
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
