import { isInjected, type MemberInvariant, type MemberRun } from '../world/members-sim.ts'
import type { SeenEntry } from '../world/oracle.ts'

/**
 * Checks that a member fails only if its state machine is broken or its disk is corrupt. It must never diverge from the
 * other members, and never drop its log without an event.
 */
export const surprises: MemberInvariant = {
  name: 'nobody-fails',
  rule: 'a group fails, a member diverges or a log is dropped silently only if a store or a state machine is faulty (docs/consistency.md, promises 5 and 8)',
  watch: (sim, fail) => {
    const gaveWay = new WeakSet<MemberRun>()
    return {
      onEvent: (run, event) => {
        if (event.type === 'failed' && run.isOpen && !run.mayFail && !isInjected(event.error))
          fail(`${run.name} has failed: ${event.error.stack ?? event.error.message}`)
        if (event.type === 'diverged' && !run.mayHaveOwnRoot && !run.oracle.hasTwins)
          fail(`${run.name} reports that its state differs from the majority's at index ${event.index}`)
        if (event.type === 'superseded' || event.type === 'diverged') gaveWay.add(run)
      },
      onReset: (run, dropped) => {
        // With `replicas`, members that are too few to recover give up their lineage for another. `nothingLost` looks for their commands.
        const mayAbandon = run.isOnDisk && sim.runsOf(run.plan.index).some(({ lineage }) => (lineage ?? run.lineage) !== run.lineage)
        const isExpected = gaveWay.delete(run) || mayAbandon || (run.discardsCommands && dropped.some(({ data }) => data.kind === 'yield'))
        // A member that a rewritten lineage contradicts rejoins if that loses no command. `restoredVolumes` looks for the pruned ones.
        const hasAll = (other: MemberRun): boolean => other !== run && dropped.every((entry) => mayHaveCommands(other, entry))
        const mayRejoin = run.oracle.isRewritten && sim.runsOf(run.plan.index).some(hasAll)
        if (!isExpected && !mayRejoin && dropped.length > 0)
          fail(`${run.name} restarted as a new incarnation and dropped ${dropped.length} entries without an event`)
      },
    }
  },
}

function mayHaveCommands({ asked: { log } }: MemberRun, entry: SeenEntry): boolean {
  return entry.data.kind !== 'commands' || entry.index <= log.boundary.index || log.at(entry.index) === entry
}
