/** The cursors of a database's outboxes. `mosaik restore` needs them too, so they are not part of the adapter. */
import { defineMap } from '../define.ts'
import { partsOf } from '../definition.ts'
import type { MapReader, MapWriter } from '../kinds/map/types.ts'
import type { Database } from '../types/database.ts'
import type { Definition } from '../types/definition.ts'
import { HOLD_MS } from './database.ts'

/** The last row of the outbox's table that a queue has been given. During and after a restore of the queue, `seq` is 0. */
export interface OutboxCursor {
  readonly seq: number
  readonly token: string
  /** The row's column `since`. The cursors of 0.14 lack it. */
  readonly since?: number
  /** Set while a restore replaces the queue. */
  readonly isPaused?: true
  /** Set after a restore, if the outbox has been paused throughout. */
  readonly saved?: SavedRows
}

/** The rows that a queue had been given when it was saved. If the saved queue lacks the job of such a row, that job had been removed. */
export interface SavedRows {
  /** Highest `seq` of those rows. */
  readonly seq: number
  /** Highest `since` of those rows. A row with a later one has been added or reopened after a restore of SQL. */
  readonly since: number
  /** Whether SQL has been restored from the same backup. */
  readonly withSql: boolean
}

export const OutboxCursors: Definition<MapReader<string, OutboxCursor>, MapWriter<string, OutboxCursor>> = /* @__PURE__ */ defineMap(
  'mosaik.outbox.cursors',
)

/** Returns a queue's key among the cursors, which is also its name in the table. */
export const outboxKeyOf = (name: string, version: number | undefined): string => (version === undefined ? name : `${name}/v${version}`)

export function outboxNameOf(queue: Definition<unknown, unknown>): string {
  return outboxKeyOf(queue.name, partsOf(queue).options.version)
}

export async function fetchOutboxCursor(database: Database, key: string): Promise<OutboxCursor | undefined> {
  await using cursors = database.reader(OutboxCursors, { copy: false })
  return await cursors.fetch(key)
}

/**
 * Call this before a restore of a queue, and its result afterwards. That points the queue's cursor at no row, so that its outbox
 * starts over. A queue that has no cursor at either time is left alone. `saved` counts only if `pauseOutbox` is still in effect.
 */
export async function prepareOutboxRewind(
  database: Database,
  name: string,
  version: number | undefined,
): Promise<(saved?: SavedRows) => Promise<void>> {
  const key = outboxKeyOf(name, version)
  const hadCursor = (await fetchOutboxCursor(database, key)) !== undefined
  return async (saved) => {
    const cursor = await fetchOutboxCursor(database, key)
    if (!hadCursor && cursor === undefined) return
    // An outbox of 0.14 ignores the pause, and replaces the cursor.
    const hasStayedPaused = cursor?.isPaused === true && saved !== undefined
    await using cursors = database.writer(OutboxCursors, { copy: false })
    await cursors.set(key, { seq: 0, token: `restored ${database.endpoint.prng.uint32()}`, ...(hasStayedPaused && { saved }) })
  }
}

/**
 * Keeps an outbox from handing over and sweeping rows until its cursor is rewound. If the result is disposed of before that, or this
 * process dies, the cursor disappears, and the outbox hands all open rows over again.
 */
export async function pauseOutbox(database: Database, key: string): Promise<AsyncDisposable> {
  await using pausing = new AsyncDisposableStack()
  const cursors = pausing.use(database.writer(OutboxCursors, { copy: false, leaseTimeout: HOLD_MS }))
  await cursors.set(key, { seq: 0, token: `restoring ${database.endpoint.prng.uint32()}`, isPaused: true }, { lease: true })
  return pausing.move()
}
