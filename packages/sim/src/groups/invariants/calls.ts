import type { MemberInvariant, MemberRun } from '../world/members-sim.ts'
import type { Applied } from '../world/oracle.ts'

/**
 * Checks how calls map to log entries:
 * - Each call has a log entry of its own.
 * - A call of `feed` returns the index of that entry.
 * - The commands of a batch have the same positions (offsets) in the entry as in the call.
 *
 * The index and reply that `execute` returns are checked by another invariant, `exactly-once`.
 */
export const ownIndex: MemberInvariant = {
  name: 'own-index',
  rule: 'each call has a log entry of its own, and `feed` returns the index of that entry (docs/reference/groups.md, calls)',
  watch: (sim, fail) => ({
    onApply: (_run, { change, entry, offset }, first) => {
      if (first === undefined && offset !== sim.callOf(change.id)?.offset)
        fail(`change ${change.id} shares the log entry at index ${entry.index} with change ${entry.applied[0]?.change.id} of another call`)
    },
    end: () => {
      for (const { run, change, kind, state, lineage, index, term } of sim.calls) {
        if (kind !== 'feed' || state !== 'done' || lineage === undefined) continue
        const entries = run.oracle.lineages.get(lineage)?.entries.get(index)
        const entry = entries?.find((one) => one.term === term)
        const id = entry?.data.kind === 'commands' ? entry.applied[0]?.change.id : entry?.data.kind
        if (id !== undefined && id !== change.id)
          fail(`feed() on ${run.name} returned index ${index} for change ${change.id}, but that log entry holds change ${id}`)
      }
    },
  }),
}

export const callOrder: MemberInvariant = {
  name: 'calls-keep-order',
  rule: 'calls on one handle take effect in the order in which they were made (docs/reference/groups.md, calls)',
  watch: (sim, fail) => {
    const newest = new WeakMap<MemberRun, Applied>()
    return {
      onApply: ({ lineage, oracle }, applied, first) => {
        const { change, entry } = applied
        const caller = sim.callOf(change.id)?.run
        // When two lineages merge, commands of the absorbed lineage may be proposed again in the surviving one. Such
        // commands may be applied out of order, so this check skips them. They are recognized by a `caller` field
        // that names another session.
        const isHandedOver = entry.data.kind === 'commands' && entry.data.session !== (entry.data.caller ?? entry.data).session
        if (first !== undefined || caller === undefined || lineage === undefined || isHandedOver) return
        const before = newest.get(caller)
        if (before !== undefined && before.change.id > change.id && oracle.isCommittedIn(lineage, before.entry))
          fail(
            `change ${change.id} of ${caller.name} was applied at index ${entry.index}, after the same caller's later change ${before.change.id} at index ${before.entry.index}`,
          )
        newest.set(caller, applied)
      },
    }
  },
}

export const currentReads: MemberInvariant = {
  name: 'strong-reads-are-current',
  rule: 'a strong query sees all that was acknowledged or strongly read in its lineage before it began (docs/consistency.md, promise 3)',
  watch: (sim, fail) => {
    /**
     * For each group and lineage, how the highest log index that any caller has seen grew over time. Each item records
     * one increase: `index` is the new highest index, and `at` is the logical time at which it was seen.
     */
    const known = new Map<string, { readonly at: number; readonly index: number }[]>()
    const stepsOf = ({ plan }: MemberRun, lineage: string): { readonly at: number; readonly index: number }[] => {
      const key = `${plan.index} ${lineage}`
      return known.getOrInsertComputed(key, () => [])
    }
    const learn = (run: MemberRun, lineage: string, index: number): void => {
      const steps = stepsOf(run, lineage)
      if (index > (steps.at(-1)?.index ?? 0)) steps.push({ at: sim.moment(), index })
    }
    return {
      onCalled: ({ run, kind, state, lineage, index }) => {
        if (state === 'done' && kind !== 'feed' && lineage !== undefined) learn(run, lineage, index)
      },
      onStrongRead: ({ run, lineage, index, calledAt }) => {
        if (lineage === undefined) return
        const due = stepsOf(run, lineage).findLast(({ at }) => at < calledAt)?.index ?? 0
        if (index < due)
          fail(`a strong query at ${run.name} saw only index ${index}, but a caller had already seen index ${due} before the query began`)
        learn(run, lineage, index)
      },
    }
  },
}
