import type { LineageId } from '@mosaik/raft'
import type { MemberInvariant, MemberRun, MembersSim } from '../world/members-sim.ts'
import { configurationOf } from '../world/oracle.ts'

/** Time within which members notice that their connection (bond) to a killed process is dead, in ms. */
const NOTICED_MS = 1_500

export const recovery: MemberInvariant = {
  name: 'data-on-disks-is-waited-for',
  rule: 'survivors do not recover without a majority while an absent durable voter may return (docs/reference/partitions.md, when the majority is lost)',
  watch: (sim, fail) => ({
    onAppend: (run, entry) => {
      if (entry.data.kind !== 'founding' || entry.data.parent === undefined || entry.data.founder.peerId !== run.proc.peerId) return
      if (run.oracle.isForced) return
      const { parent, lineage } = entry.data
      // This entry starts a child lineage, which continues a lineage (the parent) that has lost its majority. A member
      // must not do that while stopped voters with a log on disk could still return and restore the majority. The code
      // below checks this rule.
      //
      // The rule does not apply if the parent already has another child, so skip the check in that case.
      if ([...run.oracle.lineages.values()].some((one) => one.parent === parent && one.id !== lineage)) return
      const { entries } = run.asked.log
      const before = entries.findLast((one) => one.index < entry.index && configurationOf(one) !== undefined)
      const voters = (before === undefined ? undefined : configurationOf(before))?.voters ?? []
      const down = voters.flatMap(({ peerId, incarnation, durable }) =>
        durable ? (waiting(sim, run, `${peerId}/${incarnation}`) ?? []) : [],
      )
      const here = voters.filter(({ peerId, incarnation }) => isOpen(sim, run, `${peerId}/${incarnation}`, parent))
      // The member has started a new lineage instead of waiting for the stopped voters (`down`) to return. That is a
      // violation only if waiting could have helped: those voters and the running ones (`here`) must together form a
      // majority.
      if (down.length > 0 && (down.length + here.length) * 2 > voters.length)
        fail(
          `${run.name} starts a child lineage, although these durable voters are only stopped and may return: ${down.map(({ name }) => name).join(', ')}`,
        )
    },
  }),
}

/**
 * Whether the voter `member` is running and belongs to `lineage`. Both must be checked, because a running voter can be
 * in another lineage. That happens if its node started a lineage of its own while `lineage` was adding it as a voter.
 * Such a node never joins `lineage`.
 */
function isOpen(sim: MembersSim, { plan }: MemberRun, member: string, lineage: LineageId): boolean {
  return sim.machines.some(({ proc, before }) => {
    const last = before.get(plan.index)
    return proc?.isOpen === true && last?.memberId === member && last.lineage === lineage
  })
}

/**
 * Returns the record of the voter `member` if the group should wait for it to return, and otherwise undefined. The
 * group should wait if the voter's process was killed but its disk still exists. The kill must be at least `NOTICED_MS`
 * ago, so that the other members have noticed it.
 */
function waiting(sim: MembersSim, { plan }: MemberRun, member: string): MemberRun | undefined {
  for (const { proc, before } of sim.machines) {
    const last = before.get(plan.index)
    if (last === undefined || last.proc !== proc || proc.state !== 'crashed' || last.memberId !== member) continue
    if (sim.now - proc.endedAt >= NOTICED_MS) return last
  }
  return undefined
}
