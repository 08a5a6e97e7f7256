import { isOfStarts } from '../form.ts'
import { describePlan } from '../operations/plan.ts'
import type { RunOptions, SeedOutcome } from '../outcome.ts'
import { isOfChanges } from './changes/run.ts'
import { runChangesSeed } from './changes/operator.ts'
import { isOfDistances, runDistancesSeed } from './distances.ts'
import { isFleet } from './fleets/plan.ts'
import { runFleetSeed } from './fleets/run-seed.ts'
import { runIssuersSeed } from './issuers/operator.ts'
import { isOfIssuers } from './issuers/run.ts'
import { ReleaseOperator } from './operator.ts'
import { drawReleasesPlan } from './plan.ts'
import { PodPlatform } from './platform.ts'
import { runRestartsSeed } from './restarts.ts'
import { ReleasesRun } from './run.ts'

/** Runs the simulation of a service on a platform for one seed. `nodes` is the number of replicas. */
export async function runReleasesSeed(seed: string, options: RunOptions = {}): Promise<SeedOutcome> {
  if (isOfStarts(seed)) return runRestartsSeed(seed, options)
  if (isOfIssuers(seed)) return runIssuersSeed(seed, options)
  if (isOfDistances(seed)) return runDistancesSeed(seed, options)
  if (isFleet(seed)) return runFleetSeed(seed, options)
  if (isOfChanges(seed)) return runChangesSeed(seed, options)
  const plan = drawReleasesPlan(seed, options.nodes)
  const run = new ReleasesRun(plan, options)
  const platform = new PodPlatform(run)
  const description = [plan.service, plan.first, ...plan.episodes].map(describePlan)
  const outcome = await run.play('releases', seed, description, () => new ReleaseOperator(run, platform).play())
  // Open networks would keep the simulation in memory. The closes never finish, because virtual time has stopped.
  for (const network of platform.networks) network.close().catch(() => {})
  return outcome
}
