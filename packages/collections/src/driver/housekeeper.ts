import { Alarm } from '@mosaik/core/internal'
import { TICK_LIMIT, type Timekeeper } from '../machines/time/timekeeper.ts'
import { LeaseExpiry } from './lease-expiry.ts'
import { wallTime } from './lease-keeper.ts'
import type { CollectionReplica } from './replica.ts'

/** Shortest time between two ticks, ms, unless a tick has left work undone. */
const MIN_GAP_MS = 25
/** Longest time for which an aging item has no recorded age, ms. */
const MARK_GAP_MS = 250
/**
 * Longest time between two ticks while a timer runs, ms. The time since the last tick is lost if all members crash at
 * once, and a timer may be at most 1 s late.
 */
const MAX_GAP_MS = 750
const TICK_TIMEOUT_MS = 1_000

/**
 * Measures time for one replica. Every member estimates the replicated time as that of the last tick plus the time
 * since it applied that tick, so a new leader continues the count. Only the leader sends ticks.
 */
export class Housekeeper {
  readonly #replica: CollectionReplica<unknown>
  readonly #time: Timekeeper
  readonly #alarm: Alarm
  /** Id of the last tick that this member has noticed. */
  #tickId = 0
  /** A monotonic time that is not before the moment at which that tick's sender read its clock. */
  #tickAt: number
  /** The tick that this member has sent and that has not been answered yet. `at` becomes `#tickAt` if it is applied. */
  #sent: { readonly id: number; readonly at: number; readonly done: Promise<void> } | undefined
  /** Monotonic time before which no tick is sent, because the last one failed. */
  #retryAt = 0
  /** Whether a member may have arrived since the last tick. Such a member needs a fresh tick to know the time. */
  #hasNewcomer = false
  #bonds: unknown

  constructor(replica: CollectionReplica<unknown>, time: Timekeeper) {
    this.#replica = replica
    this.#time = time
    this.#tickAt = replica.clock.monotonic()
    this.#alarm = new Alarm(replica.clock, replica.signal, () => this.#plan())
    replica.listen(() => this.#plan())
    void new LeaseExpiry(replica, time)
  }

  /** Sends a tick if this member leads and a timer runs, so that a restart loses no time. Never rejects. */
  saveTime(): Promise<void> | undefined {
    if (!this.#replica.group.isLeader || this.#time.nextDue === Infinity) return undefined
    return this.#sent?.done ?? this.#tick()
  }

  #plan(): void {
    const { group, clock } = this.#replica
    const time = this.#time
    if (time.tickId !== this.#tickId) {
      this.#tickId = time.tickId
      this.#tickAt = this.#sent?.id === time.tickId ? this.#sent.at : clock.monotonic()
    }
    if (this.#sent !== undefined || (time.timers.size === 0 && time.ages === undefined) || !this.#replica.isLeading) return
    this.#hasNewcomer ||= this.#bonds !== group.bonds.value
    this.#bonds = group.bonds.value
    const at = Math.max(this.#tickAt + this.#gap(), this.#retryAt)
    if (at === Infinity) return
    if (at <= clock.monotonic()) void this.#tick()
    else this.#alarm.ringBy(at)
  }

  /** Returns how long after the last tick the next one is needed, ms. `Infinity` if none is. */
  #gap(): number {
    const { timers, ages, nextDue, now } = this.#time
    if (nextDue <= now || timers.waiting > TICK_LIMIT) return 0
    if (timers.waiting > 0 || (this.#hasNewcomer && nextDue !== Infinity)) return MIN_GAP_MS
    const marking = ages?.hasUnmarked === true ? MARK_GAP_MS : Infinity
    if (nextDue === Infinity) return marking
    return Math.min(marking, MAX_GAP_MS, Math.max(MIN_GAP_MS, nextDue - now))
  }

  #tick(): Promise<void> {
    const { clock, prng, group } = this.#replica
    const { timers, ages } = this.#time
    const [id, elapsed] = [prng.uint32() + 1, Math.floor(clock.monotonic() - this.#tickAt)]
    const args = [group.term, this.#tickId, id, elapsed, timers.serial, ages?.end ?? 0, wallTime(clock)]
    const answered = (isApplied: boolean): void => {
      this.#plan() // notices the tick while `#sent` still names it
      this.#sent = undefined
      if (!isApplied) this.#retryAt = clock.monotonic() + MIN_GAP_MS
      this.#plan()
    }
    // A failed tick needs no report: the group reports the lack of a leader, and the next tick makes up for the time.
    const done = this.#replica.execute<boolean>('~tick', args, { timeout: TICK_TIMEOUT_MS }).then(
      ({ result }) => answered(result),
      () => answered(false),
    )
    this.#sent = { id, at: this.#tickAt + elapsed, done }
    this.#hasNewcomer = false
    return done
  }
}
