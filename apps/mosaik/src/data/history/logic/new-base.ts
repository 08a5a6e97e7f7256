/** Decides when a group needs a new base. */
import type { Confirmation } from '@mosaik/raft/internal'
import type { Base } from '../wire/base.ts'
import { timeIn } from '../wire/names.ts'

/** A new base follows this many bytes of entries, or as many as the last base has if that is more. That bounds a replay. */
const MIN_ENTRY_BYTES = 64 * 2 ** 20

interface Progress {
  /** Size of all entries since the base. */
  readonly total: number
  /** The last one of a member. */
  readonly confirmation: Confirmation | undefined
}

export function isOutdated(base: Base, { total, confirmation }: Progress, now: number, baseEvery: number): boolean {
  // A base from the future has a wrong time, which says nothing about its age.
  if (Math.abs(now - timeIn(base.name)) >= baseEvery || total > Math.max(MIN_ENTRY_BYTES, base.bytes)) return true
  // Later moments should need neither the old version of SQLite, nor a second run of a migration.
  return confirmation !== undefined && (confirmation.engine !== base.engine || confirmation.rulesVersion !== base.rulesVersion)
}
