import type { AddOptions, RunningJob, WorkLoop, WorkQueueWriter } from '@mosaik/collections'
import type { WaitOptions } from '@mosaik/core'

/** What an outbox uses of the client that `openSql` returns. */
export interface OutboxSql {
  readonly group: {
    readonly isLeader?: boolean
    readonly committed?: { readonly value: number; until(test: (index: number) => boolean, options?: WaitOptions): Promise<unknown> }
  }
  batch(
    statements: readonly (readonly [sql: string, args: readonly (string | number | Uint8Array | null)[]])[],
  ): Promise<{ readonly rows: readonly object[]; readonly rowsAffected: number }[]>
  executeMultiple(script: string): Promise<void>
}

/**
 * One statement for `execute` and `batch`, Drizzle's `run`, and Kysely's `executeQuery`. It does nothing by itself, and awaiting
 * it rejects with `ERR_INVALID_OPTION`.
 */
export interface JobStatement {
  readonly sql: string
  readonly args: (string | number | Uint8Array | null)[]
  /** Drizzle calls this. */
  getSQL(): never
  /** Kysely calls this. */
  compile(): never
}

/** The options of `add`, without `id`. A `delay` counts from the call of `toAdd`. */
export type OutboxAddOptions = Omit<AddOptions, 'id' | 'signal' | 'timeout'>

/** The SQL side of a WorkQueue with data `T` and results `R`. `Input` is what a schema of the data accepts besides `T`. */
export interface Outbox<T, R, Input = never> extends AsyncDisposable {
  /**
   * Returns a statement that adds a job if its transaction commits. Throws `ERR_INVALID_DATUM` and `ERR_INVALID_OPTION` as `add`
   * rejects, and `ERR_TOO_LARGE` if the encoded job exceeds 1 MiB.
   *
   * @example
   * ```ts
   * import { openOutbox } from 'mosaik/adapters/outbox'
   * import { openSql } from 'mosaik/sqlite'
   *
   * const sql = openSql(network, { key: groupKey('the secret of the shop') })
   * const bookings = await openOutbox(sql, network.database('shop'), defineWorkQueue<{ order: number }>('bookings'))
   * await sql.batch([['INSERT INTO orders (id) VALUES (?)', [7]], bookings.toAdd({ order: 7 }, { delay: '1m' })])
   * ```
   */
  toAdd(data: T | Input, options?: OutboxAddOptions): JobStatement
  /**
   * Returns a statement that completes the job if its transaction commits. It fails with `SQLITE_CONSTRAINT` if another transaction
   * has done so, or if the outbox has noticed the job's removal. That error must roll the transaction back. Throws
   * `ERR_INVALID_DATUM` for an invalid `result`, and `ERR_TOO_LARGE` for one above 1 MiB.
   *
   * @example
   * ```ts
   * import { openOutbox } from 'mosaik/adapters/outbox'
   * import { openSql } from 'mosaik/sqlite'
   *
   * const sql = openSql(network, { key: groupKey('the secret of the shop') })
   * const bookings = await openOutbox(sql, network.database('shop'), defineWorkQueue<{ order: number }>('bookings'))
   * bookings.work(async (job) => {
   *   // The row is written exactly once, even if the handler runs again.
   *   await sql.batch([['INSERT INTO ledger VALUES (?)', [job.data.order]], bookings.toComplete(job)])
   * })
   * ```
   */
  toComplete(job: RunningJob<T, R>, result?: R): JobStatement
  /**
   * Starts a worker whose handler completes its jobs with `toComplete`. It is like the queue's `work`, but skips a job that is
   * already complete in SQL. After the commit of `toComplete`, an error of the handler is ignored.
   *
   * @example
   * ```ts
   * import { openOutbox } from 'mosaik/adapters/outbox'
   * import { openSql } from 'mosaik/sqlite'
   *
   * const sql = openSql(network, { key: groupKey('the secret of the shop') })
   * const bookings = await openOutbox(sql, network.database('shop'), defineWorkQueue<{ order: number }>('bookings'))
   * bookings.work(async (job) => void (await sql.batch([bookings.toComplete(job)])), { concurrency: 8 })
   * ```
   */
  work(
    handler: (job: RunningJob<T, R>) => R | void | PromiseLike<R | void>,
    options?: Parameters<WorkQueueWriter<T, R>['work']>[1],
  ): WorkLoop
  /** Ends the hand-over and the workers of this outbox. `sql` and `db` stay open. Idempotent. */
  close(): Promise<void>
}
