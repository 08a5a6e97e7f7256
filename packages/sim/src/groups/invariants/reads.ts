import { type RegisterChange, EMPTY, type Register, type RegisterReply } from '../actors/register.ts'
import type { RegisterInvariant } from '../world/groups-sim.ts'
import type { MemberRun } from '../world/members-sim.ts'
import type { Applied } from '../world/oracle.ts'

export const reads: RegisterInvariant = {
  name: 'reads-tell-a-state-that-was',
  rule: 'a query returns a state that really existed, with its index; the same handle never sees an earlier state afterwards (docs/consistency.md, promise 3)',
  watch: (sim, fail) => {
    const newest = new WeakMap<MemberRun, { readonly member: string; readonly index: number }>()
    return {
      // Check that the member's state is not ahead of the log position that the member reports. Otherwise a weak query
      // (a read of the local state) would return the state with a wrong position.
      //
      // The check runs on every event, not only when the simulation makes a query. Few queries run right after a
      // restart, so checking only queries would miss a mismatch at that moment.
      onEvent: (run) => {
        const { index } = run.group.position.value
        if (!run.isOpen || run.mayFail || index >= run.applied.index) return
        const problem = `${run.name} reports log position ${index}, but its state is that of index ${run.applied.index}`
        if (!run.isOnDisk) return fail(problem)
        // A machine on disk opens before the log is read, so its member must refuse or delay queries meanwhile.
        run.group.query(0, { consistency: 'weak' }).then(
          (answer) => answer.index === index && fail(problem),
          () => {},
        )
      },
      onRead: ({ run, index, seen, member, lineage }) => {
        // Skip reads made while the member is in no lineage. The member is then between two identities (incarnations),
        // and still shows the state of the previous one.
        if (lineage === undefined) return
        const before = newest.get(run)
        if (before !== undefined && before.member === member && index < before.index)
          fail(`a query at ${run.name} was answered at index ${index}, but an earlier query had already seen index ${before.index}`)
        newest.set(run, { member, index })
        if (seen.last.index > index)
          fail(`a query at ${run.name} was answered at index ${index}, but from the state of the later index ${seen.last.index}`)
      },
      end: () => {
        for (const { run, key, seen, index, lineage } of sim.readings) {
          if (lineage === undefined) continue
          const { value, count } = registerAt(run.oracle.changesOf(lineage, index), key)
          if (value !== seen.value || count !== seen.count)
            fail(
              `key ${key} had value ${value} and count ${count} at index ${index} of lineage ${lineage.slice(0, 8)}, but a query at ${run.name} returned value ${seen.value} and count ${seen.count}`,
            )
        }
      },
    }
  },
}

/** Returns the value and count that `key` has after the changes in `line` are applied. */
function registerAt(line: Iterable<Applied>, key: number): Register {
  let register: Register = EMPTY
  for (const { change, reply } of line) if ((change as RegisterChange).key === key) register = reply as RegisterReply
  return { value: register.value, count: register.count }
}
