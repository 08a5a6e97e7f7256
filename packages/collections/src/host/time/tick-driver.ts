import { Alarm } from '@mosaik/core/internal'
import { labelOfTick, tickIdOf, type TickLabel } from '../../machine/time/tick-id.ts'
import { TICK_LIMIT, type Timekeeper, type TimeView } from '../../machine/time/timekeeper.ts'
import { LeaseExpiry } from './lease-expiry.ts'
import { wallTime } from './lease-keeper.ts'
import type { CollectionReplica } from '../replica.ts'
import { listenToNotes } from './time-notes.ts'
import { WallClocks } from './wall-clocks.ts'

/** Shortest time between two ticks, ms, unless a tick has left work undone. */
const MIN_GAP_MS = 25
/** Longest time for which an aging item has no recorded age, ms. */
const MARK_GAP_MS = 250
/** Longest time between two ticks while a timer runs, ms. */
const MAX_GAP_MS = 750
const TICK_TIMEOUT_MS = 1_000
/** While ticks follow each other, an acknowledged timer that no tick has started was set within this time of the last one, ms. */
const START_MS = 1_500
/** Time without a leader after which a new leader catches up before it serves calls, ms. */
const ABSENCE_MS = 3_000
/** Interval at which a leader that sends ticks reads the other members' clocks, ms. */
const CLOCKS_GAP_MS = 5_000
/** How long a leader waits for connected members to report their clocks, ms. */
const ANSWER_MS = 250
/** How long the first leader after a downtime waits for a second clock, ms. */
const SECOND_CLOCK_MS = 5_000
const UNCOUNTED =
  'collection %s: about %d s without a leader are not counted towards ttl, delay and age, because the other members are absent or their wall clocks disagree; check the clocks, and set replicas so that members start together'

interface Tick {
  readonly id: number
  /** Monotonic time up to which the tick counts. */
  readonly at: number
  readonly args: readonly unknown[]
}

/** A new leader's work of adding the time without a leader. Calls and strong reads wait for it. */
interface CatchUp {
  /** Monotonic time at which the leader had applied the entries of earlier terms. */
  beganAt?: number
  /** Replicated time from which the waiting timers count. */
  start?: number
  /** Replicated time that must be reached. */
  target?: number
  tick?: Tick
}

/**
 * Measures time for one replica. Every member estimates the replicated time as that of the last tick plus the time
 * since it applied that tick, so a new leader continues the count. Only the leader sends ticks.
 */
export class TickDriver {
  readonly #replica: CollectionReplica<unknown>
  readonly #time: TimeView
  readonly #alarm: Alarm
  /** Id of the last tick that this member has noticed. */
  #tickId = 0
  /** A monotonic time that is not before the moment at which that tick's sender read its clock. */
  #tickAt: number
  /** The tick that this member has sent and that has not been answered yet. `at` becomes `#tickAt` if it is applied. */
  #sent: { readonly id: number; readonly at: number; readonly done?: Promise<void> } | undefined
  /** Monotonic time before which no tick is sent, because the last one failed. */
  #retryAt = 0
  /** Whether a member may have arrived since the last tick. Such a member needs a fresh tick to know the time. */
  #hasNewcomer = false
  #bonds: unknown
  readonly #clocks: WallClocks
  #label: TickLabel | undefined
  /** Whether this member was online when it noticed the last tick, so that `#tickAt` is accurate. */
  #hasWitnessedTick = false
  #hasFollowed = false
  /** Monotonic time until which this member was online. */
  #onlineUntil = -Infinity
  #catchUp: CatchUp = {}
  /** A downtime that waits for a second clock. `origin` is the wall time of replicated time 0. */
  #unconfirmed: { readonly origin: number; readonly periods: number } | undefined
  /** The wait of `dated`, which the next tick ends. */
  #dating: (PromiseWithResolvers<void> & { readonly until: number }) | undefined

  constructor(replica: CollectionReplica<unknown>, keeper: Timekeeper, time: TimeView = keeper) {
    const { clock, group, signal } = replica
    this.#replica = replica
    this.#time = time
    this.#tickAt = clock.monotonic()
    this.#alarm = new Alarm(clock, signal, () => this.#plan())
    this.#clocks = new WallClocks(replica)
    replica.listen(() => this.#plan())
    signal.addEventListener('abort', () => this.#dating?.resolve(), { once: true })
    const leases = new LeaseExpiry(replica, keeper)
    group.leadership.onElected = () => {
      this.#clocks.clear()
      this.#catchUp = {}
      this.#unconfirmed = undefined
      return clock.monotonic() - this.#onlineUntil > ABSENCE_MS
    }
    listenToNotes(replica, (peer, note) => {
      this.#clocks.receive(peer, note)
      leases.receive(peer, note)
      this.#plan()
    })
  }

  /** This member's estimate of the replicated time, ms. */
  get now(): number {
    return this.#time.now + (this.#time.tickId === this.#tickId ? this.#replica.clock.monotonic() - this.#tickAt : 0)
  }

  /** Sends a tick if this member leads and a timer is set, so that a restart loses no time. Never rejects. */
  saveTime(): Promise<void> | undefined {
    if (!this.#replica.isLeading || !this.#awaitsTime()) return undefined
    return this.#sent?.done ?? this.#tick()
  }

  /**
   * Returns a promise for the next tick if the log does not show when the newest timers were set. A write waits for it,
   * so that its period counts even if all members are killed right after the write. Never rejects.
   */
  dated(): Promise<void> | undefined {
    if (this.#dating !== undefined || !this.#hasUnstarted()) return this.#dating?.promise
    const { clock, signal } = this.#replica
    const now = clock.monotonic()
    const hasOlderLeader = this.#hasWitnessedTick && this.#label === undefined
    if (signal.aborted || hasOlderLeader || (this.#isTicking() && now - this.#tickAt < START_MS)) return undefined
    this.#dating = { ...Promise.withResolvers(), until: now + TICK_TIMEOUT_MS }
    this.#alarm.ringBy(this.#dating.until)
    return this.#dating.promise
  }

  #hasUnstarted(): boolean {
    return this.#time.waiting > 0 || this.#time.hasUnmarked
  }

  #awaitsTime(): boolean {
    return this.#time.nextDue !== Infinity || this.#hasUnstarted()
  }

  /** Whether the last tick is followed by another within `MAX_GAP_MS`, as long as there is a leader. */
  #isTicking(): boolean {
    return this.#label?.isFollowed === true || this.#time.nextDue !== Infinity
  }

  #plan(): void {
    const { group, clock } = this.#replica
    const time = this.#time
    this.#observe()
    if (group.leadership.isClosed) return this.#advanceCatchUp()
    const isIdle = !time.isTimed && this.#label?.isFollowed !== true
    if (this.#sent?.done !== undefined || isIdle || !this.#replica.isLeading) return
    this.#hasNewcomer ||= this.#bonds !== group.bonds.value
    this.#bonds = group.bonds.value
    let at = Math.max(this.#tickAt + this.#gap(), this.#retryAt)
    if (at === Infinity) return
    const clocks = this.#clocks
    clocks.ask(CLOCKS_GAP_MS)
    if (clocks.hasOthers && !clocks.hasReading && !this.#isTicking()) at = Math.max(at, clocks.askedAt + ANSWER_MS)
    if (at <= clock.monotonic()) void this.#tick()
    else this.#alarm.ringBy(at)
  }

  #observe(): void {
    const { clock, group, isOnline, peer } = this.#replica
    const { tickId } = this.#time
    if (isOnline) this.#onlineUntil = Infinity
    else if (this.#onlineUntil === Infinity) this.#onlineUntil = clock.monotonic()
    this.#hasFollowed ||= (group.leader ?? peer) !== peer
    const hasTicked = tickId !== this.#tickId
    if (hasTicked) {
      this.#tickId = tickId
      this.#label = labelOfTick(tickId)
      this.#tickAt = this.#sent?.id === tickId ? this.#sent.at : clock.monotonic()
      this.#hasWitnessedTick = isOnline || this.#sent?.id === tickId
      this.#retryAt = 0
    }
    if (this.#dating === undefined) return
    if (!hasTicked && this.#hasUnstarted() && clock.monotonic() < this.#dating.until) return this.#alarm.ringBy(this.#dating.until)
    this.#dating.resolve()
    this.#dating = undefined
  }

  /** Returns how long after the last tick the next one is needed, ms. `Infinity` if none is. */
  #gap(): number {
    const { waiting, hasUnmarked, nextDue, now } = this.#time
    if (!this.#isTicking()) return this.#hasUnstarted() ? 0 : Infinity
    if (nextDue <= now || waiting > TICK_LIMIT) return 0
    if (waiting > 0 || (this.#hasNewcomer && nextDue !== Infinity)) return MIN_GAP_MS
    return Math.min(hasUnmarked ? MARK_GAP_MS : MAX_GAP_MS, Math.max(MIN_GAP_MS, nextDue - now))
  }

  /** Takes the next step: measures the time without a leader, starts the waiting timers, fires the due ones, or opens. */
  #advanceCatchUp(): void {
    const { group, clock } = this.#replica
    const time = this.#time
    const work = this.#catchUp
    const now = clock.monotonic()
    if (group.position.value.term !== group.term) return
    if (!this.#awaitsTime() || !this.#isTicking()) return group.leadership.open()
    if (work.target === undefined) {
      work.beganAt ??= now
      if (!this.#measureDowntime(now - work.beganAt)) return this.#alarm.ringBy(now + MIN_GAP_MS)
      const downtime = Math.floor(now - this.#tickAt)
      work.start = time.now + Math.min(downtime, START_MS)
      work.target = time.now + downtime
    }
    if (now < this.#retryAt) return this.#alarm.ringBy(this.#retryAt)
    if (time.now >= work.target && time.nextDue > time.now) return group.leadership.open()
    const next = this.#hasUnstarted() ? (work.start as number) : work.target
    // A repeated tick keeps its id, so that this member recognizes whichever copy is applied.
    if (work.tick?.args[1] !== this.#tickId) work.tick = this.#nextTick(Math.max(0, next - time.now))
    this.#sent = work.tick
    this.#retryAt = now + TICK_TIMEOUT_MS
    this.#alarm.ringBy(this.#retryAt)
    group.leadership.append({ method: '~tick', args: work.tick.args })
  }

  /** Moves `#tickAt` back to when the wall clocks say that the last tick was sent. Returns false while it waits for them. */
  #measureDowntime(waited: number): boolean {
    const { clock, logger, publicName } = this.#replica
    const clocks = this.#clocks
    const { wall = 0, isShared = false } = this.#label ?? {}
    if (this.#hasWitnessedTick || wall === 0) return true
    clocks.ask(ANSWER_MS)
    const lacksSecond = !clocks.hasReading && (isShared || clocks.hasOthers)
    if (waited < (lacksSecond && !this.#hasFollowed ? SECOND_CLOCK_MS : clocks.isComplete ? 0 : ANSWER_MS)) return false
    const now = clock.monotonic()
    if (lacksSecond) this.#unconfirmed = { origin: wall - this.#time.now, periods: this.#time.periods }
    else this.#backdate(wall)
    const uncounted = clocks.latest() - wall - (now - this.#tickAt)
    if (uncounted > SECOND_CLOCK_MS) logger.warn(UNCOUNTED, publicName, Math.round(uncounted / 1_000))
    return true
  }

  /** Counts the time since `wall`, the wall time of the last tick, as far as all clocks confirm it. */
  #backdate(wall: number): void {
    this.#tickAt = Math.min(this.#tickAt, this.#replica.clock.monotonic() - (this.#clocks.earliest() - wall))
  }

  #nextTick(elapsed: number): Tick {
    const { clock, prng, group } = this.#replica
    const { isShared, hasReading } = this.#clocks
    const at = this.#tickAt + elapsed
    const before = this.#label?.wall ?? 0
    let wall = Math.max(0, this.#clocks.latest() - (clock.monotonic() - at))
    // When members stop one by one, the clock of the last one must not decide alone.
    if (isShared && !hasReading) wall = before === 0 ? 0 : Math.max(wall, before + elapsed)
    const id = tickIdOf({ wall, isShared, isFollowed: this.#hasUnstarted() }, prng.uint32(), this.#tickId)
    return { id, at, args: [group.term, this.#tickId, id, elapsed, ...this.#time.seen(), wallTime(clock)] }
  }

  #tick(): Promise<void> {
    const { clock } = this.#replica
    if (this.#unconfirmed !== undefined && this.#clocks.hasReading) {
      // A period that has begun since the downtime would end early.
      if (this.#unconfirmed.periods === this.#time.periods) this.#backdate(this.#unconfirmed.origin + this.#time.now)
      this.#unconfirmed = undefined
    }
    const { id, at, args } = this.#nextTick(Math.floor(clock.monotonic() - this.#tickAt))
    const answered = (isApplied: boolean): void => {
      this.#observe() // notices the tick while `#sent` still names it
      if (this.#sent?.id !== id) return
      this.#sent = undefined
      if (!isApplied) this.#retryAt = clock.monotonic() + MIN_GAP_MS
      this.#plan()
    }
    // A failed tick needs no report: the group reports the lack of a leader, and the next tick makes up for the time.
    const done = this.#replica.execute<boolean>('~tick', args, { timeout: TICK_TIMEOUT_MS }).then(
      ({ result }) => answered(result),
      () => answered(false),
    )
    this.#sent = { id, at, done }
    this.#hasNewcomer = false
    return done
  }
}
