/** Remembers failed calls and lost items between polling rounds, so that an alert lasts while no call happens to be made. */
import { failuresByCode, isInTrouble } from './functions.ts'
import { droppedPerSecond, isDropping, remedyForLoss, routeOf } from './streams.ts'
import type { FunctionState, Overview, RecentFailures, StreamState } from './types.ts'

/** Length of the window that is judged, ms. It ends with the latest call or item, so only new traffic ends an alert early. */
const WINDOW_MS = 60_000
/** Time without any call or item after which failures are forgotten, ms. The page's charts go back as far. */
const KEPT_MS = 600_000
/** Length that is assumed for the first polling round, ms. */
const FIRST_ROUND_MS = 1_000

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

export interface FailureMemory {
  /** Adds the rates of a polling round. */
  add(overview: Overview): void
  /** Returns the overview with `recent` set on each function and stream that has had failures. */
  annotate(overview: Overview): Overview
}

export function createFailureMemory(): FailureMemory {
  const ofFunctions = new Map<string, readonly Round[]>()
  const ofStreams = new Map<string, readonly Round[]>()
  let polledAt: number | undefined
  return {
    add({ at, functions, streams }) {
      const time = { at, seconds: (polledAt === undefined ? FIRST_ROUND_MS : Math.max(1, at - polledAt)) / 1_000 }
      polledAt = at
      for (const state of functions) addRound(ofFunctions, state.id, { ...callRates(state), ...time })
      for (const state of streams) addRound(ofStreams, state.id, { ...itemRates(state), ...time })
      for (const windows of [ofFunctions, ofStreams]) {
        for (const [id, rounds] of windows) if ((rounds.at(-1)?.at ?? 0) < at - KEPT_MS) windows.delete(id)
      }
    },
    annotate: (overview) => ({
      ...overview,
      functions: annotated(overview.functions, ofFunctions, isInTrouble),
      streams: annotated(overview.streams, ofStreams, isDropping),
    }),
  }
}

function addRound(windows: Map<string, readonly Round[]>, id: string, round: Round): void {
  if (round.all === 0 && round.failed === 0) return
  const earlier = (windows.get(id) ?? []).filter(({ at }) => at > round.at - WINDOW_MS)
  windows.set(id, [...earlier, round])
}

function callRates({ rate, edges }: FunctionState): Rates {
  const failing = edges.filter((edge) => (edge.rate?.failed ?? 0) > 0)
  const routes = Object.fromEntries(failing.map((edge) => [routeOf(edge), edge.rate?.failed ?? 0]))
  return { all: rate?.calls ?? 0, failed: rate?.failed ?? 0, causes: failuresByCode(rate), routes }
}

function itemRates(stream: StreamState): Rates {
  const failed = droppedPerSecond(stream)
  const dropping = stream.edges.filter((edge) => (edge.rate?.dropped ?? 0) > 0)
  const routes = Object.fromEntries(dropping.map((edge) => [routeOf(edge), edge.rate?.dropped ?? 0]))
  return { all: stream.rate?.items ?? 0, failed, causes: failed > 0 ? { [remedyForLoss(stream)]: failed } : {}, routes }
}

/** Sets `recent` on the states that have had failures, and sorts those that need attention first. */
function annotated<T extends FunctionState | StreamState>(
  states: readonly T[],
  windows: ReadonlyMap<string, readonly Round[]>,
  needsAttention: (state: T) => boolean,
): readonly T[] {
  const all = states.map((state) => {
    const recent = failuresIn(windows.get(state.id) ?? [])
    return recent === undefined ? state : { ...state, recent }
  })
  return all.toSorted((a, b) => Number(needsAttention(b)) - Number(needsAttention(a)))
}

function failuresIn(rounds: readonly Round[]): RecentFailures | undefined {
  const failing = rounds.filter(({ failed }) => failed > 0)
  const last = failing.at(-1)
  if (last === undefined) return undefined
  const count = (figure: 'all' | 'failed'): number => rounds.reduce((sum, round) => sum + round[figure] * round.seconds, 0)
  const causes = new Map<string, number>()
  for (const round of failing) {
    for (const [cause, rate] of Object.entries(round.causes)) causes.set(cause, (causes.get(cause) ?? 0) + rate * round.seconds)
  }
  return {
    share: count('failed') / Math.max(count('all'), count('failed')),
    lastAt: last.at,
    lastRate: last.failed,
    cause: commonest(Object.fromEntries(causes)),
    routes: Object.fromEntries(failing.flatMap(({ routes }) => Object.entries(routes))),
  }
}

/** Returns the cause with the highest count. */
export function commonest(causes: Readonly<Record<string, number>>): string | undefined {
  return Object.entries(causes).toSorted(([, a], [, b]) => b - a)[0]?.[0]
}
