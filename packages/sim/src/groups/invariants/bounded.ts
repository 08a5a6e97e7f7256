import type { MemberInvariant, MemberRun, MembersSim } from '../world/members-sim.ts'

/**
 * Size of the extra log that a member keeps beyond its configured retention, in bytes. The member needs these old
 * entries if its lineage is merged into another one. It then resubmits their commands to the surviving lineage.
 */
const KEPT_BYTES = 64 * 1024 * 1024
/**
 * Number of entries by which a log may exceed its limit without a violation. A log can be pruned only after a snapshot
 * has been agreed on and saved, and it keeps growing meanwhile.
 */
const SLACK_ENTRIES = 400

export const bounded: MemberInvariant = {
  name: 'memory-is-bounded',
  rule: 'the log keeps `retention` entries after a snapshot, which is taken when it has twice as many (JoinOptions.retention)',
  watch: (sim, fail) => ({
    end: () => {
      const run = overlongLog(sim)
      if (run !== undefined) fail(`the log of ${run.name} has ${lengthOf(run)} entries, too many for a retention of ${run.plan.retention}`)
    },
  }),
}

/** Returns a member whose log is longer than its retention allows. */
export function overlongLog(sim: MembersSim): MemberRun | undefined {
  const runs = sim.plan.groups.flatMap(({ index }) => sim.runsOf(index))
  return runs.find((run) => !(run.plan.resubmit && run.store.bytes <= KEPT_BYTES) && lengthOf(run) > 3 * run.plan.retention + SLACK_ENTRIES)
}

function lengthOf({ store }: MemberRun): number {
  return store.last.index - store.first + 1
}
