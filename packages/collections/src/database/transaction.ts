import { callSite, check, MosaikError, warnUnknownOptions } from '@mosaik/core'
import type { CallOptions } from '@mosaik/raft'
import type { TickDriver } from '../host/time/tick-driver.ts'
import { HandlerJob, type JobAttempt, reportedResult } from '../kinds/work-queue/driver/attempt.ts'
import { GrantedLock } from '../kinds/locks/requests.ts'
import type { CollectionReplica } from '../host/replica.ts'
import { Attempt, type Drafts, type TransactionPart } from '../host/transaction-attempt.ts'
import { Transactions } from '../host/transactions.ts'
import { attachInput, CollectionHandle } from '../host/handle.ts'
import { TRANSACTION } from '../kinds/map/options.ts'
import { attemptEnded } from '../kinds/work-queue/machine/commands.ts'
import type { Transaction } from '../types/database.ts'
import type { Write } from '../types/index.ts'
import { type DatabaseReplica, HostedReplica } from './replicas.ts'

const TIMEOUT = { default: 15_000 } as const

/** Runs the transactions of one database on this node. */
export class DatabaseTransactions {
  readonly #database: DatabaseReplica
  readonly #tickDriver: TickDriver
  readonly #runner: Transactions

  constructor(database: DatabaseReplica, tickDriver: TickDriver) {
    this.#database = database
    this.#tickDriver = tickDriver
    this.#runner = new Transactions(database, 'database')
  }

  async run<R>(body: (tx: Transaction) => R, options: CallOptions | undefined): Write<R> {
    const database = this.#database
    const { signal, timeout } = check.options('options', options)
    check.callback('body', body ?? null)
    warnUnknownOptions(database.logger, TRANSACTION, options)
    const completions = new Completions()
    let attempt: Attempt<R>
    try {
      const committed = await this.#runner.run({
        timeout: check.duration('timeout', timeout, TIMEOUT),
        signal,
        site: callSite(this.run),
        attempt: () => {
          database.signal.throwIfAborted()
          signal?.throwIfAborted()
          completions.beginRun()
          return (attempt = new Attempt((drafts) => body(this.#view(drafts, completions))))
        },
        commit: (parts, limits, isRetry) => this.#commitBehind(isRetry ? [] : attempt.maps, parts, limits),
      })
      completions.committed()
      completions.end()
      return committed
    } catch (error) {
      if (MosaikError.is(error, 'ERR_UNKNOWN') || signal?.aborted === true) void completions.decided().then(() => completions.end())
      else completions.end()
      throw error
    }
  }

  /** Commits after the writes that these Maps hold back, since they were called first. */
  #commitBehind(maps: Attempt<unknown>['maps'], parts: readonly TransactionPart[], limits: CallOptions): Write<boolean> {
    const index = maps.findIndex(({ contention }) => contention.starvationGuard.isHolding)
    const holding = index < 0 ? undefined : maps[index]?.contention.starvationGuard
    return holding?.defer(limits, (left) => this.#commitBehind(maps.slice(index + 1), parts, left)) ?? this.#commit(parts, limits)
  }

  async #commit(parts: readonly TransactionPart[], limits: CallOptions): Write<boolean> {
    const database = this.#database
    const command = { method: 'transaction', args: [parts.map((part) => (part.replica as HostedReplica).addressed(part.command))] }
    database.assertRoom(command)
    const { index, reply } = await database.submit(command, limits).catch((error: unknown) => {
      // The error's `commands` are in an internal form.
      throw error === limits.signal?.reason ? error : attachInput(error, undefined)
    })
    const committed = database.committed<boolean>(command.method, index, reply)
    const dated = this.#tickDriver.timersStarted()
    if (dated !== undefined) await dated
    return committed
  }

  #view(drafts: Drafts, completions: Completions): Transaction {
    return {
      in: (handle: unknown): never => {
        const { slot } = this.#own(CollectionHandle.replicaOf(handle), 'tx.in needs a handle')
        const view = CollectionHandle.viewOf(handle as never, drafts)
        if (view !== undefined) return view as never
        const what = slot.kind === 'topic' || slot.kind === 'work-queue' ? 'a reader' : `of the kind ${slot.kind}`
        throw invalid(`the handle of ${slot.name} is ${what}; tx.in takes a Map, or the writer of a WorkQueue or Topic`)
      },
      holds: (lock) => {
        const source = GrantedLock.sourceOf(lock)
        drafts.add(this.#own(source?.replica, 'tx.holds needs an acquired lock'), {
          method: 'holds',
          args: [source?.lease.id, source?.number],
        })
      },
      complete: (given, result) => {
        const attempt = HandlerJob.attemptOf(given) as JobAttempt
        const replica = this.#own(attempt?.registration.replica, "tx.complete needs the argument of a queue's handler")
        const { job, registration } = attempt
        const { results } = reportedResult(job, result, registration.replica.machine.state.queue.elements)
        if (completions.has(attempt))
          throw invalid(`the transaction completes the job ${JSON.stringify(job.id)} twice; call tx.complete once`)
        if (attempt.isEnding && !completions.isAwaitedBy(attempt)) throw new MosaikError('ERR_LEASE_LOST', attemptEnded(job.id))
        // What the worker has to report, such as progress or a timeout, must reach the log first.
        attempt.reportProgress()
        void registration.reported()
        drafts.add(replica, { method: 'report', args: registration.reportArguments([[job.id, job.serial, 'complete', results]], []) }, true)
        completions.add(attempt)
      },
    }
  }

  #own(replica: CollectionReplica<unknown> | undefined, need: string): HostedReplica {
    if (replica instanceof HostedReplica && replica.database === this.#database) return replica
    if (replica instanceof HostedReplica && replica.database.ended !== undefined)
      throw new MosaikError('ERR_CLOSED', `${need} of an open database, but that of ${replica.name} was closed; open the collection again`)
    const place = replica instanceof HostedReplica ? `is in another database (${replica.database.name})` : 'is a standalone collection'
    throw invalid(
      `${need} of the database ${this.#database.name}${replica === undefined ? '' : `, but ${replica.name} ${place}; open it in this database`}`,
    )
  }
}

/** Makes the attempts that a transaction completes wait for its outcome. */
class Completions {
  /** The attempts of all runs of the body, and whether the latest run completes each. */
  #attempts: Map<JobAttempt, boolean> | undefined
  #ended: PromiseWithResolvers<void> | undefined

  beginRun(): void {
    this.#attempts?.forEach((_, attempt, all) => all.set(attempt, false))
  }

  has(attempt: JobAttempt): boolean {
    return this.#attempts?.get(attempt) === true
  }

  isAwaitedBy(attempt: JobAttempt): boolean {
    return this.#attempts?.has(attempt) === true
  }

  add(attempt: JobAttempt): void {
    ;(this.#attempts ??= new Map()).set(attempt, true)
    ;(attempt.transactions ??= new Set()).add((this.#ended ??= Promise.withResolvers()).promise)
  }

  committed(): void {
    this.#attempts?.forEach((isCompleted, attempt) => (attempt.hasCommitted ||= isCompleted))
  }

  /** Resolves when the state shows whether a transaction that was given up has committed. */
  decided(): Promise<unknown> {
    return Promise.all(Array.from(this.#attempts?.keys() ?? [], ({ registration }) => registration.barrier()))
  }

  end(): void {
    if (this.#ended === undefined) return
    for (const attempt of this.#attempts?.keys() ?? []) attempt.transactions?.delete(this.#ended.promise)
    this.#ended.resolve()
  }
}

function invalid(message: string): MosaikError {
  return new MosaikError('ERR_INVALID_OPTION', message)
}
