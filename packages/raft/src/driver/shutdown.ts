import { shortId } from '@mosaik/core'
import type { Clock, Logger } from '@mosaik/core'
import { laggingPeers, leavesLastCopy, leavesVoteBehind, peersBehind } from '../logic/membership/departure.ts'
import type { State } from '../logic/state.ts'
import type { Incarnation } from './incarnation.ts'

/** Limit of a `close()` that is given no timeout, ms. */
const DEFAULT_TIMEOUT_MS = 5_000
/** Part of the time that unfinished merges leave for the handover: half of it, and at most this much, ms. */
const HANDOVER_MS = 2_000

export interface ClosingInit {
  readonly clock: Clock
  readonly logger: Logger
  /** The current incarnation, if any. */
  readonly life: () => Incarnation | undefined
  /** Settles when this member has nothing left to contribute to a merge, or when `signal` aborts. */
  readonly finishMerges: (signal: AbortSignal) => Promise<void>
  /** What `finishMerges` has not finished, as a phrase for the warning. */
  readonly unfinishedMerges: () => string | undefined
  /** Called once, right before the core begins to leave. */
  readonly onLeaving: (life: Incarnation) => void
}

/** The orderly departure of a member within one deadline: unfinished merges first, then leadership, state and vote. */
export class GracefulShutdown {
  readonly #init: ClosingInit
  readonly #merging = new AbortController()
  readonly #departed = Promise.withResolvers<void>()
  #cancelTimers: (() => void)[] = []
  #running: Promise<void> | undefined
  #isOver = false
  #isLate = false

  constructor(init: ClosingInit) {
    this.#init = init
  }

  get hasBegun(): boolean {
    return this.#running !== undefined
  }

  /** Resolves when the member has said goodbye. A `timeout` (ms from now) replaces the deadline of an earlier call. */
  run(timeout?: number): Promise<void> {
    if (!this.#isOver && (timeout !== undefined || this.#running === undefined)) this.#limit(timeout ?? DEFAULT_TIMEOUT_MS)
    return (this.#running ??= this.#leave())
  }

  /** Stops waiting: the core has departed, or the member has ended. */
  end(): void {
    this.#isOver = true
    for (const cancel of this.#cancelTimers) cancel()
    this.#merging.abort()
    this.#departed.resolve()
  }

  #limit(ms: number): void {
    const { clock } = this.#init
    for (const cancel of this.#cancelTimers) cancel()
    this.#cancelTimers = [
      clock.after(ms - Math.min(ms / 2, HANDOVER_MS), () => this.#merging.abort()),
      clock.after(ms, () => {
        this.#isLate = true
        this.#init.life()?.close(true)
        clock.turn(() => this.end()) // after the core has sent its goodbye
      }),
    ]
  }

  async #leave(): Promise<void> {
    if (this.#isOver) return
    const { signal } = this.#merging
    const aborted = new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }))
    await Promise.race([aborted, this.#init.finishMerges(signal).catch(() => {})]) // what it leaves undone is in the warning
    const life = this.#init.life()
    if (life !== undefined && !this.#isOver) {
      this.#init.onLeaving(life)
      life.close(false)
      await this.#departed.promise
    }
    this.end()
    this.#warn(life?.core.state as State | undefined)
  }

  #warn(s: State | undefined): void {
    const { logger, unfinishedMerges } = this.#init
    const remaining = [unfinishedMerges() ?? [], s?.closing === undefined ? [] : remainingWork(s)].flat()
    if (remaining.length === 0) return
    const advice = this.#isLate ? 'Give network.close() a longer timeout' : 'Close members while the group has a leader'
    logger.warn('this member was closed with work remaining: %s. %s', remaining.join('; '), advice)
  }
}

function remainingWork(s: State): string[] {
  const lagging = [...laggingPeers(s), ...peersBehind(s)].map(({ id }) => shortId(id.peerId))
  const remaining = lagging.length === 0 ? [] : [`the state has not fully reached ${lagging.join(', ')}`]
  if (leavesLastCopy(s))
    remaining.push('its lineage has no leader, and the members that stay are in another lineage, which lacks its state')
  if (!leavesVoteBehind(s)) return remaining
  const effect = s.options.durable ? ', so the others may wait for its disk until group.recover() is called' : ''
  return [...remaining, `${s.leading === undefined ? 'this member is still a voter' : 'no member has taken over as leader'}${effect}`]
}
