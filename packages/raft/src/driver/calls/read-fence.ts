import type { DriverContext } from '../context.ts'

/**
 * Settles a member's abandoned calls before its later strong reads. A read index covers only committed entries, so a read
 * could miss a call that commits a moment later.
 *
 * The *fence* is an entry without effect: the end of a session that was never opened. A member's proposals reach the log in
 * their order, and a leader refuses those of earlier terms. So once the fence is applied, each call that was abandoned
 * before it has been applied, or never will be.
 */
export class ReadFence {
  /** Number of calls that were sent and then abandoned. */
  abandoned = 0
  #settled = 0
  #pending: { readonly session: string; readonly covers: number; term: number; retryAt: number } | undefined
  readonly #context: DriverContext

  constructor(context: DriverContext) {
    this.#context = context
  }

  /** Returns whether the first `count` abandoned calls are settled. If not, it proposes a fence, unless one is on its way. */
  settle(count: number): boolean {
    if (count <= this.#settled) return true
    const { env, incarnation, state } = this.#context
    const fence = (this.#pending ??= { session: `${this.#context.newId()}.fence`, covers: this.abandoned, term: 0, retryAt: 0 })
    const now = env.clock.monotonic()
    if (state === undefined || (fence.term === state.term && now < fence.retryAt)) return false
    fence.term = state.term
    fence.retryAt = now + env.settings.timing.heartbeatInterval + 2 * state.roundTrip
    incarnation?.runner.propose([{ id: 0, again: true, data: { kind: 'session-expire', session: fence.session } }])
    return false
  }

  /** Called when the end of a session is applied. Returns whether that was the fence. */
  expired(session: string): boolean {
    if (session !== this.#pending?.session) return false
    this.#settled = this.#pending.covers
    this.#pending = undefined
    return true
  }
}
