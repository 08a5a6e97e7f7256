import { describePlan } from '../../operations/plan.ts'
import type { RunOptions, SeedOutcome } from '../../outcome.ts'
import { Fleet } from './fleet.ts'
import { FleetOperator } from './operator.ts'
import { drawFleetPlan, MIB } from './plan.ts'
import { FleetRun } from './run.ts'

/** Runs the simulation of a fleet for one seed. `nodes` is the option `replicas`. */
export async function runFleetSeed(seed: string, options: RunOptions = {}): Promise<SeedOutcome> {
  const plan = drawFleetPlan(seed, options.nodes)
  const run = new FleetRun(plan, options)
  const fleet = new Fleet(run)
  const slots = plan.slots.map(({ hasDisk, zone, memoryLimit }) => `${hasDisk ? 'disk' : 'pod'} ${zone ?? '-'} ${memoryLimit / MIB} MiB`)
  const description = [describePlan(plan.service), slots.join(', '), ...plan.episodes.map(describePlan)]
  const outcome = await run.play('releases', seed, description, () => new FleetOperator(run, fleet).play())
  // Open networks would keep the simulation in memory. The closes never finish, because virtual time has stopped.
  for (const network of fleet.networks) network.close().catch(() => {})
  return outcome
}
