import type { PeerId } from '@mosaik/core'
import type { CallSite } from '@mosaik/core/internal'
import type { Proposal } from '../../logic/messages.ts'
import type { Index } from '../../logic/types.ts'
import type { DriverContext } from '../context.ts'
import type { CallLimits, CallMethod, CallOutcome } from './call.ts'
import { FIRST_FORWARDED_ID, ForwardedCalls } from './forwarded-calls.ts'
import { type LeftLineage, PendingProposals } from './pending-proposals.ts'

/**
 * A member's pending calls, in two *lanes*. Each lane is a {@link PendingProposals} with its own client session, window
 * and limit, so an urgent call (see `MergingStateMachine.isUrgent`) never waits behind the ordinary calls of this
 * member. The urgent lane is created at its first call, and receives each event first.
 *
 * The leader's responses name a proposal by its id. Only ordinary proposals have ids, so only their lane gets those.
 */
export class CallLanes {
  /** The calls of this member's clients. */
  readonly forwarded: ForwardedCalls
  readonly #context: DriverContext
  readonly #ordinary: PendingProposals
  #urgent: PendingProposals | undefined
  #hasLeader = false

  constructor(context: DriverContext) {
    this.#context = context
    this.#ordinary = new PendingProposals(context)
    this.forwarded = new ForwardedCalls(context)
  }

  get size(): number {
    return this.#ordinary.size + (this.#urgent?.size ?? 0) + this.forwarded.size
  }

  get parked(): number {
    return this.#ordinary.parked
  }

  get isFlushDue(): boolean {
    return this.#ordinary.isFlushDue
  }

  call<Result>(
    method: CallMethod<Result>,
    commands: readonly unknown[],
    payloads: readonly Uint8Array[],
    limits: CallLimits,
    site?: CallSite,
  ): Promise<Result> {
    const lane = this.#context.env.machine.isUrgent(commands[0])
      ? (this.#urgent ??= new PendingProposals(this.#context, { isUrgent: true, hasLeader: this.#hasLeader }))
      : this.#ordinary
    return lane.call(method, commands, payloads, limits, site)
  }

  beforeFlush(task: () => void): void {
    this.#ordinary.beforeFlush(task)
  }

  flush(): void {
    this.#ordinary.flush()
  }

  accepted(id: number, index: Index): void {
    if (id >= FIRST_FORWARDED_ID) this.forwarded.accepted(id, index)
    else this.#ordinary.accepted(id, index)
  }

  unsupported(level: number, older: PeerId): void {
    this.#ordinary.unsupported(level, older)
  }

  /** Records that a proposal may have been lost. `id` is that of a refused proposal, or 0 if either lane may have sent it. */
  markRetry(id: number = 0): void {
    if (id === 0) this.#urgent?.markRetry()
    if (id === 0 || id >= FIRST_FORWARDED_ID) this.forwarded.markRetry()
    if (id < FIRST_FORWARDED_ID) this.#ordinary.markRetry()
  }

  leaderChanged(hasLeader: boolean): void {
    this.#hasLeader = hasLeader
    this.#urgent?.leaderChanged(hasLeader)
    this.#ordinary.leaderChanged(hasLeader)
    this.forwarded.leaderChanged(hasLeader)
  }

  upgraded(): void {
    this.#urgent?.upgraded()
    this.#ordinary.upgraded()
    this.forwarded.tick()
  }

  opened(session: string): void {
    this.#urgent?.opened(session)
    this.#ordinary.opened(session)
    this.forwarded.opened(session)
  }

  restored(evictedUpTo: Index): void {
    this.#urgent?.restored(evictedUpTo)
    this.#ordinary.restored(evictedUpTo)
  }

  applied(session: string, number: number, outcome: CallOutcome | undefined): void {
    this.#urgent?.applied(session, number, outcome)
    this.#ordinary.applied(session, number, outcome)
    this.forwarded.applied(session, number, outcome)
  }

  expired(session: string): void {
    this.#urgent?.expired(session)
    this.#ordinary.expired(session)
    this.forwarded.expired(session)
  }

  tick(): void {
    this.#urgent?.tick()
    this.#ordinary.tick()
    this.forwarded.tick()
  }

  fail(error: Error): void {
    this.#urgent?.fail(error)
    this.#ordinary.fail(error)
    this.forwarded.dismiss(error.message)
  }

  supersede(error: Error, left: LeftLineage, keepsStamps: boolean): void {
    this.#urgent?.supersede(error, left, keepsStamps)
    this.#ordinary.supersede(error, left, keepsStamps)
  }

  closingProposals(): Proposal[] {
    return [...(this.#urgent?.closingProposals() ?? []), ...this.#ordinary.closingProposals()]
  }
}
