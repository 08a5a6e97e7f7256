import { MosaikError } from '@mosaik/core'
import { callSite, check, warnUnknownOptions } from '@mosaik/core/internal'
import type { CallOptions } from '@mosaik/raft'
import { HandlerJob, type JobAttempt, reportedResult } from '../kinds/work-queue/driver/attempt.ts'
import { GrantedLock } from '../kinds/locks/requests.ts'
import type { LocalCopy } from '../host/local-copy.ts'
import type { Attempt, Drafts, TransactionPart } from '../transactions/transaction-attempt.ts'
import { TRANSACTION, Transactions } from '../transactions/transactions.ts'
import { attachInput, CollectionHandle } from '../host/handle.ts'
import { attemptEnded } from '../kinds/work-queue/machine/commands.ts'
import type { Transaction } from '../types/database.ts'
import type { Write } from '../types/index.ts'
import type { DatabaseRuntime } from './runtime.ts'
import type { Slot } from './machine/slots.ts'

interface Commit {
  readonly parts: readonly TransactionPart[]
  readonly isDraining: boolean
}

/** Runs the transactions of one database on this node. */
export class DatabaseTransactions {
  readonly #database: LocalCopy<unknown>
  readonly #runner: Transactions

  constructor({ root }: DatabaseRuntime) {
    this.#database = root
    this.#runner = new Transactions(root, 'database')
  }

  async run<R>(body: (tx: Transaction) => R, given: CallOptions | undefined): Write<R> {
    const options = check.options('options', given)
    check.callback('body', body ?? null)
    warnUnknownOptions(this.#database.logger, TRANSACTION, given)
    const completions = new Completions()
    let isDraining = false
    try {
      const committed = await this.#runner.run({
        options,
        site: callSite(this.run, this.#database.clock),
        body: (drafts) => {
          completions.beginRun()
          isDraining = false
          return body(this.#view(drafts, completions, () => (isDraining = true)))
        },
        commit: (parts, limits, isRetry, { maps }) => {
          this.#database.log.sendGathered() // it may have to be held
          return this.#commitBehind(isRetry ? [] : maps, { parts, isDraining }, limits)
        },
      })
      completions.committed()
      completions.end()
      return committed
    } catch (error) {
      completions.rejected(error)
      if (MosaikError.is(error, 'ERR_UNKNOWN') || options.signal?.aborted === true) void completions.decided().then(() => completions.end())
      else completions.end()
      throw error
    }
  }

  /** Commits after the writes that the `StarvationGuard` of these Maps is delaying, since those were called first. */
  #commitBehind(maps: Attempt<unknown>['maps'], commit: Commit, limits: CallOptions): Write<boolean> {
    const index = maps.findIndex(({ contention }) => contention.starvationGuard.isHolding)
    const holding = index < 0 ? undefined : maps[index]?.contention.starvationGuard
    return holding?.defer(limits, (left) => this.#commitBehind(maps.slice(index + 1), commit, left)) ?? this.#commit(commit, limits)
  }

  async #commit({ parts, isDraining }: Commit, limits: CallOptions): Write<boolean> {
    const database = this.#database
    const command = { method: 'transaction', args: [parts.map((part) => part.replica.addressed(part.command))] }
    if (isDraining) database.host.memory.jobCredit.waive(command.args)
    database.assertRoom(command)
    const { index, reply } = await database.submit(command, limits).catch((error: unknown) => {
      // The error's `commands` are in an internal form.
      throw error === limits.signal?.reason ? error : attachInput(error, undefined)
    })
    const committed = database.committed<boolean>(command.method, index, reply)
    const started = database.timersStarted()
    if (started !== undefined) await started
    return committed
  }

  #view(drafts: Drafts, completions: Completions, drains: () => void): Transaction {
    return {
      drains,
      in: (handle: unknown): never => {
        const slot = this.#own(CollectionHandle.replicaOf(handle), 'tx.in needs a handle').slot as Slot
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
        if (completions.has(attempt))
          throw invalid(`the transaction completes the job ${JSON.stringify(job.id)} twice; call tx.complete once`)
        if (attempt.isEnding && !completions.isAwaitedBy(attempt)) throw new MosaikError('ERR_LEASE_LOST', attemptEnded(job.id))
        // An invalid result fails the attempt too, like any other rejection from here on.
        completions.note(attempt, false)
        const { results } = reportedResult(job, result, registration.replica.machine.state.queue.elements)
        // What the worker has to report, such as progress or a timeout, must reach the log first.
        attempt.reportProgress()
        void registration.reported()
        drafts.add(replica, { method: 'report', args: registration.reportArguments([[job.id, job.serial, 'complete', results]], []) }, true)
        completions.note(attempt, true)
      },
    }
  }

  /** Returns `replica` if it is in this database. Otherwise it throws an error that begins with `need`. */
  #own(replica: LocalCopy<unknown> | undefined, need: string): LocalCopy<unknown> {
    if (replica?.host === this.#database.host) return replica
    const other = replica?.slot && (replica.host as DatabaseRuntime).root
    if (other?.ended !== undefined)
      throw new MosaikError('ERR_CLOSED', `${need} of an open database, but that of ${replica?.name} was closed; open the collection again`)
    const place = other === undefined ? 'is a standalone collection' : `is in another database (${other.name})`
    throw invalid(
      `${need} of the database ${this.#database.name}${replica === undefined ? '' : `, but ${replica.name} ${place}; open it in this database`}`,
    )
  }
}

/** Tracks the job attempts that a transaction completes with `tx.complete`, and makes them wait for the transaction's outcome. */
class Completions {
  /** The job attempts that any run of the body has passed to `tx.complete`, each with whether the latest run has completed it. */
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

  note(attempt: JobAttempt, isCompleted: boolean): void {
    ;(this.#attempts ??= new Map()).set(attempt, isCompleted)
    ;(attempt.transactions ??= new Set()).add((this.#ended ??= Promise.withResolvers()).promise)
  }

  committed(): void {
    this.#attempts?.forEach((isCompleted, attempt) => (attempt.hasCommitted ||= isCompleted))
  }

  /** A handler that ignores the error must not complete its job without the writes. */
  rejected(error: unknown): void {
    for (const attempt of this.#attempts?.keys() ?? []) attempt.rejection = { error }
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
