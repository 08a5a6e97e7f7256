import { createDraw } from '../draw.ts'
import { usesDatabase } from '../form.ts'

export const KIB = 1_024
export const MEBIBYTE: number = 1_024 * KIB

/** The episodes that need disks. */
const ON_DISKS = ['volumes fill', 'foreign files', 'slow disks', 'throttled disks', 'hanging disk', 'script'] as const
const ANYWHERE = ['slow links', 'narrow link', 'backlog', 'import', 'outage', 'crashing job'] as const
export const EPISODES: readonly EpisodeName[] = [...ON_DISKS, ...ANYWHERE, 'pipeline']
export type EpisodeName = (typeof ON_DISKS)[number] | (typeof ANYWHERE)[number] | 'pipeline'

/** A service whose sizes are scaled down together, so that its state soon is many times its `retention`. */
export interface PressurePlan {
  readonly seed: string
  readonly service: {
    readonly replicas: number
    readonly isDatabase: boolean
    readonly hasDisks: boolean
    readonly maxLatencyMs: number
    readonly memoryLimit: number
    readonly retentionBytes: number
    readonly segmentBytes: number
    /** The size of the large values, in bytes. */
    readonly valueBytes: number
  }
  readonly episodes: readonly EpisodeName[]
}

export function drawPressurePlan(seed: string, replicas?: number): PressurePlan {
  const draw = createDraw(`pressure ${seed}`)
  const hasDisks = draw.chance(0.8)
  const service = {
    replicas: replicas ?? draw.pick([3, 3, 3, 3, 3, 3, 3, 5]),
    isDatabase: usesDatabase(seed),
    hasDisks,
    maxLatencyMs: draw.pick([1, 2, 10]),
    memoryLimit: 2 * MEBIBYTE,
    retentionBytes: draw.pick([32, 32, 64]) * KIB,
    segmentBytes: draw.pick([16, 64]) * KIB,
    valueBytes: draw.pick([16, 32]) * KIB,
  }
  const episodes = draw.some<EpisodeName>(hasDisks ? [...ON_DISKS, ...ON_DISKS, ...ANYWHERE] : ANYWHERE, 2)
  return { seed, service, episodes: draw.chance(0.2) ? [...episodes, 'pipeline'] : episodes }
}
