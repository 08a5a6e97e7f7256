/**
 * Keeps the removed jobs of an outbox removed when SQL is restored without its queue. The outbox adds the job of each restored row again
 * if the queue lacks it, and only the database that is being replaced knows whether that job has finished or was removed.
 *
 * The rows get an `error` as a mark. If their queue is restored too, its outbox learns of that, and opens the marked rows again.
 */
import { abortable, reasonOfError } from '@mosaik/core/internal'
import { sqlite } from '../driver/runtime.ts'
import { sealCopy } from '../driver/seal.ts'
import type { ThreadOptions } from '../driver/threads.ts'
import type { SqlClient } from './types.ts'

const PAGE_ROWS = 10_000
const DROPPED = `SELECT CAST(seq AS REAL), token, CAST(since AS REAL) FROM mosaik_jobs
  WHERE seq > ? AND state = 'dropped' ORDER BY seq LIMIT ${PAGE_ROWS}`
const DROP = `UPDATE mosaik_jobs SET state = 'dropped', since = ?, error = 'its job was removed after the backup'
  WHERE seq = ? AND token = ? AND state = 'restored'`

type DroppedRow = readonly [seq: number, token: string, since: number]

/** Drops the rows in a file of `prepareRestore` that are dropped in the running database. */
export async function keepDroppedJobs(client: SqlClient, path: string, options: ThreadOptions): Promise<void> {
  if (await dropRows(client, path, options.signal)) await sealCopy(path, options)
}

/** Returns whether the file has changed. */
async function dropRows(client: SqlClient, path: string, signal: AbortSignal): Promise<boolean> {
  using db = new sqlite.DatabaseSync(path)
  if (db.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'mosaik_jobs by state'").get() === undefined) return false
  const drop = db.prepare(DROP)
  let hasChanged = false
  db.exec('BEGIN')
  for await (const [seq, token, since] of droppedRows(client, signal)) if (drop.run(since, seq, token).changes > 0) hasChanged = true
  db.exec('COMMIT')
  return hasChanged
}

async function* droppedRows(client: SqlClient, signal: AbortSignal): AsyncGenerator<DroppedRow> {
  let page: DroppedRow[] = []
  do {
    page = await abortable(pageAfter(client, page.at(-1)?.[0] ?? 0), signal)
    yield* page
  } while (page.length === PAGE_ROWS)
}

async function pageAfter(client: SqlClient, seq: number): Promise<DroppedRow[]> {
  try {
    const { rows } = await client.execute(DROPPED, [seq])
    return rows.map((row) => Array.from(row) as unknown as DroppedRow)
  } catch (error) {
    if (reasonOfError(error) === 'no-such-table') return []
    throw error
  }
}
