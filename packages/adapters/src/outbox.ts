/**
 * Adds and completes the jobs of a WorkQueue in the transactions of `openSql`.
 *
 * ```ts
 * import { openOutbox } from '@mosaik/adapters/outbox'
 *
 * const mails = await openOutbox(sql, db, Mails)
 * await sql.batch([['INSERT INTO orders VALUES (?)', [id]], mails.toAdd({ id })])
 * ```
 *
 * @module
 */
import type { Database, Definition, WorkQueueWriter } from '@mosaik/collections'
import { type JobStaging, OutboxCursors, outboxNameOf, STAGING } from '@mosaik/collections/internal'
import { MosaikError } from '@mosaik/core'
import { createClosing, withoutContext } from '@mosaik/core/internal'
import { type OutboxContext, throttledWarnings } from './outbox/context.ts'
import { JobRuns } from './outbox/job-runs.ts'
import { poll } from './outbox/poll.ts'
import { Relay } from './outbox/relay.ts'
import { addsTo, addStatement, type WrittenStatement } from './outbox/statements.ts'
import { JobTable } from './outbox/table.ts'
import type { Outbox, OutboxSql } from './outbox/types.ts'

export type { JobStatement, Outbox, OutboxAddOptions, OutboxSql } from './outbox/types.ts'

/** The member of `openSql`'s client that is not part of its public type. */
interface ObservableSql extends OutboxSql {
  afterWrite(listener: (statements: readonly WrittenStatement[], outcome: 'stored' | 'unknown') => void): () => void
}

/**
 * Opens an outbox, through which SQL transactions can add and complete the jobs of a queue in `db`. It creates the table
 * `mosaik_jobs` if that is missing. Until the outbox or `db` closes, this node hands committed jobs over to the queue. A queue
 * must have only one SQL database.
 *
 * Rejects with `ERR_INVALID_OPTION`, or like a write of `sql`.
 *
 * @example
 * ```ts
 * import { openOutbox } from 'mosaik/adapters/outbox'
 * import { openSql } from 'mosaik/sqlite'
 *
 * const sql = openSql(network, { key: groupKey('the secret of the shop') })
 * const mails = await openOutbox(sql, network.database('shop'), defineWorkQueue<{ order: number }>('mails'))
 * await sql.batch([['INSERT INTO orders (id) VALUES (?)', [7]], mails.toAdd({ order: 7 })])
 * ```
 */
export async function openOutbox<T, R, Input = never>(
  sql: OutboxSql,
  db: Database,
  definition: Definition<unknown, WorkQueueWriter<T, R, Input>>,
): Promise<Outbox<T, R, Input>> {
  if (!isObservable(sql)) throw invalid('the first argument of openOutbox is not the result of openSql; pass that client, and not an ORM')
  if (typeof (db as Partial<Database> | undefined)?.transaction !== 'function' || db.endpoint === undefined)
    throw invalid('the second argument of openOutbox is not a database; pass network.database(name)')
  const name = outboxNameOf(definition)
  await using opening = new AsyncDisposableStack()
  const queue = opening.use(db.writer(definition, { copy: false }))
  const staging = (queue as { [STAGING]?: JobStaging })[STAGING]
  if (staging === undefined) throw invalid(`${name} is not a WorkQueue; pass the result of defineWorkQueue to openOutbox`)
  const cursors = opening.use(db.writer(OutboxCursors))
  const table = new JobTable(sql, name)
  await table.create()

  const ending = new AbortController()
  const { signal } = ending
  const warn = throttledWarnings(db.endpoint, name)
  const context: OutboxContext = { name, db, queue, staging, cursors, table, signal, warn }
  const relay = new Relay(context)
  const runs = new JobRuns<T, R>(context)
  const stopListening = sql.afterWrite((statements, outcome) => {
    if (outcome === 'stored') runs.onStored(statements)
    if (statements.some((statement) => addsTo(name, statement))) relay.wake()
  })
  const stop = (): Promise<void> => {
    stopListening()
    ending.abort()
    return relay.finished()
  }
  opening.defer(db.beforeClose(stop))
  withoutContext(() => {
    void poll(context, relay)
    void relay.followLeader(sql)
  })

  const handles = opening.move()
  const closing = createClosing()
  const close = (): Promise<void> => closing.run(() => stop().then(() => handles.disposeAsync()))
  return {
    toAdd: (data, options) => addStatement(name, staging.stage(data, options)),
    toComplete: (job, result) => runs.toComplete(job, result),
    work: (handler, options) => queue.work(runs.guarded(handler), options),
    close,
    [Symbol.asyncDispose]: close,
  }
}

function isObservable(sql: OutboxSql | undefined): sql is ObservableSql {
  return typeof (sql as Partial<ObservableSql> | undefined)?.afterWrite === 'function'
}

const invalid = (message: string): MosaikError => new MosaikError('ERR_INVALID_OPTION', message)
