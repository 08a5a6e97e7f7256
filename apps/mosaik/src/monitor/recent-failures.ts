/** Remembers failed calls and lost items between polling rounds, so that an alert lasts while no call happens to be made. */
import type { PeerId } from '@mosaik/core'
import { failuresByCode, isInTrouble } from './functions.ts'
import { droppedPerSecond, isDropping, remedyForLoss, routeOf } from './streams.ts'
import type { FunctionState, Overview, RecentFailures, StreamState } from './types.ts'

/** Length of the window that is judged, ms. It ends with the latest call or item, so only new traffic ends an alert early. */
const WINDOW_MS = 60_000
/** Time without any call or item after which failures are forgotten, ms. The page's charts go back as far. */
const KEPT_MS = 600_000
/** Length that is assumed for the first polling round, ms. */
const FIRST_ROUND_MS = 1_000
/** Time after its latest loss for which a stream still counts as losing items, ms. */
const ONGOING_MS = 15_000
/** Number of polling rounds with calls that are judged even if they are older than the window. */
const MIN_CALL_ROUNDS = 6
/** Smallest number of successful calls in a row that ends an alert. */
const RECOVERY_CALLS = 3
/** A function has an outage if the fraction `OUTAGE_SHARE` of its latest `OUTAGE_CALLS` calls has failed. */
const OUTAGE_CALLS = 5
const OUTAGE_SHARE = 0.75

/** The calls of a function, or the items of a stream, in one polling round. All figures are per second. */
interface Rates extends Pick<RecentFailures, 'routes'> {
  readonly all: number
  readonly failed: number
  readonly causes: Readonly<Record<string, number>>
}

interface Round extends Rates {
  /** End of the round, ms since the epoch. */
  readonly at: number
  readonly seconds: number
}

interface StreamRound extends Round {
  /** The consumers that are known to have lost items. */
  readonly losers: readonly PeerId[]
  /** All consumers at the start and at the end of the round. */
  readonly consumers: ReadonlySet<PeerId>
}

export interface FailureMemory {
  /** Adds the rates of a polling round. */
  add(overview: Overview): void
  /** Returns the overview with `recent` set on each function and stream that has had failures, and `loss` on each stream. */
  annotate(overview: Overview): Overview
}

export function createFailureMemory(): FailureMemory {
  const ofFunctions = new Map<string, readonly Round[]>()
  const ofStreams = new Map<string, readonly StreamRound[]>()
  let previous = new Map<string, ReadonlySet<PeerId>>()
  let polledAt: number | undefined
  return {
    add({ at, functions, streams }) {
      const time = { at, seconds: (polledAt === undefined ? FIRST_ROUND_MS : Math.max(1, at - polledAt)) / 1_000 }
      polledAt = at
      for (const state of functions) addRound(ofFunctions, state.id, { ...callRates(state), ...time }, MIN_CALL_ROUNDS)
      for (const state of streams) {
        const consumers = consumersOf(state).union(previous.get(state.id) ?? new Set<PeerId>())
        addRound(ofStreams, state.id, { ...itemRates(state), ...time, losers: losersOf(state), consumers }, 1)
      }
      previous = new Map(streams.map((state) => [state.id, consumersOf(state)]))
      for (const windows of [ofFunctions, ofStreams]) {
        for (const [id, rounds] of windows) if ((rounds.at(-1)?.at ?? 0) < at - KEPT_MS) windows.delete(id)
      }
    },
    annotate(overview) {
      const functions = overview.functions.map((state) => withFailures(state, ofFunctions.get(state.id) ?? []))
      const streams = overview.streams.map((state) => withLosses(state, ofStreams.get(state.id) ?? [], overview.at))
      return { ...overview, functions: urgentFirst(functions, isInTrouble), streams: urgentFirst(streams, isDropping) }
    },
  }
}

function addRound<T extends Round>(windows: Map<string, readonly T[]>, id: string, round: T, minRounds: number): void {
  if (round.all === 0 && round.failed === 0) return
  const rounds = [...(windows.get(id) ?? []), round]
  const kept = rounds.filter(({ at }, i) => at > round.at - WINDOW_MS || i >= rounds.length - minRounds)
  windows.set(id, kept)
}

function urgentFirst<T>(states: readonly T[], needsAttention: (state: T) => boolean): readonly T[] {
  return states.toSorted((a, b) => Number(needsAttention(b)) - Number(needsAttention(a)))
}

function callRates({ rate, edges }: FunctionState): Rates {
  const failing = edges.filter((edge) => (edge.rate?.failed ?? 0) > 0)
  const routes = Object.fromEntries(failing.map((edge) => [routeOf(edge), edge.rate?.failed ?? 0]))
  return { all: rate?.calls ?? 0, failed: rate?.failed ?? 0, causes: failuresByCode(rate), routes }
}

function withFailures(state: FunctionState, rounds: readonly Round[]): FunctionState {
  if (hasRecovered(rounds)) return state
  const recent = failuresIn(outageIn(rounds) ?? rounds)
  return recent === undefined ? state : { ...state, recent }
}

/**
 * Returns whether the calls since the latest failure show that its cause has ended. They must be more than twice as many as have
 * succeeded between two failures, so that a function that fails now and then keeps its alert.
 */
function hasRecovered(rounds: readonly Round[]): boolean {
  let successes = 0
  let longestGap = 0
  for (const { all, failed, seconds } of rounds.slice(rounds.findIndex((round) => round.failed > 0))) {
    if (failed === 0) {
      successes += all * seconds
    } else {
      longestGap = Math.max(longestGap, successes + (all - failed) / failed)
      successes = 0
    }
  }
  return Math.round(successes) >= RECOVERY_CALLS && successes > 2 * longestGap
}

/** Returns the latest rounds if most of their calls have failed. The successes before them would make an outage look mild. */
function outageIn(rounds: readonly Round[]): readonly Round[] | undefined {
  const start = rounds.findLastIndex((_, i) => Math.round(countOf(rounds.slice(i), 'all')) >= OUTAGE_CALLS)
  const latest = rounds.slice(Math.max(0, start))
  return countOf(latest, 'failed') >= OUTAGE_SHARE * countOf(latest, 'all') ? latest : undefined
}

function itemRates(stream: StreamState): Rates {
  const failed = droppedPerSecond(stream)
  const dropping = stream.edges.filter((edge) => (edge.rate?.dropped ?? 0) > 0)
  const routes = Object.fromEntries(dropping.map((edge) => [routeOf(edge), edge.rate?.dropped ?? 0]))
  return { all: stream.rate?.items ?? 0, failed, causes: failed > 0 ? { [remedyForLoss(stream)]: failed } : {}, routes }
}

function consumersOf({ consumers, edges }: StreamState): ReadonlySet<PeerId> {
  return new Set([...consumers.map(({ peerId }) => peerId), ...edges.map(({ to }) => to)])
}

function losersOf({ consumers, edges }: StreamState): readonly PeerId[] {
  const ends = [...consumers, ...edges.map(({ to, rate }) => ({ peerId: to, rate }))]
  return ends.filter(({ rate }) => (rate?.dropped ?? 0) > 0).map(({ peerId }) => peerId)
}

/** Leaves out the losses of consumers that have left. A producer counts the items that were on their way to those as dropped. */
function withLosses(stream: StreamState, rounds: readonly StreamRound[], polledAt: number): StreamState {
  const present = consumersOf(stream)
  const concernsPresent = ({ losers, consumers, at }: StreamRound): boolean => {
    if (losers.length > 0) return losers.some((peer) => present.has(peer))
    // Only a producer has counted this loss. It takes one more round to see whether a consumer was leaving.
    return at < polledAt && consumers.size > 0 && consumers.isSubsetOf(present)
  }
  const recent = failuresIn(rounds.filter((round) => round.failed === 0 || concernsPresent(round)))
  if (recent === undefined) return { ...stream, loss: 'none' }
  return { ...stream, recent, loss: polledAt - recent.lastAt < ONGOING_MS ? 'ongoing' : 'past' }
}

function countOf(rounds: readonly Round[], figure: 'all' | 'failed'): number {
  return rounds.reduce((sum, round) => sum + round[figure] * round.seconds, 0)
}

function failuresIn(rounds: readonly Round[]): RecentFailures | undefined {
  const failing = rounds.filter(({ failed }) => failed > 0)
  const last = failing.at(-1)
  if (last === undefined) return undefined
  const count = countOf(rounds, 'failed')
  const causes = new Map<string, number>()
  for (const round of failing) {
    for (const [cause, rate] of Object.entries(round.causes)) causes.set(cause, (causes.get(cause) ?? 0) + rate * round.seconds)
  }
  return {
    share: count / Math.max(countOf(rounds, 'all'), count),
    count: Math.max(1, Math.round(count)),
    lastAt: last.at,
    cause: commonest(Object.fromEntries(causes)),
    routes: Object.fromEntries(failing.flatMap(({ routes }) => Object.entries(routes))),
  }
}

/** Returns the cause with the highest count. */
export function commonest(causes: Readonly<Record<string, number>>): string | undefined {
  return Object.entries(causes).toSorted(([, a], [, b]) => b - a)[0]?.[0]
}
