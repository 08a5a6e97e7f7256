import type { Fault } from './mutation.ts'

/** Faults in deployments and merges that the `operations` world must catch. */
export const OPERATIONS_FAULTS: readonly Fault[] = [
  {
    name: 'merge-keeps-removed-entries',
    file: 'collections/src/machines/merge-keyed.ts',
    find: 'if (this.#merge.keepsLone(stamp)) return',
    replacement: 'if (stamp !== undefined) return',
    invariant: 'nothing-returns',
    seed: 12,
  },
  {
    name: 'displaced-value-not-reported',
    file: 'collections/src/machines/merge-keyed.ts',
    find: 'if (isAdopted && isConflict) this.#displace(',
    replacement: 'if (false) this.#displace(',
    invariant: 'nothing-lost',
    seed: 12,
  },
  {
    name: 'state-not-contributed',
    file: 'raft/src/driver/lineage/state-merger.ts',
    find: '*isChangedBy(records: Records): Steps<boolean> {',
    replacement: '*isChangedBy(records: Records): Steps<boolean> {\n    if (records) return false',
    invariant: 'nothing-lost',
    seed: 1,
  },
  {
    name: 'leader-leaves-without-handover',
    file: 'raft/src/logic/departure.ts',
    find: 'function mustStay(s: State): boolean {',
    replacement: 'function mustStay(s: State): boolean {\n  if (s.leading !== undefined) return false',
    invariant: 'no-needless-lineage',
    seed: 4,
  },
]
