import type { DatabaseSync } from 'node:sqlite'
import { MosaikError } from '@mosaik/core'
import { localFailure } from './runtime.ts'

/** Tells a call's error from a failure of this member, and keeps the failure. */
export class Failures {
  /** See `DiskStateMachine.queryFailure`. */
  queryFailure: Error | undefined
  readonly #db: DatabaseSync
  readonly #path: string
  #failure: Error | undefined

  constructor(db: DatabaseSync, path: string) {
    this.#db = db
    this.#path = path
  }

  /** Throws if this member has failed, even if the user's code has caught that error. */
  throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure
    if (!this.#db.isTransaction)
      throw new MosaikError('ERR_STORAGE', `SQLite has ended the transaction of ${this.#path}; restart this member`)
  }

  /** Stops the member with `error`. */
  fail(error: Error): never {
    this.#failure = error
    throw error
  }

  /** Runs work outside a command. If it fails, the member must return to its checkpoint. */
  orFail<Result>(work: () => Result): Result {
    try {
      return work()
    } catch (error) {
      this.#failure ??= localFailure(error, this.#path) ?? (error as Error)
      throw (this.queryFailure = this.#failure)
    }
  }

  /** Returns the failure that a statement's error stands for, unless all members get that error. A query or a trial is local. */
  classify(error: unknown, isLocal: boolean): Error | undefined {
    const failure = localFailure(error, this.#path)
    if (!isLocal || !this.#db.isTransaction) this.#failure ??= failure
    if (isLocal) this.queryFailure = this.#failure ?? (MosaikError.is(failure) ? failure : this.queryFailure)
    return failure
  }
}
