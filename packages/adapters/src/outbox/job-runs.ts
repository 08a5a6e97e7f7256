/** Runs handlers under the rule of the outbox: a job's row decides whether its effects may happen, and the queue only when and where. */
import type { RunningJob } from '@mosaik/collections'
import type { OutboxCursor } from '@mosaik/collections/internal'
import { MosaikError } from '@mosaik/core'
import { check, logOnly, withoutContext } from '@mosaik/core/internal'
import type { OutboxContext } from './context.ts'
import { completedTokens, completeStatement, type WrittenStatement } from './statements.ts'
import { PAGE_ROWS, type Row, rowKeyOf } from './table.ts'
import type { JobStatement, Outbox } from './types.ts'

/** Delay of a job whose row cannot be read. */
const POSTPONE_MS = 1_000
const NOT_COMMITTED =
  'the handler has returned, but the transaction with its toComplete() has not committed; await the batch, or call commit() before you return'

type Handler<T, R> = Parameters<Outbox<T, R>['work']>[0]

interface Run<R> {
  readonly row: Row
  /** Set once the handler has called `toComplete`. */
  completion?: { readonly result: R | undefined }
  /** Set once this node has seen that statement stored, which saves a read. */
  isStored?: true
}

export class JobRuns<T, R> {
  readonly #context: OutboxContext
  readonly #runs = new WeakMap<object, Run<R>>()
  /** The latest run of each row whose handler has not ended, by the row's token. */
  readonly #running = new Map<string, Run<R>>()
  /** The read that has not been sent yet. Jobs that start together share it. */
  #nextRead: { readonly seqs: number[]; readonly rows: Promise<Map<number, Row>> } | undefined

  constructor(context: OutboxContext) {
    this.#context = context
  }

  toComplete(job: RunningJob<T, R>, result: R | undefined): JobStatement {
    const run = this.#runs.get(job)
    if (run === undefined)
      throw new MosaikError(
        'ERR_INVALID_OPTION',
        "toComplete() needs the job that this outbox has passed to a handler; start the worker with the outbox's work(), and not the queue's",
      )
    const statement = completeStatement(run.row, result === undefined ? null : this.#context.staging.encodeResult(job as never, result))
    run.completion = { result }
    return statement
  }

  onStored(statements: readonly WrittenStatement[]): void {
    if (this.#running.size === 0) return
    for (const token of completedTokens(statements)) {
      const run = this.#running.get(token)
      if (run !== undefined) run.isStored = true
    }
  }

  /** Returns the handler that the queue gets. */
  guarded(handler: Handler<T, R>): (job: RunningJob<T, R>) => Promise<R> {
    check.callback('handler', handler ?? null)
    // `inThreads` gives its handler the default of `concurrency`.
    const { concurrency } = handler as { concurrency?: number }
    return Object.assign((job: RunningJob<T, R>) => this.#run(job, handler) as Promise<R>, { concurrency })
  }

  async #run(job: RunningJob<T, R>, handler: Handler<T, R>): Promise<unknown> {
    const { table, warn } = this.#context
    let row: Row | undefined
    try {
      row = await this.#rowOf(job)
      if (row?.state === 'done') return this.#resultOf(await table.findDone(row))
    } catch (error) {
      // The handler has not run, so an outage of SQL costs no attempt.
      warn('postpones its jobs, because it cannot read their rows: %s', logOnly(error))
      throw job.postpone(POSTPONE_MS)
    }
    job.signal.throwIfAborted()
    if (row === undefined) return warn('skips jobs that have no row; they have finished before, or a restore of SQL has undone them')

    const run: Run<R> = { row }
    this.#runs.set(job, run)
    this.#running.set(row.token, run)
    let result: unknown
    try {
      result = await handler(job)
    } catch (error) {
      const done = await table.findDone(row).catch(() => undefined) // otherwise the next attempt finds it
      if (done === undefined) throw error
      return this.#resultOf(done)
    } finally {
      if (this.#running.get(row.token) === run) this.#running.delete(row.token)
    }
    if (run.completion !== undefined) {
      if (run.isStored !== true) await this.#assertCompleted(row)
      return run.completion.result === undefined ? result : run.completion.result
    }
    await this.#context.staging.transactionsOf(job as never)
    // A handler that returns because its attempt has ended has not done its job.
    if (!job.signal.aborted) await this.#completeAlone(job, result as R)
    return result
  }

  /** Fails the attempt if its row is unfinished. The queue would otherwise complete a job that has had no effect. */
  async #assertCompleted(row: Row): Promise<void> {
    const state = (await this.#find(row))?.state
    if (state === 'open' || state === 'restored') throw new MosaikError('ERR_INVALID_OPTION', NOT_COMMITTED)
  }

  /** Marks the row of a handler that has no transaction. If that fails, the sweep finds the job completed. */
  async #completeAlone(job: RunningJob<T, R>, result: R): Promise<void> {
    const { db, table } = this.#context
    try {
      await table.run(this.toComplete(job, result))
    } catch (error) {
      db.endpoint.logger.debug('the row of the job %j stays open: %s', job.id, (error as Error).message)
    }
  }

  #resultOf(row: Row | undefined): unknown {
    return row?.result === undefined ? undefined : this.#context.staging.decodeResult(row.result)
  }

  async #rowOf(job: RunningJob<T, R>): Promise<Row | undefined> {
    const { staging, table } = this.#context
    const key = rowKeyOf(job.id)
    if (key === undefined) return await this.#adopt(job)
    const row = await this.#find(key)
    if (row?.state !== 'dropped') return row
    // Either this attempt is stale, or a restore has brought the job back.
    if ((await staging.fetchState(job.id)) === undefined) return undefined
    await table.change({ rows: [row], from: 'dropped', to: 'open' })
    return await this.#find(key)
  }

  /** Gives a job of `add` or `schedule` its row. */
  async #adopt(job: RunningJob<T, R>): Promise<Row | undefined> {
    const { staging, table } = this.#context
    const identity = staging.identityOf(job as never)
    const row = await table.adopt(identity)
    // The sweep deletes the row of a finished job, and a stale attempt must not use the one that it has just made anew.
    const now = await staging.fetchState(job.id)
    return now?.identity === identity && now.state !== 'completed' ? row : undefined
  }

  async #find({ seq, token }: OutboxCursor): Promise<Row | undefined> {
    if (this.#nextRead === undefined || this.#nextRead.seqs.length === PAGE_ROWS) {
      const seqs: number[] = []
      this.#nextRead = { seqs, rows: withoutContext(() => this.#read(seqs)) }
    }
    this.#nextRead.seqs.push(seq)
    const row = (await this.#nextRead.rows).get(seq)
    return row?.token === token ? row : undefined
  }

  async #read(seqs: readonly number[]): Promise<Map<number, Row>> {
    await Promise.resolve()
    if (this.#nextRead?.seqs === seqs) this.#nextRead = undefined
    return new Map((await this.#context.table.find(seqs)).map((row) => [row.seq, row]))
  }
}
