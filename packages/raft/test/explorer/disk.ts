import type { HardState, PersistEffect, RestoredState } from '../../src/logic/effects.ts'
import { type CommandsData, entriesOf, type Entry } from '../../src/logic/entry.ts'
import type { SnapshotMeta } from '../../src/logic/snapshot/snapshot-meta.ts'
import type { LineageId } from '../../src/logic/types.ts'

/** The commands that a state machine has applied. `keys` identifies them by session and number. */
export interface MachineState {
  readonly texts: readonly string[]
  readonly keys: readonly string[]
}

export const NOTHING: MachineState = { texts: [], keys: [] }

export interface StoredSnapshot {
  readonly meta: SnapshotMeta
  readonly state: MachineState
}

/** Contents of a store. Never changed in place. */
export interface Disk {
  readonly hardState: HardState
  readonly incarnation: string
  readonly snapshot: StoredSnapshot | undefined
  /**
   * The first index in the store. It includes entries that the core has pruned, since they may have to be resubmitted.
   */
  readonly first: number
  readonly entries: readonly Entry[]
  /** Ended lineages that the store keeps until all their commands have been resubmitted. */
  readonly ended: readonly EndedHistory[]
}

export interface EndedHistory {
  readonly id: LineageId
  readonly entries: readonly Entry[]
  readonly last: number
}

const BLANK: HardState = { lineage: undefined, term: 0, vote: undefined, commit: 0 }
const utf8Text = new TextDecoder()

export function emptyDisk(incarnation: string): Disk {
  return { hardState: BLANK, incarnation, snapshot: undefined, first: 1, entries: [], ended: [] }
}

/** Returns the state from which a core restarts. */
export function restoredFrom({ hardState, snapshot, first, entries }: Disk): RestoredState {
  const index = snapshot?.meta.index ?? 0
  return { hardState, snapshot: snapshot?.meta, entries: entries.slice(Math.max(0, index + 1 - first)) }
}

export function written(disk: Disk, { truncateFrom, entries, hardState }: PersistEffect): Disk {
  const kept = truncateFrom === undefined ? [...disk.entries] : disk.entries.slice(0, Math.max(0, truncateFrom - disk.first))
  for (const entry of entries.flatMap(entriesOf)) if (entry.index >= disk.first) kept[entry.index - disk.first] = entry
  return { ...disk, entries: kept, hardState: hardState ?? disk.hardState }
}

/** Returns the store after installing a snapshot. Later entries are kept if they follow on from it. */
export function installed(disk: Disk, snapshot: StoredSnapshot): Disk {
  const { index, term } = snapshot.meta
  const keepsTail = disk.entries[index - disk.first]?.term === term
  return { ...disk, snapshot, first: index + 1, entries: keepsTail ? disk.entries.slice(index + 1 - disk.first) : [] }
}

export function keyOf({ session, number }: Pick<CommandsData, 'session' | 'number'>): string {
  return `${session}/${number}`
}

export function textsOf(entries: readonly Pick<Entry, 'data'>[]): string[] {
  return entries.flatMap(({ data }) => (data.kind === 'commands' ? data.payloads.map((payload) => utf8Text.decode(payload)) : []))
}
