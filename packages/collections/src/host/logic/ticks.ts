/**
 * Decides when a leader sends a *tick*, the command that advances replicated time, and how much time the tick adds.
 * docs/protocol/time-and-leases.md#time lists the rules.
 *
 * A *period* is a timer (such as a `ttl`) or an age limit. It may end late but must not end early. That follows from these rules:
 *
 * - A tick adds at most the time since `LastTick.at`, which is not before the moment up to which the last tick counted.
 *   It names that tick and its own term, so a copy or a tick of a deposed leader has no effect, and no time counts twice.
 * - A tick counts up to the moment at which its sender read its clock, and starts only the timers that the sender had seen by then.
 * - Only wall clocks can measure a time in which this member was away. The leader takes the earliest of them, and needs
 *   two if the collection has had several members. Time that they do not confirm is not counted.
 * - After a time without a leader, calls wait while the new leader *catches up*: it adds that time before a new period can begin.
 *
 * One exception to the second rule lets a downtime count for the timers that no tick had started when it began. After a tick that is
 * labelled as *followed*, a catch-up starts them with a *backdated* tick, which counts only `START_MS` further. That is safe because:
 *
 * - Every leader checks its clock whenever it appends calls. If the last tick in its log is followed and may be older than `START_MS`,
 *   it puts a new tick ahead of them (`ticksAhead`). So the log itself dates its commands, whenever they are committed or applied.
 * - The backdated tick is not followed, and is not repeated once a period has begun during the catch-up. So a timer that a tick sets
 *   does not count from the past.
 *
 * A write may wait for a tick (`mustWaitForTick`), but only so that its period does not end late.
 *
 * All times are in ms. They are monotonic unless they are called replicated or wall times.
 */
import { labelOfTick, tickIdOf, type TickLabel } from '../../machine/time/tick-id.ts'
import { TICK_LIMIT, type TimeView } from '../../machine/time/timekeeper.ts'

/** Shortest time between two ticks, unless a tick has left work undone. */
const MIN_GAP_MS = 25
/** Longest time for which an item with an age limit waits for the tick that starts its age. See `Ages`. */
const MARK_GAP_MS = 250
/** Longest time between two ticks while a timer runs. */
const MAX_GAP_MS = 750
export const TICK_TIMEOUT_MS = 1_000
/** Longest time after a followed tick in which a leader appends calls without a further tick. */
const START_MS = 1_500
/** Number of unapplied ticks after which the next one is not followed, so that a leader that cannot commit stops adding ticks. */
const MAX_UNAPPLIED = 8
/** Time without a leader after which a new leader catches up before it serves calls. */
const ABSENCE_MS = 3_000
/** Interval at which a leader that sends ticks reads the other members' clocks. */
const CLOCKS_GAP_MS = 5_000
/** How long a leader waits for connected members to report their clocks. */
const ANSWER_MS = 250
/** How long the first leader after a downtime waits for a second clock. */
const SECOND_CLOCK_MS = 5_000

export interface Tick {
  readonly id: number
  /** The time up to which the tick counts. */
  readonly at: number
  readonly label: TickLabel
  /** The arguments of `~tick`. */
  readonly args: readonly [term: number, previous: number, id: number, elapsed: number, ...rest: unknown[]]
}

/** The last applied tick that this member has noticed. */
interface LastTick {
  readonly id: number
  /** A time that is not before the moment up to which the tick counts. */
  readonly at: number
  readonly label: TickLabel | undefined
  /** Whether this member sent the tick, so that `at` is exact. */
  readonly isOwn: boolean
  /** Whether this member sent the tick or was online when it arrived, so that `at` is accurate. */
  readonly isWitnessed: boolean
}

/** A new leader's progress in adding the time without a leader. */
type CatchUp =
  /** The leader applies the entries of earlier terms. */
  | { readonly phase: 'elected' }
  /** The leader waits for the other members' wall clocks. */
  | { readonly phase: 'measuring'; readonly since: number }
  /**
   * The leader ticks until the replicated time `target`. If `start` is set, it first starts the waiting timers at that replicated time,
   * as long as `TimeView.periods` equals `periods`.
   */
  | { readonly phase: 'adding'; readonly start: number | undefined; readonly periods: number; readonly target: number }

export interface TickState {
  last: LastTick
  /**
   * This member's ticks of one term that are not applied yet. The first one names `last`, and each other one its predecessor. A tick is
   * repeated but never replaced, so the leader knows which ticks its log can hold.
   */
  sent: readonly Tick[]
  /** Whether all of `sent` are known to be in the log. An executed tick may still be on its way there. */
  isAppended: boolean
  /** The id of the executed tick whose reply is outstanding. */
  awaited: number | undefined
  /** The time before which no tick is sent, because the last one has failed or may still arrive. */
  retryAt: number | undefined
  /** `TickFacts.bonds` as the leader last saw it. */
  bonds: unknown
  /** Whether a member may have arrived since the last tick. Such a member needs a fresh tick to know the time. */
  hasNewcomer: boolean
  /** Whether this member has ever known another leader. */
  hasFollowed: boolean
  presence: { readonly phase: 'starting' | 'online' } | { readonly phase: 'offline'; readonly since: number }
  catchUp: CatchUp
  /**
   * A downtime that is not counted until a second member's clock confirms it. `origin` is the wall time of replicated time 0, and
   * `periods` is `TimeView.periods` when the downtime ended.
   */
  unconfirmed: { readonly origin: number; readonly periods: number } | undefined
  /** While writes wait for the next tick, the time at which they stop waiting. */
  writesWaitUntil: number | undefined
}

/** A leader's readings of the wall clocks of the other members, except observers. */
export interface ClockReadings {
  /** The time of the latest request for them. */
  readonly askedAt: number
  readonly hasOthers: boolean
  /** Whether the collection has other members, or has had some recently. */
  readonly isShared: boolean
  readonly hasReading: boolean
  /** Whether every connected member has responded. */
  readonly isComplete: boolean
  /** Returns this member's wall time. */
  own(): number
  /** Returns a wall time that is not after the true one, as long as any clock is right. */
  earliest(): number
  /** Returns a wall time that is not before the true one, even if one of several clocks is wrong. */
  latest(): number
}

/** What a member knows at one moment. `random` and `time.seen` are called once for each new tick, and never otherwise. */
export interface TickFacts {
  readonly now: number
  readonly isOnline: boolean
  readonly isLeading: boolean
  readonly hasOtherLeader: boolean
  /** Whether this member is a new leader that makes all calls wait until it has caught up. */
  readonly isCatchingUp: boolean
  readonly term: number
  /** The term of the last applied entry. */
  readonly appliedTerm: number
  /** On the leader, a value that is replaced whenever a member connects or disconnects. */
  readonly bonds: unknown
  readonly time: TimeView
  readonly clocks: ClockReadings
  random(): number
}

interface Effects {
  /** After `ask-clocks`, the driver advances again at once. `serve-calls` ends a catch-up. */
  readonly action?: { readonly type: 'ask-clocks' | 'serve-calls' } | { readonly type: 'execute' | 'append'; readonly tick: Tick }
  readonly wakeAt?: number
  /** A downtime that the clocks have not confirmed, and that deserves a warning. */
  readonly uncountedMs?: number
}

export interface TickStep extends Effects {
  readonly state: Readonly<TickState>
}

export function initialTickState(now: number): TickState {
  return {
    last: { id: 0, at: now, label: undefined, isOwn: false, isWitnessed: false },
    sent: [],
    isAppended: false,
    awaited: undefined,
    retryAt: undefined,
    bonds: undefined,
    hasNewcomer: false,
    hasFollowed: false,
    presence: { phase: 'starting' },
    catchUp: { phase: 'elected' },
    unconfirmed: undefined,
    writesWaitUntil: undefined,
  }
}

/** `reply` is the outcome of a tick that this member has executed. The driver must also wake at `writesWaitUntil`. */
export function advanceTicks(before: Readonly<TickState>, facts: TickFacts, reply?: { id: number; isApplied: boolean }): TickStep {
  const state = { ...before }
  observe(state, facts)
  if (reply !== undefined) {
    if (state.awaited !== reply.id) return { state }
    state.awaited = undefined
    if (!reply.isApplied) state.retryAt = facts.now + MIN_GAP_MS
  }
  if (facts.isCatchingUp) return { state, ...catchUp(state, facts) }
  const maySend = !isIdle(state, facts.time) && facts.isLeading && state.awaited === undefined
  return maySend ? { state, ...schedule(state, facts) } : { state }
}

/** Whether `advanceTicks` would change nothing outside a catch-up. It is asked after each batch of entries. */
export function isAtRest(state: Readonly<TickState>, time: TimeView, isOnline: boolean, hasOtherLeader: boolean): boolean {
  const { last, presence, hasFollowed, writesWaitUntil } = state
  const isCurrent = time.tickId === last.id && isOnline === (presence.phase === 'online') && (hasFollowed || !hasOtherLeader)
  return isCurrent && (hasOtherLeader || isIdle(state, time)) && writesWaitUntil === undefined
}

/** Returns the state of a member that has just been elected, and whether it must catch up before it serves calls. */
export function afterElection(state: Readonly<TickState>, now: number): { readonly state: TickState; readonly mustCatchUp: boolean } {
  const { presence } = state
  const mustCatchUp = presence.phase === 'offline' ? now - presence.since > ABSENCE_MS : presence.phase === 'starting'
  return { state: { ...state, isAppended: false, catchUp: { phase: 'elected' }, unconfirmed: undefined }, mustCatchUp }
}

/** Returns the step that writes the present time to the log. Undefined if this member does not lead, or no period runs. */
export function tickAtOnce(before: Readonly<TickState>, facts: TickFacts): TickStep | undefined {
  if (!facts.isLeading || !awaitsTime(facts.time)) return undefined
  const state = { ...before }
  return state.awaited !== undefined ? { state } : { state, ...execute(state, facts) }
}

/** Whether `ticksAhead` would return no tick, whatever the time is. A collection without periods asks this before each batch of calls. */
export function needsNoTickAhead({ last, sent }: Readonly<TickState>, time: TimeView): boolean {
  return last.label?.isFollowed !== true && sent.length === 0 && time.tickId === last.id
}

/** Returns the ticks that a leader must append before it appends calls. It must have applied all entries of earlier terms. */
export function ticksAhead(before: Readonly<TickState>, facts: TickFacts): TickStep & { readonly ticks: readonly Tick[] } {
  const state = { ...before }
  observe(state, facts)
  const { last } = state
  const sent = unapplied(state, facts)
  const isOverdue = ({ at, label }: LastTick | Tick, isOwn = true): boolean =>
    label?.isFollowed === true && (!isOwn || facts.now > at + START_MS)
  const newest = sent.at(-1)
  const needsNew = newest === undefined ? isOverdue(last, last.isOwn) : isOverdue(newest)
  // An executed tick may or may not be in the log, so either it or `last` is the last one there. A copy settles that.
  const ticks = !state.isAppended && (needsNew || isOverdue(last, last.isOwn)) ? [...sent] : []
  if (needsNew) ticks.push(addTick(state, facts))
  if (ticks.length === 0) return { state, ticks }
  state.isAppended = true
  state.retryAt = facts.now + TICK_TIMEOUT_MS
  return { state, ticks, wakeAt: state.retryAt }
}

/** Whether an applied write should wait for the next tick, because a catch-up could not tell when the waiting timers were set. */
export function mustWaitForTick({ last }: Readonly<TickState>, time: TimeView): boolean {
  return hasUnstarted(time) && last.label?.isFollowed !== true
}

function isIdle({ last }: TickState, time: TimeView): boolean {
  return !time.isTimed && last.label?.isFollowed !== true
}

function hasUnstarted(time: TimeView): boolean {
  return time.waiting > 0 || time.hasUnmarked
}

function awaitsTime(time: TimeView): boolean {
  return time.nextDue !== Infinity || hasUnstarted(time)
}

/** Whether the last tick is followed by another within `MAX_GAP_MS`, as long as there is a leader. */
function isTicking({ last }: TickState, time: TimeView): boolean {
  return last.label?.isFollowed === true || time.nextDue !== Infinity
}

function observe(state: TickState, { now, isOnline, hasOtherLeader, time }: TickFacts): void {
  const { sent, presence, writesWaitUntil } = state
  if (isOnline !== (presence.phase === 'online')) state.presence = isOnline ? { phase: 'online' } : { phase: 'offline', since: now }
  state.hasFollowed ||= hasOtherLeader
  const id = time.tickId
  if (id !== state.last.id) {
    const own = sent.find((tick) => tick.id === id)
    state.last = { id, at: own?.at ?? now, label: labelOfTick(id), isOwn: own !== undefined, isWitnessed: isOnline || own !== undefined }
    state.sent = own === undefined ? [] : sent.slice(sent.indexOf(own) + 1)
    state.retryAt = state.sent.length === 0 ? undefined : now + TICK_TIMEOUT_MS
  }
  if (writesWaitUntil !== undefined && (!mustWaitForTick(state, time) || now >= writesWaitUntil)) state.writesWaitUntil = undefined
}

/** Sends the next ordinary tick if it is due. */
function schedule(state: TickState, facts: TickFacts): Effects {
  const { now, time, clocks, bonds } = facts
  state.hasNewcomer ||= state.bonds !== bonds
  state.bonds = bonds
  let at = Math.max(state.last.at + gapAfterLast(state, time), state.retryAt ?? -Infinity)
  if (at === Infinity) return {}
  if (now - clocks.askedAt >= CLOCKS_GAP_MS) return { action: { type: 'ask-clocks' } }
  // The first tick after a pause waits briefly for a second clock, so that its wall time does not rest on one alone.
  if (clocks.hasOthers && !clocks.hasReading && !isTicking(state, time)) at = Math.max(at, clocks.askedAt + ANSWER_MS)
  return at <= now ? execute(state, facts) : { wakeAt: at }
}

/** Returns how long after the last tick the next one is needed. `Infinity` if none is. */
function gapAfterLast(state: TickState, time: TimeView): number {
  const { waiting, hasUnmarked, nextDue, now } = time
  if (!isTicking(state, time)) return hasUnstarted(time) ? 0 : Infinity
  if (nextDue <= now || waiting > TICK_LIMIT) return 0
  if (waiting > 0 || (state.hasNewcomer && nextDue !== Infinity)) return MIN_GAP_MS
  return Math.min(hasUnmarked ? MARK_GAP_MS : MAX_GAP_MS, Math.max(MIN_GAP_MS, nextDue - now))
}

function execute(state: TickState, facts: TickFacts): Effects {
  const { time, clocks } = facts
  const [first] = unapplied(state, facts)
  if (first === undefined && state.unconfirmed !== undefined && clocks.hasReading) {
    // The downtime is added late only if no period has begun since, because such a period would end early.
    if (state.unconfirmed.periods === time.periods) backdate(state, facts, state.unconfirmed.origin + time.now)
    state.unconfirmed = undefined
  }
  const tick = first ?? addTick(state, facts)
  state.awaited = tick.id
  state.hasNewcomer = false
  return { action: { type: 'execute', tick } }
}

function catchUp(state: TickState, facts: TickFacts): Effects {
  const { now, time, clocks } = facts
  if (facts.appliedTerm !== facts.term) return {}
  if (!awaitsTime(time) || !isTicking(state, time)) return { action: { type: 'serve-calls' } }
  if (state.catchUp.phase === 'adding') return addDowntime(state, facts, state.catchUp)
  if (state.catchUp.phase === 'elected') state.catchUp = { phase: 'measuring', since: now }
  const { wall = 0, isShared = false, isFollowed = false } = state.last.label ?? {}
  let uncountedMs = 0
  if (!state.last.isWitnessed && wall !== 0) {
    if (now - clocks.askedAt >= ANSWER_MS) return { action: { type: 'ask-clocks' } }
    const lacksSecond = !clocks.hasReading && (isShared || clocks.hasOthers)
    const patience = lacksSecond && !state.hasFollowed ? SECOND_CLOCK_MS : clocks.isComplete ? 0 : ANSWER_MS
    if (now - state.catchUp.since < patience) return { wakeAt: now + MIN_GAP_MS }
    if (!lacksSecond) backdate(state, facts, wall)
    // A downtime that is added later also counts for the waiting timers, so they must start a full `START_MS` after the last tick.
    else if (!hasUnstarted(time) || (isFollowed && now - state.last.at >= START_MS))
      state.unconfirmed = { origin: wall - time.now, periods: time.periods }
    uncountedMs = clocks.latest() - wall - (now - state.last.at)
  }
  const downtime = Math.floor(now - state.last.at)
  const start = isFollowed && downtime >= START_MS ? time.now + START_MS : undefined
  state.catchUp = { phase: 'adding', start, periods: time.periods, target: time.now + downtime }
  return { ...addDowntime(state, facts, state.catchUp), ...(uncountedMs > SECOND_CLOCK_MS && { uncountedMs }) }
}

function addDowntime(state: TickState, facts: TickFacts, work: Extract<CatchUp, { phase: 'adding' }>): Effects {
  const { now, time } = facts
  if (state.retryAt !== undefined && now < state.retryAt) return { wakeAt: state.retryAt }
  if (time.now >= work.target && time.nextDue > time.now) return { action: { type: 'serve-calls' } }
  const { start = -Infinity, periods } = work
  const isBackdated = time.now <= start && hasUnstarted(time) && time.periods === periods
  const tick = unapplied(state, facts)[0] ?? addTick(state, facts, isBackdated ? start - time.now : undefined)
  state.retryAt = now + TICK_TIMEOUT_MS
  return { action: { type: 'append', tick }, wakeAt: state.retryAt }
}

/** Moves `last.at` back to when the last tick was sent, given its wall time `wall`. It goes only as far as all clocks confirm. */
function backdate(state: TickState, { now, clocks }: TickFacts, wall: number): void {
  state.last = { ...state.last, at: Math.min(state.last.at, now - (clocks.earliest() - wall)) }
}

/** Returns this member's ticks that may still take effect in this term. */
function unapplied({ sent }: TickState, { term }: TickFacts): readonly Tick[] {
  return sent[0]?.args[0] === term ? sent : []
}

/** Adds a new tick to `sent`. It counts up to the present, unless it is backdated and adds only `backdatedMs`. */
function addTick(state: TickState, facts: TickFacts, backdatedMs?: number): Tick {
  const { now, term, time, clocks, random } = facts
  const { isShared, hasReading } = clocks
  const sent = unapplied(state, facts)
  const previous = sent.at(-1) ?? state.last
  const elapsed = backdatedMs ?? Math.floor(now - previous.at)
  const at = previous.at + elapsed
  const before = previous.label?.wall ?? 0
  let wall = Math.max(0, clocks.latest() - (now - at))
  // When members stop one by one, the last one has only its own clock, which may be wrong. Its wall time therefore advances at least by
  // `elapsed` from that of the previous tick, and is 0 (unknown) if that tick had none.
  if (isShared && !hasReading) wall = before === 0 ? 0 : Math.max(wall, before + elapsed)
  const label = { wall, isShared, isFollowed: backdatedMs === undefined && awaitsTime(time) && sent.length < MAX_UNAPPLIED }
  const id = tickIdOf(label, random(), previous.id)
  const tick: Tick = { id, at, label, args: [term, previous.id, id, elapsed, ...time.seen(), clocks.own()] }
  state.sent = [...sent, tick]
  state.isAppended = false
  return tick
}
