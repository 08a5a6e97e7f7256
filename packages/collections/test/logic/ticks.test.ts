import { expect, it } from 'vitest'
import { advanceTicks, afterElection, initialTickState, mustWaitForTick, tickAtOnce, ticksAhead } from '../../src/host/logic/ticks.ts'
import type { ClockReadings, TickFacts, TickStep } from '../../src/host/logic/ticks.ts'
import { tickIdOf } from '../../src/machine/time/tick-id.ts'
import type { TimeView } from '../../src/machine/time/timekeeper.ts'

type Changes = Partial<Omit<TickFacts, 'time' | 'clocks'>> & { time?: Partial<TimeView>; clocks?: Partial<ClockReadings> }
/** At a time in ms, the facts that change, and what has become of the member's latest tick. */
type Step = readonly [now: number, facts?: Changes, tick?: 'applied' | 'failed']

const WALL = 1_000_000
/** The facts of a leader that is alone, has just read the clocks, and has no timers. */
const QUIET: TickFacts = {
  now: 0,
  isOnline: true,
  isLeading: true,
  hasOtherLeader: false,
  isCatchingUp: false,
  term: 2,
  appliedTerm: 2,
  bonds: undefined,
  time: { now: 0, tickId: 0, nextDue: Infinity, waiting: 0, hasUnmarked: false, periods: 0, isTimed: true, seen: () => [] },
  clocks: { askedAt: Infinity, hasOthers: false, isShared: false, hasReading: false, isComplete: true, ...showing(WALL) },
  random: () => 0,
}

function showing(earliest: number, latest = earliest): Pick<ClockReadings, 'own' | 'earliest' | 'latest'> {
  return { own: () => latest, earliest: () => earliest, latest: () => latest }
}

function play(steps: readonly Step[]): TickStep & { readonly facts: TickFacts } {
  let [facts, id] = [QUIET, 0]
  let step: TickStep = { state: initialTickState(0) }
  for (const [now, changes, tick] of steps) {
    const time = { ...facts.time, ...changes?.time, ...(tick === 'applied' && { tickId: id }) }
    facts = { ...facts, ...changes, now, time, clocks: { ...facts.clocks, ...changes?.clocks } }
    const isReply = tick !== undefined && !facts.isCatchingUp
    step = advanceTicks(Object.freeze(step.state), facts, isReply ? { id, isApplied: tick === 'applied' } : undefined)
    if (step.action !== undefined && 'tick' in step.action) id = step.action.tick.id
  }
  return { ...step, facts }
}

/** A tick is shown with the ms that it adds. */
function describeStep({ action, wakeAt, uncountedMs }: TickStep): string {
  const sent = action !== undefined && 'tick' in action ? `${action.type} ${action.tick.args[3]}` : action?.type
  return [sent, wakeAt && `wake ${wakeAt}`, uncountedMs && `warn ${uncountedMs}`].filter(Boolean).join(', ')
}

const RUNNING = { time: { nextDue: 100_000 } }
const WAITING = { time: { waiting: 1 } }
/** A restarted member that is elected, and finds a running timer and a tick from `WALL`. A minute has passed since. */
const restarted = (isShared: boolean, { time, clocks, ...more }: Changes = {}): Step => [
  0,
  {
    isOnline: false,
    isLeading: false,
    isCatchingUp: true,
    time: { ...RUNNING.time, tickId: tickIdOf({ wall: WALL, isShared, isFollowed: false }, 0, 0), ...time },
    clocks: { isShared, ...showing(WALL + 60_000), ...clocks },
    ...more,
  },
]
/** Timers that wait behind a followed tick from `WALL`. */
const DATED = { time: { waiting: 1, tickId: tickIdOf({ wall: WALL, isShared: false, isFollowed: true }, 0, 0) } }
const SHARED_DATED = { time: { waiting: 1, tickId: tickIdOf({ wall: WALL, isShared: true, isFollowed: true }, 0, 0) } }
const SECOND_CLOCK = { isOnline: true, isLeading: true, isCatchingUp: false, clocks: { hasReading: true, ...showing(WALL + 66_000) } }
const UNCONFIRMED: Step[] = [restarted(true), [5_000], [5_000, { time: { now: 5_000 } }, 'applied']]

// prettier-ignore
it.each<[string, Step[], string]>([
  ['a leader without timers sends nothing', [[100]], ''],
  ['a follower sends nothing', [[100, { ...WAITING, isLeading: false }]], ''],
  ['a new timer ends a pause at once, with the time rounded down', [[100.9, WAITING]], 'execute 100'],
  ['a running timer needs a tick every 750 ms', [[100, RUNNING]], 'wake 750'],
  ['or when it is due', [[10, { time: { nextDue: 300 } }]], 'wake 300'],
  ['but not within 25 ms', [[10, { time: { nextDue: 5 } }]], 'wake 25'],
  ['an overdue timer does not wait', [[10, { time: { now: 5, nextDue: 5 } }]], 'execute 10'],
  ['a further timer waits 25 ms', [[10, RUNNING], [10, WAITING]], 'wake 25'],
  ['more timers than one tick starts do not wait', [[10, RUNNING], [10, { time: { waiting: 4_097 } }]], 'execute 10'],
  ['unmarked items wait 250 ms', [[10, RUNNING], [10, { time: { hasUnmarked: true } }]], 'wake 250'],
  ['a newcomer gets a tick', [[10, RUNNING], [30, { bonds: [] }]], 'execute 30'],
  ['one tick is in flight at a time', [[100, WAITING], [900]], ''],
  ['a failed tick is repeated after a pause', [[100, WAITING], [200, {}, 'failed']], 'wake 225'],
  ['it stays the same tick', [[100, WAITING], [200, {}, 'failed'], [225]], 'execute 100'],
  ['the next tick makes up for it', [[100, WAITING], [200, {}, 'failed'], [225], [230, {}, 'applied']], 'execute 130'],
  ['the sender counts from when it sent a tick', [[100, WAITING], [400, {}, 'applied']], 'execute 300'],
  ['a tick that started timers is followed by another', [[100, WAITING], [110, { time: { waiting: 0, isTimed: false } }, 'applied']], 'wake 850'],
  ['a successor counts from when it applied a tick', [[400, { isLeading: false, time: { ...RUNNING.time, tickId: 7 } }], [1_200, { isLeading: true }]], 'execute 800'],
  ['a ticking leader reads the clocks every 5 s', [[5_000, { ...RUNNING, clocks: { askedAt: 0 } }]], 'ask-clocks'],
  ['the first tick waits for a second clock', [[100, { ...WAITING, clocks: { askedAt: 100, hasOthers: true } }]], 'wake 350'],

  ['a catch-up waits for the entries of earlier terms', [restarted(false, { appliedTerm: 1 })], ''],
  ['it ends at once if the ticks had paused', [restarted(false, { time: { nextDue: Infinity, waiting: 1 } })], 'serve-calls'],
  ['it asks for the clocks', [restarted(false, { clocks: { askedAt: -Infinity } })], 'ask-clocks'],
  ['it waits for connected members', [restarted(true, { clocks: { hasReading: true, isComplete: false } }), [249]], 'wake 274'],
  ['a member that was alone trusts its clock', [restarted(false)], 'append 60000, wake 1000'],
  ['a witness of the last tick needs no wall clock', [restarted(true, { isOnline: true, isCatchingUp: false }), [4_000, { isCatchingUp: true }]], 'append 4000, wake 5000'],
  ['the earliest clock counts', [restarted(true, { clocks: { hasReading: true, ...showing(WALL + 20_000, WALL + 60_000) } })], 'append 20000, wake 1000, warn 40000'],
  ['waiting timers start as of 1.5 s after a followed tick', [restarted(false, DATED)], 'append 1500, wake 1000'],
  ['and otherwise now', [restarted(false, WAITING)], 'append 60000, wake 1000'],
  ['those that one tick has left start at the same time', [restarted(false, DATED), [10, { time: { now: 1_500 } }, 'applied']], 'append 0, wake 1010'],
  ['a timer that this tick has set starts now', [restarted(false, DATED), [10, { time: { now: 1_500, periods: 1 } }, 'applied']], 'append 58510, wake 1010'],
  ['then the rest is added', [restarted(false, DATED), [10, { time: { now: 1_500, waiting: 0 } }, 'applied']], 'append 58510, wake 1010'],
  ['a lost tick is appended again', [restarted(false), [999], [1_000]], 'append 60000, wake 2000'],
  ['calls wait until nothing is due', [restarted(false), [10, { time: { now: 60_000, nextDue: 60_000 } }, 'applied']], 'append 10, wake 1010'],
  ['and no longer', [restarted(false), [10, { time: { now: 60_000 } }, 'applied']], 'serve-calls'],
  ['a shared collection waits 5 s for a second clock', [restarted(true), [4_999]], 'wake 5024'],
  ['without one, it counts only its own uptime', [restarted(true), [5_000]], 'append 5000, wake 6000, warn 55000'],
  ['a member that has followed does not wait for one', [restarted(true, { hasOtherLeader: true })], 'serve-calls, warn 60000'],
  ['a late second clock adds the downtime', [...UNCONFIRMED, [6_000, SECOND_CLOCK]], 'execute 61000'],
  ['unless a period has begun since', [...UNCONFIRMED, [6_000, { ...SECOND_CLOCK, time: { periods: 1 } }]], 'execute 1000'],
  ['or an undated timer was waiting', [restarted(true, WAITING), [5_000], [5_000, { time: { now: 5_000, waiting: 0 } }, 'applied'], [6_000, SECOND_CLOCK]], 'execute 1000'],
  ['or a waiting timer was started less than 1.5 s after the last tick', [restarted(true, { ...SHARED_DATED, hasOtherLeader: true }), [6_000, SECOND_CLOCK]], 'execute 6000'],
])('%s', (_, steps, expected) => {
  expect(describeStep(play(steps))).toBe(expected)
})

it('repeats an appended tick with its id', () => {
  expect(play([restarted(false), [1_000, { random: () => 1 }]]).action).toEqual(play([restarted(false)]).action)
})

it('does not label a backdated tick as followed', () => {
  expect(play([restarted(false, DATED)]).action).toMatchObject({ tick: { label: { isFollowed: false } } })
})

/** A leader whose followed tick from 100 ms is applied. */
const TICKED: Step[] = [
  [100, { time: { ...RUNNING.time, waiting: 1 } }],
  [110, { time: { waiting: 0 } }, 'applied'],
]

// prettier-ignore
it.each<[string, Step[], number[], string]>([
  ['while the ticks pause', [[0]], [9_000], ''],
  ['within 1.5 s of its own tick', TICKED, [1_600], ''],
  ['later', TICKED, [1_601], '1501'],
  ['after the tick of another leader, whose age it cannot know', [[100, { ...DATED, isLeading: false }]], [110], '10'],
  ['with a tick on its way, at first', [...TICKED, [850]], [1_600], ''],
  ['when the tick before that one is too old', [...TICKED, [850]], [1_601, 1_602], '750 | '],
  ['when both are too old', [...TICKED, [850]], [2_400], '750 1550'],
  ['when the first tick after a pause is too old', [[100, WAITING]], [1_700], '100 1600'],
  ['while none is applied, up to a limit', TICKED, Array.from({ length: 10 }, (_, i) => 2_100 + 2_000 * i), '2000 | '.repeat(9)],
])('the ticks that a leader puts ahead of calls %s', (_, steps, times, expected) => {
  const played = play(steps)
  let { state } = played
  const shown = times.map((now) => {
    const step = ticksAhead(Object.freeze(state), { ...played.facts, now })
    state = step.state
    return step.ticks.map(({ args }) => args[3]).join(' ')
  })
  expect(shown.join(' | ')).toBe(expected)
  expect(state.sent.map(({ args }) => args[1])).toEqual([state.last, ...state.sent].slice(0, -1).map(({ id }) => id))
})

// prettier-ignore
it.each<[string, Step[], boolean]>([
  ['has never been online', [[0, { isOnline: false }]], true],
  ['is online', [[0]], false],
  ['has been offline for 3 s', [[0], [2_000, { isOnline: false }], [4_000]], false],
  ['has been offline for longer', [[0], [1_999, { isOnline: false }], [4_000]], true],
])('whether a new leader that %s catches up', (_, steps, expected) => {
  expect(afterElection(play(steps).state, 5_000).mustCatchUp).toBe(expected)
})

it.each<[string, Partial<TimeView>, boolean]>([
  ['without a new timer', {}, false],
  ['while the ticks pause', { waiting: 1 }, true],
  ['with an unmarked item', { hasUnmarked: true, nextDue: 9_000 }, true],
  ['after a followed tick', DATED.time, false],
])('whether a write waits for a tick %s', (_, time, expected) => {
  const { state, facts } = play([[0, { time, isLeading: false }]])
  expect(mustWaitForTick(state, facts.time)).toBe(expected)
})

it.each<[string, number, Partial<TimeView>, number | undefined]>([
  ['while their timers wait', 999, {}, 1_000],
  ['at the deadline', 1_000, {}, undefined],
  ['at a followed tick', 10, DATED.time, undefined],
  ['at another tick', 10, { tickId: 7 }, 1_000],
  ['when no timer waits', 10, { waiting: 0 }, undefined],
])('whether writes still wait %s', (_, now, time, expected) => {
  const facts = { ...QUIET, now, isLeading: false, time: { ...QUIET.time, waiting: 1, ...time } }
  expect(advanceTicks({ ...initialTickState(0), writesWaitUntil: 1_000 }, facts).state.writesWaitUntil).toBe(expected)
})

it.each<[string, Step, string | undefined]>([
  ['with a timer', [10, RUNNING], 'execute 10'],
  ['with a tick in flight', [10, WAITING], ''],
  ['without a timer', [10], undefined],
  ['on a follower', [10, { ...RUNNING, isLeading: false }], undefined],
])('saving the time %s', (_, step, expected) => {
  const { state, facts } = play([step])
  const saving = tickAtOnce(state, facts)
  expect(saving && describeStep(saving)).toBe(expected)
})
