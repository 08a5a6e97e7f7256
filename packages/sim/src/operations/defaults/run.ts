import { simWorld, type SimWorld } from '@mosaik/node/testing'
import { createDraw, type Draw } from '../../draw.ts'
import type { RunOptions } from '../../outcome.ts'
import { RuledRun } from '../../ruled-run.ts'
import type { Ending } from '../plan.ts'

const STORY_LINES = 60

const RULES = {
  'nothing-lost': 'with default options, no acknowledged write is lost while a member that has it runs (docs/reference/partitions.md)',
  'one-holder': 'with default options, a lock has one holder (docs/reference/partitions.md)',
  'no-empty-start': 'a node that reaches none of its bootstrap nodes starts no group (docs/reference/partitions.md)',
  'services-heal': 'a service heals if half of its pods survive a kill, or once its lost pods are replaced (docs/reference/partitions.md)',
  'waits-are-explained': 'a member that waits says what it waits for, and how to end the wait (docs/reference/partitions.md)',
  'no-surprises': 'calls fail only with a MosaikError, and no rejection is unhandled',
} as const

const DEFAULTS_COUNTS = [
  'acknowledged writes',
  'held locks',
  'lost majorities',
  'sides that have waited',
  'firewalled pods',
  'scale-downs that needed recover()',
  'vanished machines',
  'crashing releases',
  'slow switches',
  'quick releases',
  'split rollouts',
  'restarts of the bootstrap node',
  'excused: no survivor had the write',
  'excused: new members could continue',
] as const

/** How a pod ends. With `vanish`, its machine goes with it, so the other pods hear nothing. */
export type PodEnding = Ending | 'vanish'

/** How pods find the bootstrap node: at an address with its key, at an address whatever its key, or behind a DNS name. */
export type BootstrapForm = 'key' | 'address' | 'name'

export interface BootstrapRestart {
  readonly ending: PodEnding
  readonly downMs: number
  /** Whether the first new pod starts only when the bootstrap node runs again. */
  readonly isAwaited: boolean
}

export type DefaultsEpisode =
  | {
      readonly type: 'rollout'
      readonly ending: Ending
      readonly surge: number
      readonly gapMs: number
      readonly bootstrap?: BootstrapRestart
    }
  | { readonly type: 'crashing release'; readonly surge: number; readonly livesMs: number; readonly starts: number }
  | { readonly type: 'split rollout'; readonly gapMs: number }
  | { readonly type: 'kills'; readonly share: number; readonly apartMs: number; readonly replacedAfterMs: number }
  | { readonly type: 'scale'; readonly to: number; readonly ending: Ending }
  | { readonly type: 'partition'; readonly ms: number; readonly during: 'nothing' | 'a pod is replaced' | 'pods are added' }
  | { readonly type: 'firewall' }

export interface DefaultsPlan {
  readonly service: {
    readonly pods: number
    readonly hasDisks: boolean
    readonly inDatabase: boolean
    readonly maxLatencyMs: number
    /** Without a bootstrap node, each pod is given the addresses of all others. */
    readonly bootstrapNode?: BootstrapForm | undefined
  }
  /** Each episode begins when the service has been ready for `idleMs`. */
  readonly episodes: readonly (DefaultsEpisode & { readonly idleMs: number })[]
}

/** Time for which a slow blue/green switch keeps the old pods, in ms. */
export const BAKE_MS = 620_000
/** An `idleMs` after which the members have forgotten the extra pods of the last episode. */
export const SETTLED_MS = 61_000

function drawEpisode(draw: Draw, hasDisks: boolean): DefaultsEpisode {
  const type = draw.pick(['rollout', 'rollout', 'kills', 'kills', 'scale', 'partition', 'partition', 'partition', 'firewall'] as const)
  const ending = draw.pick(['close', 'kill', 'kill'] as const)
  // A pod on disk keeps its volume. A platform that gives up a majority of the volumes needs an operator.
  if (type === 'rollout')
    return { type, ending, surge: hasDisks ? 0 : draw.pick([0, 1, 1, 2, 7]), gapMs: draw.pick([0, 500, 3_000, 15_000]) }
  if (type === 'kills')
    return { type, share: draw.float(0.3, 0.9), apartMs: draw.pick([0, 0, 1_000, 4_000]), replacedAfterMs: draw.pick([300, 3_000, 45_000]) }
  if (type === 'scale') return { type, to: draw.int(1, 6), ending: hasDisks ? 'close' : ending }
  if (type === 'firewall') return { type }
  const during = draw.pick(['nothing', 'nothing', 'a pod is replaced', 'pods are added'] as const)
  return { type, ms: draw.pick([8_000, 70_000, 70_000, 70_000, 330_000]), during }
}

function drawPlan(draw: Draw, pods: number | undefined): DefaultsPlan {
  const hasDisks = draw.chance(0.25)
  const service = {
    pods: pods ?? draw.pick([1, 2, 2, 3, 3, 3, 3, 4, 5, 6]),
    hasDisks,
    inDatabase: draw.chance(0.5),
    maxLatencyMs: draw.pick([2, 5, 20]),
  }
  const episodes = Array.from({ length: draw.int(1, 3) }, () => {
    const episode = drawEpisode(draw, hasDisks)
    // Pods that vanish must all be replaced, so the extra pods of the last episode must be forgotten first.
    const isEarly = (episode.type === 'partition' || episode.type === 'firewall') && draw.chance(0.4)
    return { ...episode, idleMs: isEarly ? draw.pick([0, 3_000, 20_000]) : SETTLED_MS }
  })
  return { service, episodes }
}

function drawRelease(draw: Draw, hasBootstrapNode: boolean): DefaultsEpisode {
  const ending = draw.pick(['close', 'kill', 'kill'] as const)
  const rollout = { type: 'rollout', ending, surge: draw.pick([1, 1, 2, 7]), gapMs: draw.pick([0, 1_000, 15_000]) } as const
  if (hasBootstrapNode && draw.chance(0.7)) {
    const restart = { ending: draw.pick(['close', 'kill', 'vanish'] as const), downMs: draw.pick([0, 2_000, 8_000]) }
    return { ...rollout, bootstrap: { ...restart, isAwaited: draw.chance(0.5) } }
  }
  if (draw.chance(0.1)) return { ...rollout, surge: 7, gapMs: BAKE_MS }
  if (draw.chance(0.4))
    return { type: 'crashing release', surge: draw.pick([1, 2, 7]), livesMs: draw.pick([5_000, 15_000, 40_000]), starts: draw.int(1, 3) }
  return !hasBootstrapNode && draw.chance(0.3) ? { type: 'split rollout', gapMs: draw.pick([3_000, 30_000]) } : rollout
}

/** Draws releases of a service in memory, which may follow each other at once. */
function drawReleases(draw: Draw, pods: number | undefined): DefaultsPlan {
  const service = {
    pods: pods ?? draw.pick([1, 1, 2, 2, 3, 3]),
    hasDisks: false,
    inDatabase: draw.chance(0.5),
    maxLatencyMs: draw.pick([2, 5, 20]),
    bootstrapNode: draw.chance(0.5) ? draw.pick(['key', 'address', 'name'] as const) : undefined,
  }
  const episodes = Array.from({ length: draw.int(2, 3) }, () => ({
    ...drawRelease(draw, service.bootstrapNode !== undefined),
    idleMs: draw.pick([0, 3_000, 20_000, SETTLED_MS]),
  }))
  return { service, episodes }
}

/** The simulation of one seed: the simulated network and the log. */
export class DefaultsRun extends RuledRun<keyof typeof RULES, (typeof DEFAULTS_COUNTS)[number]> {
  readonly plan: DefaultsPlan
  readonly world: SimWorld
  readonly draw: Draw

  constructor(seed: string, options: RunOptions) {
    super({ rules: RULES, counts: DEFAULTS_COUNTS }, STORY_LINES, options)
    this.draw = createDraw(`defaults ${seed}`)
    this.plan = (Number(seed) % 2 === 1 ? drawReleases : drawPlan)(this.draw.under('plan'), options.nodes)
    this.world = simWorld({ seed: `defaults ${seed}`, latency: { min: 1, max: this.plan.service.maxLatencyMs }, traceLines: 0 })
  }
}
