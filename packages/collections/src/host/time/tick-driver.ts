import { Alarm } from '@mosaik/core/internal'
import { labelOfTick } from '../../machine/time/tick-id.ts'
import type { Timekeeper, TimeView } from '../../machine/time/timekeeper.ts'
import type { CollectionCommand } from '../../machine/types.ts'
import {
  advanceTicks,
  afterElection,
  initialTickState,
  isAtRest,
  mustWaitForTick,
  needsNoTickAhead,
  tickAtOnce,
  ticksAhead,
  TICK_TIMEOUT_MS,
} from '../logic/ticks.ts'
import type { Tick, TickFacts, TickState, TickStep } from '../logic/ticks.ts'
import { LeaseExpiry } from './lease-expiry.ts'
import type { MemberCopy } from '../local-copy.ts'
import { listenToNotes } from './time-notes.ts'
import { WallClocks } from './wall-clocks.ts'

const UNCOUNTED =
  'about %d s without a leader are not counted towards ttl, delay and age, because the other members are absent or their wall clocks disagree; check the clocks, and set replicas so that members start together'

/**
 * Measures time for one host, and sends the *ticks* that write it to the log, as `logic/ticks.ts` decides. Every member estimates
 * the replicated time as that of the last tick plus the time since it applied that tick, so a new leader continues the count.
 * Only the leader sends ticks.
 */
export class TickDriver {
  readonly #replica: MemberCopy<unknown>
  readonly #time: TimeView
  readonly #alarm: Alarm
  readonly #clocks: WallClocks
  readonly #random = (): number => this.#replica.prng.uint32()
  #state: Readonly<TickState>
  /** Resolves when the last executed tick has succeeded or failed. */
  #reply: Promise<void> | undefined
  /** The promise that `timersStarted` has returned to the writes that are waiting now. */
  #writes: PromiseWithResolvers<void> | undefined

  constructor(replica: MemberCopy<unknown>, keeper: Timekeeper, time: TimeView = keeper) {
    const { clock, group, signal } = replica
    this.#replica = replica
    this.#time = time
    this.#state = initialTickState(clock.monotonic())
    this.#alarm = new Alarm(clock, signal, () => this.#advance())
    this.#clocks = new WallClocks(replica)
    // Its listener comes first, so that a closed leader does the `LeaseDuties` before it ticks or opens.
    const leases = new LeaseExpiry(replica, keeper)
    replica.listen(() => this.#advance())
    signal.addEventListener('abort', () => this.#writes?.resolve(), { once: true })
    group.leadership.onElected = () => {
      this.#clocks.clear()
      const { state, mustCatchUp } = afterElection(this.#state, clock.monotonic())
      this.#state = state
      return mustCatchUp
    }
    group.leadership.beforeCalls = () => this.#ticksAhead()
    listenToNotes(replica, (peer, note) => {
      this.#clocks.receive(peer, note)
      leases.receive(peer, note)
      this.#advance()
    })
  }

  /** This member's estimate of the replicated time, ms. */
  get now(): number {
    const { id, at } = this.#state.last
    return this.#time.now + (this.#time.tickId === id ? this.#replica.clock.monotonic() - at : 0)
  }

  /** The replicated time if this member's wall clock agrees with that of the last tick's sender, ms. Undefined if the tick has none. */
  get nowByWallClock(): number | undefined {
    const wall = labelOfTick(this.#time.tickId)?.wall
    return wall === undefined || wall === 0 ? undefined : this.#time.now + this.#replica.clock.now() - wall
  }

  /** Sends a tick if this member leads and a timer is set, so that a restart loses no time. Never rejects. */
  saveTime(): Promise<void> | undefined {
    const step = tickAtOnce(this.#state, this.#facts())
    if (step === undefined) return undefined
    this.#perform(step)
    return this.#reply
  }

  /**
   * Returns a promise for the next tick if the log does not show when the newest timers were set. A write waits for it, so that
   * its timer (such as a `ttl`) keeps counting even if all members are killed right after the write. Never rejects.
   */
  timersStarted(): Promise<void> | undefined {
    if (this.#writes !== undefined) return this.#writes.promise
    const { clock, signal } = this.#replica
    if (!mustWaitForTick(this.#state, this.#time) || signal.aborted) return undefined
    this.#writes = Promise.withResolvers()
    this.#perform({ state: { ...this.#state, writesWaitUntil: clock.monotonic() + TICK_TIMEOUT_MS } })
    return this.#writes.promise
  }

  #ticksAhead(): readonly CollectionCommand[] | undefined {
    if (needsNoTickAhead(this.#state, this.#time)) return undefined
    const step = ticksAhead(this.#state, this.#facts())
    this.#perform(step)
    return step.ticks.length === 0 ? undefined : step.ticks.map(({ args }) => ({ method: '~tick', args }))
  }

  #facts(): TickFacts {
    const { clock, group, peer, isOnline, isLeading } = this.#replica
    return {
      now: clock.monotonic(),
      isOnline,
      isLeading,
      hasOtherLeader: (group.leader ?? peer) !== peer,
      isCatchingUp: group.leadership.isClosed,
      term: group.term,
      appliedTerm: group.position.value.term,
      bonds: isLeading ? group.bonds.value : undefined,
      time: this.#time,
      clocks: this.#clocks,
      random: this.#random,
    }
  }

  #advance(): void {
    const { group, peer, isOnline } = this.#replica
    if (isAtRest(this.#state, this.#time, isOnline, (group.leader ?? peer) !== peer) && !group.leadership.isClosed) return
    this.#perform(advanceTicks(this.#state, this.#facts()))
  }

  #perform({ state, action, wakeAt = Infinity, uncountedMs }: TickStep): void {
    const { group } = this.#replica
    this.#state = state
    if (state.writesWaitUntil === undefined) {
      this.#writes?.resolve()
      this.#writes = undefined
    }
    if (uncountedMs !== undefined) this.#replica.warn(UNCOUNTED, Math.round(uncountedMs / 1_000))
    this.#alarm.ringBy(Math.min(wakeAt, state.writesWaitUntil ?? Infinity))
    switch (action?.type) {
      case undefined:
        return
      case 'ask-clocks':
        this.#clocks.ask()
        return this.#advance()
      case 'serve-calls':
        return group.leadership.open()
      case 'append':
        return group.leadership.append({ method: '~tick', args: action.tick.args })
      case 'execute':
        return this.#execute(action.tick)
    }
  }

  #execute({ id, args }: Tick): void {
    const replied = (isApplied: boolean): void => this.#perform(advanceTicks(this.#state, this.#facts(), { id, isApplied }))
    // A failed tick needs no report: the group reports the lack of a leader, and the next tick makes up for the time.
    this.#reply = this.#replica.execute<boolean>('~tick', args, { timeout: TICK_TIMEOUT_MS }).then(
      ({ result }) => replied(result),
      () => replied(false),
    )
  }
}
