import { CLOCK_DRIFT, type CoordinationPlan } from './plan.ts'

/** Time between two checks of the oracles, in ms. */
export const CHECK_MS = 100
/** How late a timer or the end of a lease may be while there is a leader, in ms. */
const LATE_MS = 1_000
/** Time without a leader after which a new leader may measure that time by the wall clocks, in ms. */
const ABSENCE_MS = 3_000
/** Time between a leader's requests for the other members' wall clocks, in ms. */
const ASK_CLOCK_MS = 5_000
/** The default timeout of a write, in ms. The write of a killed process may never settle. */
const WRITE_MS = 15_000

/** The error of a machine's wall clock at the time 0 in ms, and the speed of its clocks. */
export interface MachineClock {
  readonly clockSkew: number
  readonly clockRate: number
}

/** A period in which the group may have failed to serve some member. */
interface Interruption {
  readonly from: number
  /** `Infinity` while the interruption lasts. */
  to: number
  /** Whether the group may have had no leader. False if only a follower was killed. */
  isLeaderless: boolean
  /** Whether a lineage began, or a member moved to another one. */
  hasForked: boolean
  /** Whether a process without a disk ended. */
  hasLostMemory: boolean
}

/**
 * Records when the group was interrupted, and derives what the documentation then promises. Between two interruptions
 * the group is *steady*: no fault is active, and all members follow one leader. All times are virtual ms.
 */
export class Interruptions {
  /** Time for a few messages to travel and for the next check to see their effect. */
  readonly slackMs: number
  /** Latest time at which no running member had the state. No leader can know when a lease was renewed before it. */
  allDownAt = 0
  /** Every machine that has run a member, and the time at which another machine took its place. */
  readonly #machines: (MachineClock & { readonly place: number; replacedAt: number })[] = []
  readonly #run: { readonly now: number; readonly plan: CoordinationPlan; log(line: string): void }
  readonly #all: Interruption[] = [{ from: 0, to: Infinity, isLeaderless: true, hasForked: false, hasLostMemory: false }]
  /** The periods in which renewals have waited in the log behind a write of megabytes. */
  readonly #largeWrites: (Pick<Interruption, 'from' | 'to' | 'hasForked'> & { readonly writer: string })[] = []
  /** The periods in which a step has made a wall clock wrong. */
  readonly #steps: { readonly byMs: number; readonly from: number; readonly to: number }[] = []
  #faultsEndAt = 0
  /** The period in which all processes were stopped, after a steady one. */
  #downtime = { from: 0, to: 0 }

  constructor(run: { readonly now: number; readonly plan: CoordinationPlan; log(line: string): void }) {
    this.#run = run
    this.slackMs = CHECK_MS + 10 * run.plan.maxLatencyMs
  }

  get isSteady(): boolean {
    return this.#last.to !== Infinity
  }

  /** Whether the group has been steady from `time` until now. */
  isSteadySince(time: number): boolean {
    return this.#last.to <= time
  }

  isSteadyFor(ms: number): boolean {
    return this.isSteadySince(this.#run.now - ms)
  }

  /** Whether the group has been steady for so long that every lease that nobody renews has ended. */
  get hasOnlyLiveLeases(): boolean {
    return this.isSteadyFor(this.#allowance(this.#run.plan.leaseMs))
  }

  /** Whether there may have been more than one lineage in this period. */
  hasForkedBetween(start: number, end: number): boolean {
    return this.#all.some(({ hasForked, from, to }) => hasForked && to >= start && from - this.slackMs <= end)
  }

  hasForkedSince(time: number): boolean {
    return this.hasForkedBetween(time, Infinity)
  }

  /** Whether every copy of a write that was acknowledged at `time` may have been lost. */
  mayHaveLost(time: number): boolean {
    return this.#all.some(
      ({ from, to, hasForked, hasLostMemory }) => hasForked && hasLostMemory && time >= from - this.slackMs && time <= to,
    )
  }

  /** Returns the earliest time at which a timer of `ms` that was set at `time` may end. */
  earliest(time: number, ms: number): number {
    return time + ms / (this.#run.plan.clocksAgree ? 1 : 1 + CLOCK_DRIFT) - 1
  }

  /** Returns by how much the differences of the wall clocks may have shortened a timer that was running at `time`. */
  clockErrorSince(time: number): number {
    const { now } = this.#run
    const gap = this.#all.find(
      ({ from, to, isLeaderless }) => isLeaderless && from > 0 && to >= time && Math.min(to, now) - from > ABSENCE_MS,
    )
    return gap === undefined ? 0 : this.#spread(gap.from, now)
  }

  /** Whether a leader may have been elected after an outage since `time`. */
  hasOutageSince(time: number): boolean {
    return this.#all.some(({ from, to, isLeaderless }) => isLeaderless && to >= time && Math.min(to, this.#run.now) - from > ABSENCE_MS)
  }

  /** Whether a timer of `ms` that was set at `time` must not have ended yet. */
  isEarly(time: number, ms: number): boolean {
    return this.#run.now + this.clockErrorSince(time) < this.earliest(time, ms)
  }

  /** Whether a timer of `ms` that was running at `time` must have ended by now. */
  isOverdue(time: number, ms: number): boolean {
    return this.isSteadyFor(LATE_MS + this.slackMs) && this.#ledSince(time) + this.#downSince(time) > this.#allowance(ms)
  }

  /** Whether a lease without a renewal since `time` must have ended. A new leader leaves one round for renewals. */
  isLeaseOverdue(time: number): boolean {
    const { leaseMs } = this.#run.plan
    const since = Math.max(time, this.allDownAt)
    return this.isOverdue(since, leaseMs) && (!this.#last.isLeaderless || this.isSteadyFor(this.#allowance(leaseMs / 2)))
  }

  /** Whether an interruption explains that a running process loses its lease now. */
  mayCostLease(): boolean {
    const { now, plan } = this.#run
    return [...this.#all, ...this.#largeWrites].some(
      ({ from, to, hasForked }) =>
        (hasForked || Math.min(to, now) - from + this.slackMs >= plan.leaseMs / 2) &&
        (to === Infinity || this.#ledSince(to) <= this.#allowance(1.5 * plan.leaseMs)),
    )
  }

  /** Records that the log carries a large write. That excuses the loss of a lease only if it takes as long as an interruption must. */
  waitBehind(write: Promise<unknown>, writer: string): void {
    const period = { from: this.#run.now, to: this.#run.now + WRITE_MS, hasForked: false, writer }
    this.#largeWrites.push(period)
    const end = (): void => void (period.to = this.#run.now)
    write.then(end, end)
  }

  hadLargeWriteAt(time: number, name: string): boolean {
    return this.#largeWrites.some(({ from, to, writer }) => writer === name && from <= time && time <= to)
  }

  /** Records a fault that begins now and lasts for `ms`. */
  fault(ms: number, effect: Partial<Pick<Interruption, 'isLeaderless' | 'hasForked' | 'hasLostMemory'>> = { isLeaderless: true }): void {
    const { now, plan } = this.#run
    // Interruptions that follow each other closely count as one, because a holder may get no renewal in between.
    if (now - this.#last.to < plan.leaseMs / 2) this.#last.to = Infinity
    else if (this.isSteady) this.#all.push({ from: now, to: Infinity, isLeaderless: false, hasForked: false, hasLostMemory: false })
    const last = this.#last
    last.isLeaderless ||= effect.isLeaderless === true
    last.hasForked ||= effect.hasForked === true
    last.hasLostMemory ||= effect.hasLostMemory === true
    this.#faultsEndAt = Math.max(this.#faultsEndAt, now + ms)
  }

  /**
   * Records that all members follow one leader. `isComplete` is false while a process is missing or still joining. Its
   * disk may hold a lineage that has yet to be merged.
   */
  led(isComplete: boolean): void {
    const [{ now }, last] = [this.#run, this.#last]
    if (this.isSteady || now < this.#faultsEndAt || (last.hasForked && !isComplete)) return
    last.to = now
    this.#run.log('steady')
  }

  /** Records that a new machine runs the member in `place`. */
  machineStarted(place: number, clock: MachineClock): void {
    const before = this.#machines.findLast((machine) => machine.place === place)
    if (before !== undefined) before.replacedAt = this.#run.now
    this.#machines.push({ ...clock, place, replacedAt: Infinity })
  }

  /** Records that a wall clock is wrong by `byMs` for the next `ms`. */
  clockStepped(byMs: number, ms: number): void {
    this.#steps.push({ byMs, from: this.#run.now, to: this.#run.now + ms })
  }

  /** Returns by how much the errors of the wall clocks that have been in use since `from` differ, from then until `to`. */
  #spread(from: number, to: number): number {
    const inUse = this.#machines.filter(({ replacedAt }) => replacedAt >= from - LATE_MS)
    const errors = inUse.flatMap(({ clockSkew, clockRate }) => [from, to].map((at) => clockSkew + (clockRate - 1) * at))
    return Math.max(...errors) - Math.min(...errors)
  }

  /** Records that all processes have been stopped from `from` until now. */
  wasDown(from: number): void {
    this.#downtime = { from, to: this.#run.now }
  }

  /** Whether `time` is the moment at which all processes were stopped. */
  isFullStop(time: number): boolean {
    return time === this.#downtime.from
  }

  /** Returns how much downtime a timer that was running at `time` must have counted. */
  #downSince(time: number): number {
    const { from, to } = this.#downtime
    // A write that the stop has kept from being acknowledged may count from the restart.
    if (time >= from - this.slackMs || this.hasForkedSince(time)) return 0
    // The last tick may have the time of a clock that was ahead when the leader last read it.
    const ahead = this.#steps.filter((step) => step.to > from - ASK_CLOCK_MS - LATE_MS && step.from < from).map(({ byMs }) => byMs)
    return Math.max(0, to - from - this.#spread(from, to) - Math.max(0, ...ahead) - 2 * LATE_MS)
  }

  get #last(): Interruption {
    return this.#all.at(-1) as Interruption
  }

  #allowance(ms: number): number {
    return ms / (1 - CLOCK_DRIFT) + LATE_MS + this.slackMs
  }

  /** Returns for how long there has certainly been a leader since `time`. A change of lineages restarts the count. */
  #ledSince(time: number): number {
    const { now } = this.#run
    const start = Math.min(now, Math.max(time, this.#all.findLast(({ hasForked }) => hasForked)?.to ?? 0))
    let led = now - start
    for (const { from, to, isLeaderless } of this.#all) if (isLeaderless) led -= Math.max(0, Math.min(to, now) - Math.max(from, start))
    return led
  }
}
