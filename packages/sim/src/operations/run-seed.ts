import { isOfStarts } from '../form.ts'
import type { SeedOutcome, RunOptions } from '../outcome.ts'
import { OperationsCluster } from './cluster.ts'
import { runDefaultsSeed } from './defaults/platform.ts'
import { Load } from './load.ts'
import { Operator } from './operator.ts'
import { describePlan, drawOperationsPlan } from './plan.ts'
import { OperationsRun } from './run.ts'
import { planOf, scenarioOf } from './scenarios.ts'
import type { Scenario } from './scenarios.ts'

const OBSERVE_MS = 100

/**
 * Runs the simulation of deployments, partitions and merges for one seed. `nodes` is the number of writers at the
 * start.
 */
export async function runOperationsSeed(seed: string, options: RunOptions = {}): Promise<SeedOutcome> {
  if (isOfStarts(seed)) return runDefaultsSeed(seed, options)
  const drawn = drawOperationsPlan(seed, options.nodes)
  const scenario = options.nodes === undefined ? scenarioOf(seed) : undefined
  const run = new OperationsRun(scenario === undefined ? drawn : planOf(scenario, drawn), options)
  const cluster = new OperationsCluster(run)
  const plan = [run.plan.system, ...(scenario === undefined ? run.plan.operations : [{ scenario: scenario.play.name }])].map(describePlan)
  const outcome = await run.play('operations', seed, plan, () => play(run, cluster, scenario))
  // Close the networks, or the whole simulation would stay in memory. The networks use combined abort signals
  // (`AbortSignal.any`), which refer to the simulation. Node.js keeps such a signal alive until it aborts, and closing
  // a network aborts its signals.
  //
  // Do not await the closes. They never finish, because virtual time has stopped.
  for (const { network } of cluster.processes) network.close().catch(() => {})
  return { ...outcome, counts: { ...outcome.counts, ...run.gathering.counts, ...run.orders?.counts } }
}

/** Returns how long the replicas took to converge after the last operation. */
async function play(run: OperationsRun, cluster: OperationsCluster, scenario: Scenario | undefined): Promise<number> {
  const load = new Load(run, cluster)
  const operator = new Operator(run, cluster, load)
  run.every(OBSERVE_MS, () => cluster.observe())
  await operator.launch()
  await load.preload()
  void load.writeSteadily()
  for (const operation of run.plan.operations) await operator.perform(operation)
  await scenario?.play({ run, cluster, load, operator })
  const endedAt = run.now
  await operator.conclude()
  const convergedInMs = run.now - endedAt
  await run.rest(cluster.running.flatMap(({ replicas }) => replicas.map(({ handle }) => handle.group)))
  return convergedInMs
}
