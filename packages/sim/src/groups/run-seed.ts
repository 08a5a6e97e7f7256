import { usesGroupClients } from '../form.ts'
import type { SeedOutcome, RunOptions } from '../outcome.ts'
import { callRegisters, registerBurstCalls, change } from './actors/client.ts'
import { GROUP_INVARIANTS } from './invariants/index.ts'
import { clientsServed, oneLineage, viewsClosed } from './invariants/liveness.ts'
import { drawGroupsPlan } from './plan/plan.ts'
import { playSeed } from './play.ts'
import { BadDays } from './world/bad-days/bad-days.ts'
import { forceRecovery } from './world/disk-faults.ts'
import { disturbElections } from './world/elections.ts'
import { GroupsSim, type RegisterInvariant } from './world/groups-sim.ts'
import { GroupOperator } from './world/operator.ts'
import { Resizes } from './world/resizes.ts'
import { Restores } from './world/restores.ts'
import { makeStaleLeader } from './world/stale-leader.ts'

export interface GroupsRunOptions extends RunOptions {
  /** The invariants to check. Default: all. */
  readonly invariants?: readonly RegisterInvariant[]
}

/** Runs the simulation of groups that replicate an array of registers, for one seed. */
export async function runGroupsSeed(seed: string, options: GroupsRunOptions = {}): Promise<SeedOutcome> {
  const sim = new GroupsSim(drawGroupsPlan(seed, options), options.onLine)
  sim.watchWith(options.invariants ?? GROUP_INVARIANTS)
  const draw = sim.draw.under('fresh')
  const days = sim.plan.onDisk?.badDays
  const badDays = days && new BadDays(sim, days)
  sim.badDays = badDays
  const steps = stepsOf(sim)
  const disturb = (): Promise<void> =>
    steps?.play() ?? (sim.plan.onDisk?.forcesRecovery === true ? forceRecovery(sim) : disturbElections(sim))
  const finish = async (): Promise<void> => {
    await steps?.finish()
    await badDays?.migrations?.finish()
  }
  return playSeed(sim, {
    world: 'groups',
    ask: (client, run, of) => (steps?.isQuiet === true ? Promise.resolve() : callRegisters(sim, client, run, of)),
    burstCalls: registerBurstCalls(sim),
    writeFresh: (client, run, timeout) => {
      const id = sim.moment()
      const changes = [{ id, key: draw.int(0, run.plan.keys - 1), what: 'write' as const, value: id }]
      return change(sim, { client, run, kind: 'execute', changes, limits: { timeout, signal: undefined } })
    },
    makeStale: (old, of, cut) => makeStaleLeader(sim, old, of, cut),
    disturb: async () => {
      await Promise.all([disturb(), badDays?.play()])
    },
    ...((badDays ?? steps) && { aftermath: { begin: finish, goal: badDays ?? (steps instanceof Restores ? steps : oneLineage) } }),
    ...(sim.plan.onDisk && { operator: new GroupOperator(sim), viewGoal: viewsClosed }),
    goals: [],
    ...(usesGroupClients(seed) && { clientGoal: clientsServed }),
    counts: () => ({
      readings: sim.readings.length,
      'answers to clients': sim.calls.filter(({ run, state }) => run.isClient && state === 'done').length,
    }),
  })
}

/** Returns the person who starts and stops machines during the faults, if the plan has one. */
function stepsOf(sim: GroupsSim): Resizes | Restores | undefined {
  if (sim.plan.onDisk?.restores === true) return new Restores(sim)
  return sim.plan.onDisk?.resizes === true ? new Resizes(sim) : undefined
}
