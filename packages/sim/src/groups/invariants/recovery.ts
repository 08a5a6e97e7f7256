import type { LineageId } from '@mosaik/raft'
import type { MemberInvariant, MemberRun, MembersSim } from '../world/members-sim.ts'
import { configurationOf } from '../world/oracle.ts'

/** A bond with a process that was killed is dead by then. */
const NOTICED_MS = 1_500

export const recovery: MemberInvariant = {
  name: 'data-on-disks-is-waited-for',
  rule: 'survivors do not go on without a majority while a silent voter that is durable may come back (docs/consistency.md, when the majority is lost)',
  watch: (sim, fail) => ({
    onAppend: (run, entry) => {
      if (entry.data.kind !== 'founding' || entry.data.parent === undefined || entry.data.founder.peerId !== run.proc.peerId) return
      const { parent, lineage } = entry.data
      // Once others have gone on without the missing, nobody who comes back is kept from them.
      if ([...run.oracle.lineages.values()].some((one) => one.parent === parent && one.id !== lineage)) return
      const { entries } = run.asked.log
      const before = entries.findLast((one) => one.index < entry.index && configurationOf(one) !== undefined)
      const voters = (before === undefined ? undefined : configurationOf(before))?.voters ?? []
      const down = voters.flatMap(({ peerId, incarnation, durable }) =>
        durable ? (waiting(sim, run, `${peerId}/${incarnation}`) ?? []) : [],
      )
      const here = voters.filter(({ peerId, incarnation }) => isOpen(sim, run, `${peerId}/${incarnation}`, parent))
      // Without a majority those that return could not go on either.
      if (down.length > 0 && (down.length + here.length) * 2 > voters.length)
        fail(`${run.name} founds a child history, though ${down.map(({ name }) => name).join(', ')}, a durable voter, is only down`)
    },
  }),
}

/** A voter that was named while it founded a history of its own has never been in this one, and does not return to it. */
function isOpen(sim: MembersSim, { plan }: MemberRun, member: string, lineage: LineageId): boolean {
  return sim.machines.some(({ proc, before }) => {
    const last = before.get(plan.index)
    return proc?.isOpen === true && last?.memberId === member && last.lineage === lineage
  })
}

/** The voter's last process, if it was killed a while ago and its disk is still there. */
function waiting(sim: MembersSim, { plan }: MemberRun, member: string): MemberRun | undefined {
  for (const { proc, before } of sim.machines) {
    const last = before.get(plan.index)
    if (last === undefined || last.proc !== proc || proc.state !== 'crashed' || last.memberId !== member) continue
    if (sim.now - proc.endedAt >= NOTICED_MS) return last
  }
  return undefined
}
