import { createDraw } from '../../draw.ts'
import type { Draw } from '../../draw.ts'

export const MIB: number = 2 ** 20
/** The `memoryLimit` that the data can outgrow. All other limits have room. */
export const SMALL_LIMIT: number = MIB
const MAX_PODS = 12
/** Lower seeds play no fleet, since tests and mutations have recorded them. */
export const FIRST_FLEET_SEED = 301

/** The settings of one replica, which its replacements inherit. */
export interface FleetSlot {
  readonly hasDisk: boolean
  readonly zone: string | undefined
  readonly memoryLimit: number
}

export type FleetEpisode =
  /** Restarts the processes on disks in place, the newest first. Then replaces the pods, the oldest first. */
  | { readonly type: 'release' }
  /** Adds replicas, and removes the newest again. */
  | { readonly type: 'autoscale'; readonly added: readonly FleetSlot[]; readonly hasRelease: boolean }
  | { readonly type: 'drain of all disks'; readonly gapMs: number; readonly awayMs: number; readonly cutsPower: boolean }
  /** The pods are back `awayMs` before the first disk. */
  | { readonly type: 'power cut'; readonly gapMs: number; readonly awayMs: number }
  | { readonly type: 'loss of a zone'; readonly isPartition: boolean; readonly awayMs: number }
  | { readonly type: 'cut-off pods'; readonly awayMs: number }
  | { readonly type: 'loss of all but the best' }
  | { readonly type: 'loss of most pods' }
  | { readonly type: 'lost volumes' }
  /** Writes more than 80 % of the small limit, or more than all of it. */
  | { readonly type: 'growth'; readonly bytes: number }

export interface FleetPlan {
  readonly seed: string
  readonly service: {
    readonly form: 'database' | 'collection' | 'group'
    readonly replicas: number
    /** Whether a process calls `close()` before it exits. */
    readonly closes: boolean
    /** Whether a release starts each new pod before it ends the old one. */
    readonly surges: boolean
    /** The time between the first starts of two replicas. */
    readonly startGapMs: number
    readonly maxLatencyMs: number
    /** Whether logs keep only a few entries, so that members catch up by snapshots. */
    readonly hasShortLogs: boolean
  }
  /** The permanent replicas, in the order of their first starts. */
  readonly slots: readonly FleetSlot[]
  readonly episodes: readonly FleetEpisode[]
}

/** Whether a seed of the world `releases` plays a fleet. */
export function isFleet(seed: string): boolean {
  return Number(seed) >= FIRST_FLEET_SEED && Number(seed) % 4 < 2
}

/** What the episodes depend on. */
interface Shape {
  readonly replicas: number
  readonly disks: number
  readonly pods: number
  readonly zones: number
  /** Whether the platform spreads each kind of replica over the zones in turn. Otherwise it places them at random. */
  readonly isSpread: boolean
}

export function drawFleetPlan(seed: string, replicas?: number): FleetPlan {
  const draw = createDraw(`fleet ${seed}`)
  const shape = drawShape(draw, replicas)
  const form = draw.pick(['database', 'database', 'collection', 'group'] as const)
  const disks = drawSlots(draw, shape, true, 0, shape.disks)
  const pods = drawSlots(draw, shape, false, 0, shape.pods)
  const slots = withRoom(draw.chance(0.75) ? [...disks, ...pods] : [...pods, ...disks], shape, draw)
  const episodes = Array.from({ length: draw.pick([1, 1, 2, 2]) }, () => drawEpisode(draw, shape))
  const all = [...slots, ...episodes.flatMap((episode) => (episode.type === 'autoscale' ? episode.added : []))]
  // `memoryLimit` covers only collections.
  const canFill = form !== 'group' && all.some(({ memoryLimit }) => memoryLimit === SMALL_LIMIT)
  const growth: FleetEpisode[] = canFill && draw.chance(0.4) ? [{ type: 'growth', bytes: draw.pick([0.87, 1.2]) * MIB }] : []
  return {
    seed,
    service: {
      form,
      replicas: shape.replicas,
      closes: draw.chance(0.4),
      surges: slots.length === 1 || draw.chance(0.5),
      startGapMs: draw.pick([0, 3_000, 3_000]),
      maxLatencyMs: draw.pick([2, 5]),
      // A group in memory needs its log to resubmit the commands of a fork.
      hasShortLogs: (form !== 'group' || shape.disks >= shape.replicas) && draw.chance(0.25),
    },
    slots,
    episodes: [...growth, ...episodes],
  }
}

function drawShape(draw: Draw, given: number | undefined): Shape {
  const replicas = given ?? draw.pick([1, 1, 2, 3, 3, 3, 3, 3, 3, 3, 3, 5])
  const enough = draw.int(replicas, Math.max(replicas, draw.pick([3, 5])))
  const disks = draw.pick([0, 0, draw.int(0, replicas - 1), enough, enough, enough, enough, enough])
  // The cost of a seed grows with the square of its members, so large fleets are rare.
  const more = draw.int(0, draw.pick([2, 4, 4, 6, MAX_PODS]))
  // Half of a fleet in memory can recover by itself only from twice `replicas` on.
  const pods = disks === 0 ? draw.pick([replicas, 2 * replicas]) + (more >> 1) : Math.max(replicas - disks, more)
  return {
    replicas,
    disks,
    pods: Math.min(pods, Math.max(MAX_PODS, replicas)),
    zones: draw.pick([0, 1, 2, 3, 3, 3]),
    isSpread: draw.chance(0.5),
  }
}

function drawSlots(draw: Draw, { zones, isSpread }: Shape, hasDisk: boolean, from: number, count: number): FleetSlot[] {
  return Array.from({ length: count }, (_, i) => ({
    hasDisk,
    zone: zones === 0 ? undefined : 'abc'[isSpread ? (from + i) % zones : draw.int(0, zones - 1)],
    memoryLimit: draw.pick(hasDisk ? [1_024, 1_024, 1_024, 1_024, 256, 1] : [1_024, 1_024, 256, 1]) * MIB,
  }))
}

/** Gives room to `replicas` slots, disks first, so that the N best members always have it. */
function withRoom(slots: readonly FleetSlot[], { replicas }: Shape, draw: Draw): FleetSlot[] {
  const large = draw
    .some(slots, slots.length)
    .toSorted((a, b) => Number(b.hasDisk) - Number(a.hasDisk))
    .slice(0, replicas)
  return slots.map((slot) => (large.includes(slot) && slot.memoryLimit === SMALL_LIMIT ? { ...slot, memoryLimit: 1_024 * MIB } : slot))
}

function drawEpisode(draw: Draw, shape: Shape): FleetEpisode {
  const { replicas, disks, pods, zones } = shape
  const isOnDisks = disks >= replicas
  const [gapMs, awayMs] = [draw.pick([0, 5_000]), draw.pick([2_000, 15_000, 40_000])]
  const added = [
    ...drawSlots(draw, shape, true, disks, isOnDisks && draw.chance(0.6) ? draw.int(1, 3) : 0),
    ...drawSlots(draw, shape, false, pods, Math.min(MAX_PODS - pods, draw.int(0, 3))),
  ]
  const autoscale: FleetEpisode = { type: 'autoscale', added, hasRelease: draw.chance(0.6) }
  const cutOff: FleetEpisode = { type: 'cut-off pods', awayMs: draw.chance(0.1) ? 285_000 : 45_000 }
  const choices: readonly (FleetEpisode | false)[] = [
    { type: 'release' },
    added.length > 0 && autoscale,
    added.length > 0 && autoscale,
    // With `replicas: 1`, a single pod may be the disk's replacement. It then has the only copy of its writes.
    isOnDisks && { type: 'drain of all disks', gapMs, awayMs, cutsPower: (replicas > 1 || pods !== 1) && draw.chance(0.5) },
    isOnDisks && { type: 'power cut', gapMs, awayMs },
    zones > 1 && { type: 'loss of a zone', isPartition: draw.chance(0.4), awayMs },
    pods > 0 && disks + pods > 1 && cutOff,
    !isOnDisks && pods >= 2 * replicas && cutOff,
    disks + pods > replicas && { type: 'loss of all but the best' },
    disks === 0 && pods > replicas && { type: 'loss of most pods' },
    isOnDisks && disks > 1 && draw.chance(0.5) && { type: 'lost volumes' },
  ]
  return draw.pick(choices.filter((choice) => choice !== false))
}
