/** Takes the outboxes of restored queues through a restore. docs/protocol/outbox.md describes what they do with their cursors. */
import {
  fetchOutboxCursor,
  formatOf,
  type OutboxCursor,
  OutboxCursors,
  outboxKeyOf,
  pauseOutbox,
  prepareOutboxRewind,
  unpackItems,
} from '@mosaik/collections/internal'
import { type Database, MosaikError } from '@mosaik/node'
import type { SavedCollection } from './file.ts'

export interface OutboxOptions {
  /** All collections of the file, also those that are not selected. Default: the selected ones. */
  readonly inFile?: readonly SavedCollection[]
  /** Whether the restore also replaces a SQLite database with that of the file. */
  readonly withSql?: boolean
}

/** The cursors are not restored like other Maps. Each is rewound when its queue has been restored. */
export function isOutboxCursors({ name, database }: SavedCollection): boolean {
  return database !== undefined && name === OutboxCursors.name
}

/** Disposing of this ends the pauses, which makes an outbox that has not been rewound add the jobs of all its open rows again. */
export class OutboxRestores implements AsyncDisposable {
  readonly #cursorMaps: readonly SavedCollection[]
  readonly #withSql: boolean
  readonly #pauses = new AsyncDisposableStack()
  readonly #rewinds: (() => Promise<void>)[] = []

  constructor({ inFile = [], withSql = false }: OutboxOptions) {
    this.#cursorMaps = inFile.filter(isOutboxCursors)
    this.#withSql = withSql
  }

  /** Pauses the outbox of a queue, if it has one. It would otherwise take the jobs of the emptied queue for removed ones. */
  async pause(queue: SavedCollection, database: Database): Promise<void> {
    const name = queue.name as string
    const { version } = queue.definition.options
    const key = outboxKeyOf(name, version)
    const saved = this.#savedCursor(queue, key)
    const rewind = await prepareOutboxRewind(database, name, version)
    if (saved !== undefined || (await fetchOutboxCursor(database, key)) !== undefined) this.#pauses.use(await pauseOutbox(database, key))
    this.#rewinds.push(() => rewind({ seq: saved?.seq ?? 0, since: saved?.since ?? 0, withSql: this.#withSql }))
  }

  async rewind(): Promise<void> {
    for (const rewind of this.#rewinds)
      await rewind().catch((cause: Error) => {
        const message = `an outbox has not learned of the restore: ${cause.message}. Repeat the restore with --replace`
        throw new MosaikError('ERR_INTERRUPTED', message, { cause })
      })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#pauses.disposeAsync()
  }

  #savedCursor(queue: SavedCollection, key: string): OutboxCursor | undefined {
    const cursors = this.#cursorMaps.find(({ group }) => group === queue.group)
    if (cursors === undefined) return undefined
    const entries = unpackItems(cursors.items).map(formatOf('map').entryOf)
    return entries.find((entry) => entry['key'] === key)?.['value'] as OutboxCursor | undefined
  }
}
