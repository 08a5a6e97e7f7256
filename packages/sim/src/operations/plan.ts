import { createDraw } from '../draw.ts'
import type { Draw } from '../draw.ts'

const OPERATIONS_KINDS = ['map', 'vec', 'set', 'cell', 'once', 'queue'] as const
export type OperationsKind = (typeof OPERATIONS_KINDS)[number]

export type Ending = 'close' | 'kill'

/**
 * A simulated deployment, such as a rolling update or a restart. The simulation checks that a deployment never stalls
 * the group, or splits it into two lineages. `gapMs` is how long a new process is online before the deployment's next
 * step.
 */
export type Deployment =
  | { readonly type: 'rolling'; readonly ending: Ending; readonly surge: boolean; readonly gapMs: number }
  | { readonly type: 'blue-green'; readonly ending: Ending; readonly gapMs: number }
  | { readonly type: 'scale'; readonly ending: Ending; readonly to: number; readonly together: boolean }
  | { readonly type: 'jobs'; readonly runs: number; readonly observer: boolean; readonly gapMs: number }
  | { readonly type: 'restart'; readonly ending: Ending; readonly times: number; readonly gapMs: number }

/** The way in which the simulation ends a process while lineages are merging. Undefined if no process is ended. */
export type Interruption = Ending | undefined

export type Operation =
  | Deployment
  | { readonly type: 'idle'; readonly ms: number }
  | { readonly type: 'sleep'; readonly ms: number; readonly during: Deployment | undefined; readonly interruption: Interruption }
  | {
      readonly type: 'partition'
      readonly sides: number
      /**
       * Whether an operator calls `recover()` on each side of the partition. The call makes a side that has no leader
       * continue on its own, in a new lineage (a separate history of the group).
       *
       * Without the call, a side does that only after the recovery timeout. If the group stores its log on disk, it
       * never does.
       */
      readonly recover: boolean
      readonly ms: number
      readonly during: Deployment | undefined
      readonly interruption: Interruption
    }

export interface SystemPlan {
  readonly kinds: readonly OperationsKind[]
  readonly capacity: number | undefined
  readonly storage: 'memory' | 'disk' | 'mixed'
  /**
   * Whether a replacement process keeps the key, address and disk of the old one. Applies only if the old process stops
   * before the new one starts.
   */
  readonly keepsIdentity: boolean
  /** Number of long-running writers at the start. With 0, only short-lived jobs write. */
  readonly writers: number
  readonly readers: number
  /**
   * The `quorum` option. If it is set, the simulation keeps the number of running writers below twice its value. Two
   * separate sets of writers can then never both reach the quorum.
   */
  readonly quorum: number | undefined
  /**
   * The group's `retention` option, which limits how much of the log is kept. Undefined selects the default limit. In
   * that case, the simulation starts with enough writes (`preload`) to exceed that limit.
   */
  readonly retention: { readonly entries: number; readonly bytes: number; readonly resubmitBytes: number } | undefined
  readonly preload: { readonly writes: number; readonly valueBytes: number }
  readonly stallsAtStart: boolean
  readonly writesPerSecond: number
  /**
   * Number of writes in a write burst, made at 2 000 per second. A burst begins just before a process is closed or
   * killed.
   */
  readonly burst: number
  /** Whether processes also make many calls in one event-loop iteration. */
  readonly callsAtOnce: boolean
  readonly maxLatencyMs: number
  /** Replaces the default timeout of `close()`. */
  readonly closeTimeoutMs?: number
}

export interface OperationsPlan {
  readonly seed: string
  readonly system: SystemPlan
  readonly operations: readonly Operation[]
}

export function drawOperationsPlan(seed: string, writers?: number): OperationsPlan {
  const draw = createDraw(`operations ${seed}`)
  const system = drawSystem(draw.under('system'), writers)
  const isFaulty = system.writers > 0 && draw.chance(system.writers === 1 ? 0.3 : 0.6)
  const isLarge = system.retention === undefined
  const operations = Array.from({ length: isLarge ? 1 : draw.pick([1, 1, 1, 2, 2, 3]) }, (): Operation => drawDeployment(draw, system))
  if (isFaulty) operations.splice(draw.int(0, operations.length - 1), draw.int(0, 1), drawFault(draw, system))
  if (isFaulty && !isLarge && draw.chance(0.2)) operations.push(drawFault(draw, system))
  if (draw.chance(0.4)) operations.unshift({ type: 'idle', ms: 12_000 })
  return { seed, system, operations }
}

function drawSystem(draw: Draw, givenWriters: number | undefined): SystemPlan {
  const quorum = givenWriters === undefined && draw.chance(0.15) ? draw.pick([2, 2, 3]) : undefined
  const writers = givenWriters ?? (quorum === undefined ? draw.pick([0, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3, 4, 5]) : quorum + 1)
  const isLarge = writers > 0 && writers <= 3 && draw.chance(0.03)
  const hasLargeValues = isLarge && writers <= 2 && draw.chance(0.3)
  const kinds: readonly OperationsKind[] = isLarge
    ? [draw.pick(['map', 'vec', 'queue'] as const)]
    : draw.some([...OPERATIONS_KINDS, 'map', 'vec', 'vec', 'queue'] as const, draw.pick([1, 1, 1, 1, 2, 2, 3]))
  return {
    kinds: [...new Set(kinds)],
    capacity: !isLarge && draw.chance(0.3) ? draw.int(5, 40) : undefined,
    storage: writers === 0 ? 'memory' : draw.pick(['memory', 'memory', 'memory', 'disk', 'disk', 'mixed']),
    keepsIdentity: draw.chance(0.5),
    writers,
    readers: writers === 0 ? draw.int(1, 2) : draw.pick([0, 0, 0, 1, 1]),
    quorum,
    retention: isLarge ? undefined : { entries: draw.pick([4, 8, 16]), bytes: 65_536, resubmitBytes: draw.pick([0, 1_024, 4_096]) },
    preload: hasLargeValues ? { writes: 18, valueBytes: 2 ** 20 } : { writes: isLarge ? 9_000 : draw.int(0, 60), valueBytes: 0 },
    stallsAtStart: draw.chance(0.25),
    writesPerSecond: draw.pick([0, 1, 2, 4]),
    burst: draw.pick([0, 0, 10, 40, 150]),
    callsAtOnce: !isLarge && draw.under('calls at once').chance(0.5),
    maxLatencyMs: draw.pick([2, 5, 20]),
  }
}

function drawDeployment(draw: Draw, { writers, quorum }: SystemPlan): Deployment {
  const ending = draw.pick(['close', 'close', 'kill'] as const)
  const gapMs = draw.pick([0, 0, 200, 1_000, 3_000, ending === 'kill' ? 6_000 : 500])
  const type = writers === 0 ? 'jobs' : draw.pick(['rolling', 'rolling', 'rolling', 'blue-green', 'scale', 'scale', 'jobs', 'restart'])
  if (type === 'jobs') return { type, runs: draw.int(2, 3), observer: quorum !== undefined || (writers > 0 && draw.chance(0.3)), gapMs }
  if (type === 'restart') return { type, ending: draw.pick(['close', 'kill']), times: draw.int(1, 3), gapMs }
  if (type === 'blue-green' && quorum === undefined) return { type, ending, gapMs }
  if (type !== 'scale') return { type: 'rolling', ending, surge: draw.chance(0.6), gapMs }
  const to = quorum === undefined ? draw.pick([1, 1, 2, 2, 3, 3, 4, 5, 6, 7]) : draw.int(quorum, 2 * quorum - 1)
  return { type, ending, to, together: draw.chance(0.6) }
}

function drawFault(draw: Draw, system: SystemPlan): Operation {
  const during = draw.chance(0.35) ? drawDeployment(draw, system) : undefined
  const interruption = draw.pick([undefined, 'kill', 'kill', 'close'] as const)
  if (draw.chance(0.2)) return { type: 'sleep', ms: draw.pick([2_000, 8_000, 40_000]), during, interruption }
  const recover = draw.chance(system.storage === 'memory' ? 0.5 : 0.8)
  return {
    type: 'partition',
    sides: draw.pick([2, 2, 3]),
    recover,
    ms: recover ? 10_000 : draw.pick([6_000, 40_000, 40_000]),
    during,
    interruption,
  }
}

/** Formats part of a test scenario as one line for the simulation's log. */
export function describePlan(part: object): string {
  return JSON.stringify(part).replaceAll('"', '').replaceAll(',', ', ').replaceAll(':', ': ')
}
