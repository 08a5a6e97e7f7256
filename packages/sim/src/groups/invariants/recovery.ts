import type { LineageId } from '@mosaik/raft'
import type { MemberInvariant, MemberRun, MembersSim } from '../world/members-sim.ts'
import { configurationOf } from '../world/oracle.ts'

/** Time within which members notice that their connection (bond) to a killed process is dead, in ms. */
const NOTICED_MS = 1_500

export const recovery: MemberInvariant = {
  name: 'data-on-disks-is-waited-for',
  rule: 'survivors do not recover without a majority while an absent durable voter may return (docs/consistency.md, when the majority is lost)',
  watch: (sim, fail) => ({
    onAppend: (run, entry) => {
      if (entry.data.kind !== 'founding' || entry.data.parent === undefined || entry.data.founder.peerId !== run.proc.peerId) return
      const { parent, lineage } = entry.data
      // A member may start a child lineage to continue a lineage that has lost its majority. It must normally first
      // wait for stopped voters that have their log on disk. Skip this check if the parent already has another child,
      // because the member need not wait then.
      if ([...run.oracle.lineages.values()].some((one) => one.parent === parent && one.id !== lineage)) return
      const { entries } = run.asked.log
      const before = entries.findLast((one) => one.index < entry.index && configurationOf(one) !== undefined)
      const voters = (before === undefined ? undefined : configurationOf(before))?.voters ?? []
      const down = voters.flatMap(({ peerId, incarnation, durable }) =>
        durable ? (waiting(sim, run, `${peerId}/${incarnation}`) ?? []) : [],
      )
      const here = voters.filter(({ peerId, incarnation }) => isOpen(sim, run, `${peerId}/${incarnation}`, parent))
      // Starting a child lineage is a violation only if the stopped voters (`down`) and the running ones (`here`) would
      // together form a majority.
      if (down.length > 0 && (down.length + here.length) * 2 > voters.length)
        fail(
          `${run.name} starts a child lineage, although these durable voters are only stopped and may return: ${down.map(({ name }) => name).join(', ')}`,
        )
    },
  }),
}

/**
 * Whether the voter `member` is running and belongs to `lineage`. Running is not enough: a node may have bootstrapped a
 * lineage of its own while it was being added as a voter. Such a node never joins `lineage`.
 */
function isOpen(sim: MembersSim, { plan }: MemberRun, member: string, lineage: LineageId): boolean {
  return sim.machines.some(({ proc, before }) => {
    const last = before.get(plan.index)
    return proc?.isOpen === true && last?.memberId === member && last.lineage === lineage
  })
}

/**
 * Looks for a stopped voter that may still return. Returns the record of its last process if that was killed at least
 * `NOTICED_MS` ago and its disk still exists.
 */
function waiting(sim: MembersSim, { plan }: MemberRun, member: string): MemberRun | undefined {
  for (const { proc, before } of sim.machines) {
    const last = before.get(plan.index)
    if (last === undefined || last.proc !== proc || proc.state !== 'crashed' || last.memberId !== member) continue
    if (sim.now - proc.endedAt >= NOTICED_MS) return last
  }
  return undefined
}
