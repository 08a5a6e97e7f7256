import { decodeCanonical } from '@mosaik/core'
import { decodeStoredState, type StoredState } from '../driver/log/store.ts'
import type { EntryData } from '../logic/entry.ts'
import type { SnapshotMeta } from '../logic/snapshot/snapshot-meta.ts'
import type { LogEntry, SnapshotMark } from '../storage/types.ts'
import { decodeEntryData } from '../wire/entry-codec.ts'
import { snapshotShape } from '../wire/message-codec.ts'
import { incarnationShape, struct, type Shape } from '../wire/shape.ts'

export type { Configuration } from '../logic/configuration.ts'
export type { EntryData } from '../logic/entry.ts'
export type { Lineage } from '../logic/lineage/lineage.ts'
export type { SnapshotMeta } from '../logic/snapshot/snapshot-meta.ts'
export type { StoredState } from '../driver/log/store.ts'

interface StoredSnapshot {
  readonly incarnation: string
  readonly snapshot: SnapshotMeta
}

const snapshotMark: Shape<StoredSnapshot> = struct<StoredSnapshot>({ incarnation: incarnationShape, snapshot: snapshotShape })

/** Decodes an entry from a group's store. Throws `ERR_PROTOCOL`. */
export function readStoredEntry({ bytes }: Pick<LogEntry, 'bytes'>): EntryData {
  return decodeEntryData(bytes)
}

/** Decodes the hard state from a group's store. Throws `ERR_STORAGE`. */
export function readStoredState(bytes: Uint8Array): StoredState {
  return decodeStoredState(bytes)
}

/** Decodes the metadata of the snapshot in a group's store. Throws `ERR_PROTOCOL`. */
export function readStoredSnapshot({ meta }: Pick<SnapshotMark, 'meta'>): StoredSnapshot {
  return snapshotMark(decodeCanonical(meta), 'snapshot')
}
