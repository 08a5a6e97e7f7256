/** One queue's rows in the table `mosaik_jobs`. The table is a stored format, which docs/protocol/outbox.md describes. */
import type { OutboxBacklog, OutboxCursor, SavedRows, StagedJob } from '@mosaik/collections/internal'
import type { JobStatement, OutboxSql } from './types.ts'

/** Maximum size of a row's `data` or `result`. */
export const MAX_BYTES = 1_048_576
/** Maximum number of rows in one read or change. */
export const PAGE_ROWS = 256
/** A row that has waited for this time causes a warning. */
export const LATE_ROW_MS = 30_000
export const IS_UNFINISHED = "state NOT IN ('done', 'dropped')"

/** The backlog's counts stop here, so that a long outage does not slow down the replicas. */
const MAX_COUNT = 100_000
const MAX_ERROR = 1_024
const KEEP_DROPPED_MS = 86_400_000
/** If a restore has not paused the outbox, rows that were dropped this recently may belong to jobs that the restore has removed. */
const RESTORE_MS = 600_000
/** A finished job of `add` or `schedule` is remembered for this time, because a backup may have copied the queue before it finished. */
const KEEP_FINISHED_MS = 600_000
/** Younger open rows are not compared with their jobs, because nearly all of them are about to finish. */
const YOUNG_MS = 5_000
const NOW = "CAST(unixepoch('subsec') * 1000 AS INTEGER)"

const FINISHED = '"mosaik_jobs finished"'
const SCHEMA = `CREATE TABLE IF NOT EXISTS mosaik_jobs (
  seq INTEGER PRIMARY KEY,
  token TEXT NOT NULL DEFAULT (lower(hex(randomblob(8)))),
  queue TEXT NOT NULL,
  data ANY
    CONSTRAINT "a job's data must be JSON" CHECK (typeof(data) = 'blob' OR data IS NULL OR json_valid(data))
    CONSTRAINT "a job's data must have at most 1 MiB" CHECK (length(CAST(data AS BLOB)) <= ${MAX_BYTES}),
  key TEXT CHECK (length(key) <= 1024),
  priority REAL,
  attempts INTEGER CHECK (attempts >= 1),
  at INTEGER,
  state TEXT NOT NULL DEFAULT 'open'
    CONSTRAINT "the job has been completed or removed"
    CHECK (state = 'open' OR state = 'done' OR state = 'rejected' OR state = 'restored' OR state = 'dropped'),
  since INTEGER NOT NULL DEFAULT (${NOW}),
  result BLOB,
  error TEXT,
  adopted TEXT
) STRICT;
CREATE INDEX IF NOT EXISTS "mosaik_jobs by queue" ON mosaik_jobs (queue);
CREATE INDEX IF NOT EXISTS "mosaik_jobs by state" ON mosaik_jobs (queue, state);
CREATE UNIQUE INDEX IF NOT EXISTS "mosaik_jobs adopted" ON mosaik_jobs (queue, adopted) WHERE adopted IS NOT NULL;
CREATE TABLE IF NOT EXISTS ${FINISHED} (
  queue TEXT NOT NULL,
  adopted TEXT NOT NULL,
  since INTEGER NOT NULL DEFAULT (${NOW}),
  PRIMARY KEY (queue, adopted)
) STRICT, WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS "mosaik_jobs finished by time" ON ${FINISHED} (queue, since)`

export const ROW_STATES = ['done', 'restored', 'rejected', 'open', 'dropped'] as const
export type RowState = (typeof ROW_STATES)[number]

export interface Row extends OutboxCursor {
  readonly since: number
  readonly state: RowState
  /** The identity of a job that came from `add` or `schedule`. Such a row is never handed over. */
  readonly adopted: string | null
  /** The job, if the read has asked for it. */
  readonly job: StagedJob | undefined
  /** The stored result, if the read has asked for it. */
  readonly result: Uint8Array | undefined
}

export interface Page {
  readonly rows: readonly Row[]
  readonly isLast: boolean
}

export interface Survey extends OutboxBacklog {
  /** The error of the first rejected row. */
  readonly error: string | null
  /** Whether there are rows after the cursor, or its row is missing. */
  readonly isBehind: boolean
  /** The queues of the whole table that have a late row, and no finished one. */
  readonly untouched: readonly string[]
  readonly pages: Readonly<Record<RowState, Page>>
  /** The identities of a page of finished jobs that have been remembered for long enough. */
  readonly expired: readonly string[]
}

/** A new state for rows that are still as they were read. */
export interface RowChange {
  readonly rows: readonly Row[]
  readonly from: RowState
  readonly to: 'open' | 'done' | 'dropped' | 'deleted'
}

type Query = Parameters<OutboxSql['batch']>[0][number]
type Cells = Readonly<Record<string, unknown>>

// The client's `intMode` applies to integers, and may refuse those that a program has put into a row.
const ROW = 'CAST(seq AS REAL) AS seq, token, CAST(since AS REAL) AS since, state, adopted'
const JOB = `${ROW}, iif(typeof(data) = 'blob', data, CAST(data AS TEXT)) AS data, key, priority, CAST(attempts AS REAL) AS attempts,
  CAST(at AS REAL) AS at`
const HAS_CURSOR = 'EXISTS (SELECT 1 FROM mosaik_jobs WHERE seq = ?2 AND token = ?3)'
const WAITING = `FROM mosaik_jobs WHERE queue = ?1 AND seq > ?2 AND adopted IS NULL AND ${IS_UNFINISHED} ORDER BY seq`
const REJECTED = "FROM mosaik_jobs WHERE queue = ?1 AND state = 'rejected'"
const BACKLOG = `SELECT (SELECT count(*) FROM (SELECT 1 ${WAITING} LIMIT ${MAX_COUNT})) AS waiting,
  (SELECT count(*) FROM (SELECT 1 ${REJECTED} LIMIT ${MAX_COUNT})) AS rejected,
  (SELECT max(0.0, ${NOW} - CAST(since AS REAL)) ${WAITING}) AS waitMs,
  (SELECT error ${REJECTED}) AS error,
  coalesce((SELECT token FROM mosaik_jobs WHERE queue = ?1 ORDER BY seq DESC), '') != ?3 AS isBehind`
/** An operator may delete a rejected row, so the cursor gets another one on which it can stay. */
const AFTER_REJECTED = `INSERT INTO mosaik_jobs (queue, state) SELECT ?1, 'done'
  WHERE (SELECT state FROM mosaik_jobs WHERE queue = ?1 ORDER BY seq DESC) = 'rejected'`
/** Selects the queues that have an old row, and no finished one. It takes one step through the index for each queue. */
const UNTOUCHED_QUEUES = `WITH RECURSIVE queues (name) AS (
  SELECT min(queue) FROM mosaik_jobs
  UNION ALL SELECT (SELECT min(queue) FROM mosaik_jobs WHERE queue > name) FROM queues WHERE name IS NOT NULL LIMIT ${PAGE_ROWS}
) SELECT name FROM queues WHERE NOT EXISTS (SELECT 1 FROM mosaik_jobs WHERE queue = name AND state = 'done')
  AND (SELECT since FROM mosaik_jobs WHERE queue = name ORDER BY seq) < ${NOW} - ${LATE_ROW_MS}`
/** What else a row must meet before the sweep looks at it. */
const IS_DUE: Readonly<Record<RowState, string>> = {
  done: 'true',
  restored: 'true',
  rejected: 'true',
  open: `since < ${NOW} - ${YOUNG_MS}`,
  dropped: `seq < ?2 AND since < ${NOW} - ${KEEP_DROPPED_MS}`,
}
const ACTIONS: Readonly<Record<RowChange['to'], string>> = {
  open: `UPDATE mosaik_jobs SET state = 'open', since = ${NOW}, error = NULL`,
  dropped: `UPDATE mosaik_jobs SET state = 'dropped', since = ${NOW}, error = NULL`,
  // Such a row stays only for the cursor. Its job has had no effect, and must have it if a restore brings the job back.
  done: `UPDATE mosaik_jobs SET state = 'done', since = ${NOW}, error = NULL, adopted = NULL`,
  deleted: 'DELETE FROM mosaik_jobs',
}
const MARK_RESTORED = "UPDATE mosaik_jobs SET state = 'restored'"
const REMEMBER = `INSERT OR REPLACE INTO ${FINISHED} (queue, adopted) SELECT queue, adopted FROM mosaik_jobs WHERE adopted IS NOT NULL`
const EXPIRED = `SELECT adopted FROM ${FINISHED} WHERE queue = ?1 AND since < ${NOW} - ${KEEP_FINISHED_MS} AND ${HAS_CURSOR}
  ORDER BY since LIMIT ${PAGE_ROWS}`
const NO_CURSOR: OutboxCursor = { seq: 0, token: '' }

/** Selects the jobs of a page, but only as many as fit into 2 MiB. */
const jobsWhere = (where: string, limit: string | number): string => `SELECT ${JOB} FROM mosaik_jobs WHERE seq IN (
  SELECT seq FROM (SELECT seq, total(bytes) OVER (ORDER BY seq) AS bytes FROM (
    SELECT seq, octet_length(data) AS bytes FROM mosaik_jobs WHERE ${where} ORDER BY seq LIMIT ${limit}
  )) WHERE bytes <= ${2 * MAX_BYTES}) ORDER BY seq`
const FROM_CURSOR = jobsWhere('queue = ?1 AND seq >= ?2', '?3')

export const jobIdIn = (identity: string): string => identity.replace(/^\d*:\d+:/, '')

/** Returns the id of a row's job in the queue. */
export const jobIdOf = ({ seq, token, adopted }: Row): string => (adopted === null ? `sql:${seq}:${token}` : jobIdIn(adopted))

/** The reverse of `jobIdOf`. Returns undefined for a job that came from `add` or `schedule`. */
export function rowKeyOf(id: string): OutboxCursor | undefined {
  const [, seq, token] = /^sql:(\d+):(.+)$/s.exec(id) ?? []
  return token === undefined ? undefined : { seq: Number(seq), token }
}

export class JobTable {
  readonly #sql: OutboxSql
  readonly #queue: string

  constructor(sql: OutboxSql, queue: string) {
    this.#sql = sql
    this.#queue = queue
  }

  create(): Promise<void> {
    return this.#sql.executeMultiple(SCHEMA)
  }

  async run({ sql, args }: JobStatement): Promise<void> {
    await this.#sql.batch([[sql, args]])
  }

  /** Returns up to `limit` rows after the cursor with their jobs, or undefined if the cursor's row is missing. */
  async after(cursor: OutboxCursor | undefined, limit: number): Promise<Page | undefined> {
    const count = cursor === undefined ? limit : limit + 1
    const page = pageOf(await this.#rows([FROM_CURSOR, [this.#queue, cursor?.seq ?? 0, count]]), count)
    if (cursor === undefined) return page
    return page.rows[0]?.token === cursor.token ? { ...page, rows: page.rows.slice(1) } : undefined
  }

  /** Reads the backlog and a page of each state, in one call. `after` has the `seq` after which each page begins. */
  async survey(cursor: OutboxCursor = NO_CURSOR, after: Readonly<Record<RowState, number>>): Promise<Survey> {
    const pages = ROW_STATES.map((state) => this.#pageQuery(cursor, state, after[state]))
    const args = [this.#queue, cursor.seq, cursor.token]
    const queries: Query[] = [[BACKLOG, args], [UNTOUCHED_QUEUES, []], [EXPIRED, args], ...pages]
    const [backlog, untouched, expired, ...results] = await this.#sql.batch(queries)
    const { waiting, rejected, waitMs, error, isBehind } = (backlog?.rows[0] ?? {}) as Cells
    return {
      waiting: Number(waiting),
      rejected: Number(rejected),
      waitMs: Number(waitMs),
      error: error as string | null,
      isBehind: Number(isBehind) === 1,
      untouched: textsOf(untouched, 'name'),
      expired: textsOf(expired, 'adopted'),
      pages: Object.fromEntries(results.map(({ rows }, i) => [ROW_STATES[i], pageOf(rows.map(rowOf), PAGE_ROWS)])) as Survey['pages'],
    }
  }

  async page(cursor: OutboxCursor, state: RowState, after: number): Promise<Page> {
    return pageOf(await this.#rows(this.#pageQuery(cursor, state, after)), PAGE_ROWS)
  }

  /** Returns the next page of `Survey.expired`. */
  async expired({ seq, token }: OutboxCursor): Promise<string[]> {
    const [result] = await this.#sql.batch([[EXPIRED, [this.#queue, seq, token]]])
    return textsOf(result, 'adopted')
  }

  /** Forgets the expired jobs that are `gone` from the queue. It remembers the others, and those of a restored file, for another period. */
  async forget(expired: readonly string[], gone: readonly string[]): Promise<void> {
    const where = 'queue = ? AND adopted IN (SELECT value FROM json_each(?))'
    await this.#sql.batch([
      [`DELETE FROM ${FINISHED} WHERE since > 0 AND ${where}`, [this.#queue, JSON.stringify(gone)]],
      [`UPDATE ${FINISHED} SET since = ${NOW} WHERE ${where}`, [this.#queue, JSON.stringify(expired)]],
    ])
  }

  /** Selects only rows that the queue has been given, and none if the cursor's row is missing. */
  #pageQuery({ seq, token }: OutboxCursor, state: RowState, after: number): Query {
    const where = `queue = ?1 AND state = '${state}' AND seq > ?4 AND seq <= ?2 AND ${IS_DUE[state]} AND ${HAS_CURSOR}`
    const needsJobs = state === 'restored' || state === 'rejected'
    const sql = needsJobs ? jobsWhere(where, PAGE_ROWS) : `SELECT ${ROW} FROM mosaik_jobs WHERE ${where} ORDER BY seq LIMIT ${PAGE_ROWS}`
    return [sql, [this.#queue, seq, token, after]]
  }

  /** Returns those of the rows that exist, without their jobs and results. */
  find(seqs: readonly number[]): Promise<Row[]> {
    return this.#rows([`SELECT ${ROW} FROM mosaik_jobs WHERE seq IN (SELECT value FROM json_each(?))`, [JSON.stringify(seqs)]])
  }

  /** Returns the row with its result, if it is done. */
  async findDone({ seq, token }: OutboxCursor): Promise<Row | undefined> {
    return (await this.#rows([`SELECT ${ROW}, result FROM mosaik_jobs WHERE seq = ? AND token = ? AND state = 'done'`, [seq, token]]))[0]
  }

  /** Returns the row of a job that came from `add` or `schedule`, and creates it if it is missing. It is done if the job has finished before. */
  async adopt(identity: string): Promise<Row> {
    const state = `iif(EXISTS (SELECT 1 FROM ${FINISHED} WHERE queue = ?1 AND adopted = ?2), 'done', 'open')`
    const sql = `INSERT INTO mosaik_jobs (queue, adopted, state) VALUES (?1, ?2, ${state})
      ON CONFLICT DO UPDATE SET token = token RETURNING ${ROW}`
    return (await this.#rows([sql, [this.#queue, identity]]))[0] as Row
  }

  async reject(errors: ReadonlyMap<Row, string>): Promise<void> {
    const sql = `UPDATE mosaik_jobs SET state = 'rejected', error = ? WHERE seq = ? AND token = ? AND ${IS_UNFINISHED}`
    const marks = Array.from(errors, ([{ seq, token }, error]): Query => [sql, [error.slice(0, MAX_ERROR), seq, token]])
    await this.#sql.batch([...marks, [AFTER_REJECTED, [this.#queue]]])
  }

  /** Returns the number of rows that have changed. `rows` must not be empty, and must be in order. */
  async change({ rows, from, to }: RowChange): Promise<number> {
    const where = "queue = ? AND state = ? AND seq BETWEEN ? AND ? AND seq || ':' || token IN (SELECT value FROM json_each(?))"
    const keys = JSON.stringify(rows.map(({ seq, token }) => `${seq}:${token}`))
    const args = [this.#queue, from, rows[0]?.seq ?? 0, rows.at(-1)?.seq ?? 0, keys]
    const statements: Query[] = [[`${ACTIONS[to]} WHERE ${where}`, args]]
    if (from === 'done' && to === 'deleted' && rows.some(({ adopted }) => adopted !== null))
      statements.unshift([`${REMEMBER} AND ${where}`, args])
    const results = await this.#sql.batch(statements)
    return results.at(-1)?.rowsAffected ?? 0
  }

  /** Marks the rows whose jobs a restore may have lost, or may show as completed. Only a restore of the queue drops rows wrongly. */
  async markRestored(isQueueRestored: boolean): Promise<void> {
    const isDue = isQueueRestored ? `state = 'open' OR state = 'dropped' AND since > ${NOW} - ${RESTORE_MS}` : "state = 'open'"
    await this.#changeAll(MARK_RESTORED, isDue)
  }

  /** Prepares the rows for a restored queue. Returns the last row that this queue has been given, if one still exists. */
  async rewind({ seq, since, withSql }: SavedRows): Promise<Row | undefined> {
    // A backup copies the queue before SQL, so its own rows need no check of their time.
    const args = [seq, withSql ? Number.MAX_SAFE_INTEGER : since]
    const last = `SELECT ${ROW} FROM mosaik_jobs WHERE queue = ? AND seq <= ? AND since <= ? AND state != 'rejected' ORDER BY seq DESC LIMIT 1`
    const [row] = await this.#rows([last, [this.#queue, ...args]])
    await this.#changeAll(MARK_RESTORED, "state = 'open' AND seq <= ?3 AND since > ?4", args)
    const isCertain = withSql ? 'seq > ?3 OR error IS NULL' : 'seq > ?3'
    await this.#changeAll(ACTIONS.open, `state = 'restored' AND (${isCertain})`, [seq])
    // The restore of SQL has marked the rows whose jobs were removed after the backup. That of the queue undoes those removals.
    if (withSql) await this.#changeAll(ACTIONS.open, "state = 'dropped' AND error IS NOT NULL")
    return row
  }

  /** Updates all rows that meet `condition`, a page at a time. The numbers of `args` begin with 3. */
  async #changeAll(update: string, condition: string, args: readonly number[] = []): Promise<void> {
    const sql = `${update} WHERE seq IN (
      SELECT seq FROM mosaik_jobs WHERE queue = ?1 AND seq > ?2 AND (${condition})
      ORDER BY seq LIMIT ${PAGE_ROWS}) RETURNING ${ROW}`
    let rows: readonly Row[] = []
    do rows = await this.#rows([sql, [this.#queue, Math.max(0, ...rows.map(({ seq }) => seq)), ...args]])
    while (rows.length === PAGE_ROWS)
  }

  async #rows(query: Query): Promise<Row[]> {
    const [result] = await this.#sql.batch([query])
    return result?.rows.map(rowOf) ?? []
  }
}

function textsOf(result: { readonly rows: readonly object[] } | undefined, column: string): string[] {
  return result?.rows.map((row) => (row as Cells)[column] as string) ?? []
}

function rowOf(cells: object): Row {
  const { seq, token, since, state, adopted, data, key, priority, attempts, at, result } = cells as Cells
  const bytesOr = <Other>(cell: unknown, other: Other): Uint8Array | Other =>
    typeof cell === 'object' && cell !== null ? new Uint8Array(cell as ArrayBuffer) : other
  const job = data === undefined ? undefined : { data: bytesOr(data, data ?? 'null'), key, priority, attempts, at }
  return { seq, token, since, state, adopted, job, result: bytesOr(result, undefined) } as Row
}

/** A page that was cut for its size has more than `MAX_BYTES`. A character of JSON takes up to three of them. */
function pageOf(rows: readonly Row[], limit: number): Page {
  const length = rows.reduce((sum, { job }) => sum + (job?.data.length ?? 0), 0)
  return { rows, isLast: rows.length < limit && 3 * length <= MAX_BYTES }
}
