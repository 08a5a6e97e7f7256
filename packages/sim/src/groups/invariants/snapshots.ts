import type { LineageId } from '@mosaik/raft'
import type { RegistersState } from '../actors/register.ts'
import type { MemberRun } from '../world/members-sim.ts'
import type { RegisterInvariant } from '../world/groups-sim.ts'
import type { Applied, GroupOracle } from '../world/oracle.ts'

export const snapshots: RegisterInvariant = {
  name: 'snapshots-are-the-state',
  rule: 'a snapshot is the state right after its index, the same on every member (docs/protocol/groups.md, snapshots)',
  watch: (_sim, fail) => {
    const roots = new Map<string, string>()
    /** The latest states that each member's machine has captured. Any snapshot that it saves must be one of them. */
    const taken = new WeakMap<MemberRun, RegistersState[]>()
    /** The state that each member has fetched and installed, but not saved yet. */
    const installed = new WeakMap<MemberRun, RegistersState>()
    return {
      onTaken: (run, state) => void taken.set(run, [...(taken.get(run) ?? []).slice(-63), state]),
      onSnapshot: (run, { lineage: named, index, root }) => {
        if (root === '' && run.isOnDisk) return // this only says where the log begins
        // Choose the lineage in which to look up the state that the snapshot should hold. Normally that is the lineage
        // that the snapshot names.
        //
        // Use the member's own lineage instead if the snapshot holds only entries that this lineage has inherited from
        // its parent. Such a snapshot names the parent. But the parent may never have committed those entries: they may
        // have been committed only later, in the member's lineage.
        const isOfParent = run.lineage !== undefined && run.oracle.ownerOf(run.lineage, index) === named.id
        const lineage = isOfParent ? { id: run.lineage } : named
        const key = `${run.plan.index} ${run.oracle.ownerOf(lineage.id, index)} ${index}`
        const known = roots.get(key)
        if (known !== undefined && known !== root)
          fail(`${run.name} has a snapshot at index ${index} whose root hash differs from that of other members`)
        roots.set(key, root)
        // A saved snapshot can hold either a state that this member captured itself (`taken`), or one that it fetched
        // from another member (`installed`). Check that at least one of these is the correct state for the snapshot's
        // index.
        const state = installed.get(run)
        const choices = [...(taken.get(run) ?? []), ...(state === undefined ? [] : [state])]
        const last = lastApplied(run.oracle, lineage.id, index)
        const problems = choices.map((one) => problemOf(last, one))
        if (state !== undefined && problems.at(-1) === undefined) installed.delete(run)
        if (problems.length > 0 && !problems.includes(undefined))
          fail(`${run.name} has a wrong snapshot at index ${index}: ${problems.at(-1)}`)
      },
      onInstall: (run, state) => {
        const { snapshot } = run.asked
        if (run.lineage === undefined) return // the member has no lineage because it is starting over with an empty log
        // If the installed state matches the snapshot in the member's store, there is nothing more to check. Otherwise
        // the member has fetched the state from another member, and will save it as a snapshot later. Remember the
        // state, so that `onSnapshot` can check it then.
        if (snapshot === undefined || problemOf(lastApplied(run.oracle, snapshot.lineage.id, snapshot.index), state) !== undefined)
          installed.set(run, state)
      },
    }
  },
}

function lastApplied(oracle: GroupOracle, lineage: LineageId, index: number): Applied | undefined {
  return [...oracle.changesOf(lineage, index)].at(-1)
}

/**
 * Describes how a snapshot's state differs from the state after the change `last`, or returns undefined if they match.
 */
function problemOf(last: Applied | undefined, state: RegistersState): string | undefined {
  if (last === undefined) return state.index === 0 ? undefined : 'the snapshot contains changes, but none had been applied by that index'
  if (last.entry.index === state.index && last.offset === state.offset && last.chain === state.chain) return undefined
  return `the snapshot holds the state after log position ${state.index}.${state.offset}, but should hold the state after ${last.entry.index}.${last.offset}`
}
