import { check } from '@mosaik/core/internal'
import { SimulatedGroup } from './sim-group/cluster.ts'
import type { SimGroup, SimGroupOptions, AnySimMachine } from './sim-group/types.ts'

const MAX_COUNT = 1_000

/**
 * Starts a group on a simulated network, on which a minute of virtual time takes seconds. Each member runs on its own
 * simulated host. Resolves when the group has settled. Rejects with `ERR_INVALID_OPTION`, or with `ERR_TIMEOUT` if
 * the group does not settle.
 *
 * ```ts
 * await using cluster = await simGroup({ machine: () => new Counter(), members: 5, seed: 7 })
 * const leader = await cluster.leader()
 * cluster.crash(leader)
 * const [first] = cluster.running
 * await cluster.run(first.group.execute(1)) // time passes only while the cluster is asked to wait
 * await cluster.restart(leader)
 * await cluster.converged() // all follow one leader, and all states are the same
 * ```
 */
export async function simGroup<M extends AnySimMachine>(options: SimGroupOptions<M>): Promise<SimGroup<M>> {
  const members = check.integer('members', options.members, { min: 0, max: MAX_COUNT, default: 3 })
  const observers = check.integer('observers', options.observers, { min: 0, max: MAX_COUNT, default: 0 })
  const cluster = new SimulatedGroup(options)
  try {
    for (let i = 0; i < members; i++) await cluster.add()
    for (let i = 0; i < observers; i++) await cluster.add({ preference: 'observer' })
    if (members > 0) await cluster.settled()
  } catch (error) {
    await cluster.world.close()
    throw error
  }
  return cluster
}
