import type { MemberInvariant, MemberRun, MembersSim } from '../world/members-sim.ts'

/** What a member keeps beyond its retention, to propose it again should its history end. */
const KEPT_BYTES = 64 * 1024 * 1024
/** Until a snapshot has been agreed on and saved, the log grows on. */
const SLACK_ENTRIES = 400

export const bounded: MemberInvariant = {
  name: 'memory-is-bounded',
  rule: 'the log keeps what `retention` says behind a snapshot, which is taken when there is twice as much (JoinOptions.retention)',
  watch: (sim, fail) => ({
    end: () => {
      const run = overlongLog(sim)
      if (run !== undefined) fail(`the log of ${run.name} has ${lengthOf(run)} entries; its retention is ${run.plan.retention}`)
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
