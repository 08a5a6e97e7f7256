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
  'services-heal': 'a service that has run for a minute heals once its killed pods are replaced (docs/reference/partitions.md)',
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
  'excused: no survivor had the write',
  'excused: new members could continue',
] as const

export type DefaultsEpisode =
  | { readonly type: 'rollout'; readonly ending: Ending; readonly surge: number; readonly gapMs: number }
  | { readonly type: 'kills'; readonly share: number; readonly apartMs: number; readonly replacedAfterMs: number }
  | { readonly type: 'scale'; readonly to: number; readonly ending: Ending }
  | { readonly type: 'partition'; readonly ms: number; readonly during: 'nothing' | 'a pod is replaced' | 'pods are added' }
  | { readonly type: 'firewall' }

export interface DefaultsPlan {
  readonly service: { readonly pods: number; readonly hasDisks: boolean; readonly inDatabase: boolean; readonly maxLatencyMs: number }
  /** Each episode begins when the service has been ready for `idleMs`. */
  readonly episodes: readonly (DefaultsEpisode & { readonly idleMs: number })[]
}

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
    // Only healing needs the minute.
    const isEarly = (episode.type === 'partition' || episode.type === 'firewall') && draw.chance(0.4)
    return { ...episode, idleMs: isEarly ? draw.pick([0, 3_000, 20_000]) : 61_000 }
  })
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
    this.plan = drawPlan(this.draw.under('plan'), options.nodes)
    this.world = simWorld({ seed: `defaults ${seed}`, latency: { min: 1, max: this.plan.service.maxLatencyMs }, traceLines: 0 })
  }
}
