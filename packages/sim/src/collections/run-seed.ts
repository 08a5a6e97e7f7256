import { playSeed } from '../groups/play.ts'
import type { SeedOutcome, RunOptions } from '../outcome.ts'
import { callCollection, collectionBurstCalls, drawWrite, write } from './actors/client.ts'
import { COLLECTION_INVARIANTS } from './invariants/index.ts'
import { allOnline, allReported } from './invariants/liveness.ts'
import { drawCollectionsPlan } from './plan/plan.ts'
import { CollectionsSim, type CollectionInvariant } from './world/collections-sim.ts'

export interface CollectionsRunOptions extends RunOptions {
  /** The invariants to check. Default: all. */
  readonly invariants?: readonly CollectionInvariant[]
}

/** Runs the simulation of nodes that hold collections, for one seed. */
export async function runCollectionsSeed(seed: string, options: CollectionsRunOptions = {}): Promise<SeedOutcome> {
  const sim = new CollectionsSim(drawCollectionsPlan(seed, options), options.onLine)
  sim.watchWith(options.invariants ?? COLLECTION_INVARIANTS)
  const draw = sim.draw.under('fresh')
  return playSeed(sim, {
    world: 'collections',
    ask: (client, run, of) => callCollection(sim, client, run, of),
    burstCalls: collectionBurstCalls(sim),
    writeFresh: async (client, run, timeout) => {
      sim.orders?.stop()
      sim.related?.stop()
      if (!run.mayWrite) return
      await write(sim, { client, run, write: drawWrite(sim, run, draw), limits: { timeout, signal: undefined } })
    },
    goals: [allOnline(sim, false), allReported(sim)],
    ...(sim.hasClients && { clientGoal: allOnline(sim, true) }),
    counts: () => ({
      ...sim.orders?.counts,
      ...sim.counts,
      'writes told': sim.told.writes,
      'resets told': sim.told.resets,
      merges: sim.oracles.reduce((sum, { merges }) => sum + merges.size, 0),
    }),
  })
}
