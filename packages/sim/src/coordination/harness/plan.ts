import type { Draw } from '../../draw.ts'

/** The largest share by which a machine's clocks run fast or slow. */
export const CLOCK_DRIFT = 0.01
/** The largest error of a wall clock at the start, in ms. */
export const CLOCK_SKEW_MS = 2_000
/** A timeout of `close` that no handler exceeds, in ms. */
export const LONG_CLOSE_MS = 7_200_000

const EPISODES = [
  'kill',
  'kill',
  'outage',
  'pause',
  'pause',
  'cut',
  'cut',
  'fork',
  'fork',
  'fork',
  'roll',
  'roll',
  'step',
  'chaos',
  'chaos',
] as const
/** What the program itself does: a handler blocks or crashes its process, or all processes stop. A plan ends with one. */
const LAST_EPISODES = ['block', 'crash', 'stop'] as const

/** One operation or fault. The system recovers from each before the next begins. */
export type Episode = (typeof EPISODES | typeof LAST_EPISODES)[number] | 'moves' | 'detour' | 'unanswered'

export interface CoordinationPlan {
  /** Number of processes that may vote. */
  readonly voters: number
  /** Number of processes that write too, but join as observers. */
  readonly observers: number
  /** For each process that is a client of the database, whether it holds copies. */
  readonly clients: readonly boolean[]
  readonly storage: 'memory' | 'disk'
  /** If set, more than half of the processes that may vote. */
  readonly quorum: number | undefined
  readonly leaseMs: number
  /** Number of entries that each Raft log keeps. A member that is further behind needs a snapshot. */
  readonly logEntries: number
  readonly maxLatencyMs: number
  readonly episodes: readonly Episode[]
  /** Whether all clocks are exact, so that no period may end early at all. Otherwise each has its own skew and drift. */
  readonly clocksAgree: boolean
}

/** Who takes part: only replicas, clients too, or clients whose calls the leader runs as a procedure. */
export type Participants = 'replicas' | 'clients' | 'callers'

const CLIENTS = {
  clients: [[true], [true, true], [true, false], [true, false], [true, false, false]],
  callers: [
    [false, false],
    [false, false],
    [true, false],
  ],
}

export function drawCoordinationPlan(draw: Draw, nodes: number | undefined, shape: Participants): CoordinationPlan {
  const hasClients = shape !== 'replicas'
  const voters = nodes ?? draw.pick([2, 3, 3, 3, 3, 4, 5])
  return {
    voters,
    observers: voters < 4 && draw.chance(0.4) ? 1 : 0,
    clients: hasClients ? draw.under('clients').pick(CLIENTS[shape]) : [],
    storage: draw.pick(['memory', 'memory', 'disk']),
    quorum: draw.chance(0.35) ? Math.floor(voters / 2) + 1 : undefined,
    leaseMs: draw.pick([1_000, 3_000, 6_000, 6_000, 10_000]),
    logEntries: draw.pick([4, 16, 256]),
    maxLatencyMs: draw.pick([2, 5, 20]),
    episodes: [
      ...(shape === 'clients' ? (['moves'] as const) : []),
      ...(shape === 'callers' ? ([draw.under('callers').pick<Episode>(['moves', 'detour']), 'unanswered'] as const) : []),
      ...Array.from({ length: 3 }, () => draw.pick(EPISODES)),
      draw.pick(LAST_EPISODES),
    ],
    clocksAgree: draw.chance(0.5),
  }
}
