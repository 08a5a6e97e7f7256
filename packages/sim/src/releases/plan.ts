import { createDraw } from '../draw.ts'
import type { Draw } from '../draw.ts'

/** One version of the service's program and its settings. */
export interface ServiceRelease {
  /** Every release opens the Map `orders`, and some open `coupons` too. */
  readonly hasCoupons: boolean
  readonly hasDataDir: boolean
  /** Whether it sets `replicas`. Otherwise it sets `quorum` to a majority. */
  readonly hasReplicas: boolean
}

export interface Rollout {
  readonly type: 'in place' | 'surge'
  /** The setting that the new release inverts. */
  readonly change: keyof ServiceRelease | undefined
  /** The time from a pod's readiness to the next step. */
  readonly pauseMs: number
  /** The rollback begins this long after that many new pods have started. */
  readonly rollback: { readonly pods: number; readonly afterMs: number } | undefined
}

export type PlatformOperation =
  | Rollout
  | { readonly type: 'blue/green' }
  /** One more pod starts, and then half of the pods are cut off for longer than `recoveryTimeout`. */
  | { readonly type: 'even split' }
  | { readonly type: 'drain'; readonly awayMs: number }
  /** A minority is away. On disks, another one fails before it returns. */
  | { readonly type: 'outage'; readonly awayMs: number; readonly isGraceful: boolean; readonly losesDisk: boolean }

export interface SecondFault {
  readonly type: 'kill' | 'lost disk' | 'full disk' | 'all disks full' | 'failing disk' | 'partition' | 'new pods cut off'
  readonly afterMs: number
  readonly forMs: number
}

export interface ReleaseEpisode {
  readonly idleMs: number
  readonly operation: PlatformOperation
  readonly fault: SecondFault | undefined
}

export interface ReleasesPlan {
  readonly seed: string
  readonly service: {
    readonly replicas: number
    /** How long a terminating pod runs before it gets its signal. */
    readonly preStopMs: number
    readonly maxLatencyMs: number
    /** Whether a virus scanner keeps files busy. The logs are then short, so that files are deleted often. */
    readonly hasScanner: boolean
  }
  readonly first: ServiceRelease
  readonly episodes: readonly ReleaseEpisode[]
}

const EVEN_SPLIT: ReleaseEpisode = { idleMs: 0, operation: { type: 'even split' }, fault: undefined }

export function drawReleasesPlan(seed: string, replicas?: number): ReleasesPlan {
  const draw = createDraw(`releases ${seed}`)
  const disks = draw.under('drives')
  return {
    seed,
    service: {
      replicas: replicas ?? (draw.chance(0.1) ? 5 : 3),
      preStopMs: draw.pick([0, 0, 1_000, 5_000]),
      maxLatencyMs: draw.pick([2, 5, 20]),
      hasScanner: disks.chance(0.2),
    },
    first: { hasCoupons: draw.chance(0.4), hasDataDir: draw.chance(0.6), hasReplicas: draw.chance(0.8) },
    episodes: [...Array.from({ length: draw.int(1, 3) }, () => drawEpisode(draw, disks)), ...(draw.chance(0.15) ? [EVEN_SPLIT] : [])],
  }
}

function drawEpisode(draw: Draw, disks: Draw): ReleaseEpisode {
  const operation = drawOperation(draw)
  const fault: SecondFault = {
    type: draw.pick(['kill', 'lost disk', 'full disk', 'all disks full', 'partition', 'partition', 'new pods cut off']),
    afterMs: Math.round(draw.around(draw.pick([300, 5_000]))),
    forMs: draw.pick([1_000, 8_000, 20_000, 55_000]),
  }
  // The longest failure outlasts the liveness probe.
  const failure: SecondFault = { ...fault, type: 'failing disk', forMs: disks.pick([2_000, 8_000, 70_000]) }
  const fallback = operation.type !== 'outage' && disks.chance(0.2) ? failure : undefined
  // A release without the data directory gives up disks. With one more lost, only `recover()` helps.
  const losesMajority = fault.type === 'lost disk' && 'change' in operation && operation.change === 'hasDataDir'
  return {
    idleMs: draw.pick([0, 2_000, 12_000]),
    operation,
    fault: operation.type !== 'outage' && !losesMajority && draw.chance(0.5) ? fault : fallback,
  }
}

function drawOperation(draw: Draw): PlatformOperation {
  const type = draw.pick(['in place', 'in place', 'in place', 'surge', 'surge', 'blue/green', 'drain', 'outage', 'outage'] as const)
  const awayMs = draw.pick([1_000, 12_000, 35_000])
  if (type === 'blue/green') return { type }
  if (type === 'drain') return { type, awayMs }
  if (type === 'outage') return { type, awayMs, isGraceful: draw.chance(0.5), losesDisk: draw.chance(0.5) }
  return {
    type,
    change: draw.pick([undefined, 'hasCoupons', 'hasCoupons', 'hasCoupons', 'hasDataDir', 'hasDataDir', 'hasReplicas']),
    pauseMs: draw.pick([0, 0, 500, 2_000, 5_000, 12_000]),
    rollback: draw.chance(0.35) ? { pods: draw.int(1, 3), afterMs: Math.round(draw.around(draw.pick([100, 4_000]))) } : undefined,
  }
}
