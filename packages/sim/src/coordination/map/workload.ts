import { defineMap, type MapWriter } from '@mosaik/node'
import type { Opener } from '../../form.ts'
import type { KindWorkload } from '../harness/cluster.ts'
import type { CoordinationWorld } from '../harness/run-seed.ts'
import { BatchFeature } from './batches.ts'
import { CounterFeature } from './counters.ts'
import { ExpiryFeature } from './expiry.ts'
import { PresenceFeature } from './presence.ts'
import { MAP_COUNTS, MAP_RULES, type MapFeature, type MapMember, type MapRun } from './rules.ts'
import { TransactionFeature } from './transactions.ts'
import { MapWatches } from './watches.ts'

/** Uses all features of one Map at once. The checks see the Map through the watches. */
class MapWorkload implements KindWorkload<MapWriter<string, number>> {
  readonly #features: readonly MapFeature[]
  readonly #watches: MapWatches

  constructor(run: MapRun) {
    const expiry = new ExpiryFeature(run)
    this.#features = [new TransactionFeature(run), new CounterFeature(run), expiry, new PresenceFeature(run), new BatchFeature(run)]
    this.#watches = new MapWatches(run, (step) => this.#features.forEach((feature) => feature.onStep(step)), expiry)
  }

  open(open: Opener, copy: boolean): MapWriter<string, number> {
    return open(defineMap<string, number>('map'), { copy })
  }

  start(member: MapMember): void {
    if (member.hasCopy) this.#watches.start(member)
    for (const feature of this.#features) feature.start(member)
  }

  check(members: readonly MapMember[]): void {
    this.#watches.check(members)
    for (const feature of this.#features) feature.check?.(members)
  }

  stateOf(handle: MapWriter<string, number>): unknown {
    return [...handle]
  }

  conclude({ handle }: MapMember): void {
    for (const feature of this.#features) feature.conclude?.(handle.snapshot())
  }
}

export const MAP_WORLD: CoordinationWorld<keyof typeof MAP_RULES, (typeof MAP_COUNTS)[number]> = {
  name: 'map',
  rules: MAP_RULES,
  counts: MAP_COUNTS,
  createWorkload: (run) => new MapWorkload(run),
}
