import type { Goal } from '../../groups/invariants/liveness.ts'
import type { CollectionRun, CollectionsSim } from '../world/collections-sim.ts'
import { unreportedWrite } from './changes.ts'

/**
 * Checks that every reader of `changes()` eventually receives every write. This cannot be required at every moment,
 * because a change is delivered shortly after its write.
 */
export function allReported(sim: CollectionsSim): Goal {
  return {
    name: 'changes-are-told',
    rule: '`changes()` reports every write (Collection.changes)',
    missing: () => {
      const reader = sim.readers.find((one) => one.run.isOpen && unreportedWrite(one) !== undefined)
      return reader === undefined ? undefined : `a reader at ${reader.run.name} has not received ${unreportedWrite(reader)}`
    },
  }
}

/**
 * Every handle eventually comes online: it has a leader, and has applied all earlier writes. A client waits 30 s before it
 * leaves a lineage that has ended, so the clients of such a lineage count only `withAllClients`.
 */
export function allOnline(sim: CollectionsSim, withAllClients: boolean): Goal {
  const isDue = ({ isClient, lineage, plan }: CollectionRun): boolean =>
    withAllClients || !isClient || lineage === undefined || lineage === sim.runsOf(plan.index)[0]?.lineage
  return {
    name: 'online-again',
    rule: 'with a leader, a handle comes online as soon as it has all earlier writes (docs/reference/collections.md, reading)',
    missing: () => {
      const run = sim.open.flatMap((proc) => sim.runsIn(proc)).find((each) => !each.handle.isOnline && isDue(each))
      return run === undefined ? undefined : `${run.name} is still not online; its handle is at index ${run.handle.version.index}`
    },
  }
}
