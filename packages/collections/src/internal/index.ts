/**
 * What the command line needs to reach databases and to work on stored items. It is not a public API, and may change in
 * any release.
 *
 * ```ts
 * import { askCopy } from '@mosaik/collections/internal'
 * ```
 *
 * @module
 */
export { askCopy, askOpened, type CopiedCollection, type DatabaseCopy, splitDatabase } from '../database/asking.ts'
export { holdDatabase, storedCollection } from '../database/database.ts'
export { databaseIdOf, databaseKeyOf } from '../database/options.ts'
export {
  fetchOutboxCursor,
  type OutboxCursor,
  OutboxCursors,
  outboxKeyOf,
  outboxNameOf,
  pauseOutbox,
  prepareOutboxRewind,
  type SavedRows,
} from '../database/outbox-cursors.ts'
export type { Selection } from '../database/questions.ts'
export { defineKind, groupKeyOf, mayOpen, storeIdOf } from '../definition.ts'
export type { CollectionEntry, Downtime, SplitSnapshot } from '../kinds/format.ts'
export { lifetimesOf } from '../kinds/map/format.ts'
export { CHARGED_BYTES } from '../kinds/map/logic/bounds.ts'
export { type JobStaging, type OutboxBacklog, type StagedJob, STAGING } from '../kinds/work-queue/staging.ts'
export { decodeKey, encodeKey } from '../logic/keys/key-text.ts'
export { concatItems, isSectionItem, type PackedItems, type StoredItem, unpackItems } from '../machine/packed-items.ts'
export type { CollectionKind } from '../machine/types.ts'
export { commandNamer, type NamedCommand, replayMachine } from './replay.ts'
export { type EntryKind, formatOf, packEntries, splitSnapshot, type WholeKind } from './items.ts'
export type { DisplacedSummary, DisplacedText } from '@mosaik/core/internal'
export type { CollectionDescription } from '../types/collections.ts'
export type { CollectionDetails } from '../types/index.ts'
export { readKeyOfStore } from '../read-key.ts'
