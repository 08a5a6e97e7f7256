import { hash } from 'node:crypto'
import { cbor } from '@mosaik/core'
import { splitStatements } from '../../logic/sql-text.ts'
import { checkScriptSize } from '../logic/call-size.ts'
import { RESULT_CODES, SqlError } from '../logic/errors.ts'
import { throwIfFailed } from '../logic/explanations.ts'
import { resultSetsOf } from '../logic/result-sets.ts'
import type { SqlArguments, SqlResultSet, SqlStatement, SqlTransaction } from '../types.ts'
import type { Outcome, Statement, StatementResult } from '../wire/messages.ts'
import { encodeStatement } from '../wire/tuples.ts'
import type { SqlCalls } from './calls.ts'
import { writeRefusal } from './reading-only.ts'
import { isRead, isSavepointStep, NO_STATEMENT } from './statements.ts'
import { type TracedTransaction, traceStatements } from './tracing.ts'
import { translate } from './translation.ts'

/** Maximum size of the statements of one transaction, all of which it may have to repeat. */
const MAX_BYTES = 256 * 1024
const TOO_LONG = `the statements of a transaction with a read-only key may have ${MAX_BYTES} bytes in all; split it, or use batch()`
const CHANGED = 'a write has changed rows that this read-only transaction has read; repeat it, or send its statements in one batch()'

/**
 * The transaction of a client that may only read. It takes no place among the writers, so they can change the database between its
 * statements. It then repeats its earlier reads in one query with the new one. If their results are the same as before, all its
 * results belong to one state. Otherwise it fails with `SQLITE_BUSY`.
 */
export class ReadTransaction implements SqlTransaction {
  readonly #calls: SqlCalls
  readonly #areKeysOff: boolean
  readonly #traced: TracedTransaction | undefined
  readonly #onClosed: () => void
  /** The statements that have succeeded, and the hashes of their results. */
  readonly #reads: { readonly statement: Statement; readonly digest: string }[] = []
  #bytes = 0
  /** A log index that is not later than the state in which all `#reads` had their results. */
  #since = 0
  #last: Promise<unknown> = Promise.resolve()
  #failure: SqlError | undefined
  #isClosed = false

  constructor(calls: SqlCalls, areKeysOff: boolean, traced: TracedTransaction | undefined, onClosed: () => void) {
    this.#calls = calls
    this.#areKeysOff = areKeysOff
    this.#traced = traced
    this.#onClosed = onClosed
  }

  get closed(): boolean {
    return this.#isClosed
  }

  async execute(statement: SqlStatement, args?: SqlArguments): Promise<SqlResultSet> {
    return (await this.batch([typeof statement === 'string' ? [statement, args] : statement]))[0] as SqlResultSet
  }

  async batch(inputs: readonly SqlStatement[]): Promise<SqlResultSet[]> {
    const statements = this.#calls.statements(inputs, 'write')
    const run = async (): Promise<SqlResultSet[]> => resultSetsOf(await this.#run(statements), statements, this.#calls.rowForm)
    return await traceStatements(statements, run, this.#traced?.trace)
  }

  async executeMultiple(script: string): Promise<void> {
    if (typeof script !== 'string') throw new TypeError(`the script is of the type ${typeof script}; pass a string`)
    checkScriptSize(script)
    const statements = this.#calls.statements(splitStatements(script), 'write')
    await traceStatements(statements, async () => throwIfFailed(await this.#run(statements), statements, 'batch'), this.#traced?.trace)
  }

  async describe(statement: Statement): Promise<Outcome> {
    return (await this.#ask('compile', [statement])).outcome
  }

  async commit(): Promise<void> {
    this.#checkOpen()
    this.#end()
    await this.#last
    if (this.#failure === undefined) return this.#traced?.end('commit')
    this.#traced?.fail(this.#failure)
    throw this.#failure
  }

  rollback(): Promise<void> {
    this.close()
    return Promise.resolve()
  }

  close(): void {
    if (this.#isClosed) return
    this.#traced?.end('rollback')
    this.#end()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.rollback()
  }

  #end(): void {
    this.#isClosed = true
    this.#onClosed()
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new SqlError('TRANSACTION_CLOSED', 'the transaction has ended; await its statements before it ends')
  }

  #run(given: readonly Statement[]): Promise<Outcome> {
    this.#checkOpen()
    if (!given.every((one) => isRead(one) || isSavepointStep(one))) throw writeRefusal()
    const reads = given.map((one) => (isRead(one) ? one : { ...one, sql: NO_STATEMENT, args: [] }))
    const { statements, restore } = translate(this.#calls, reads, 'query', this.#areKeysOff)
    const bytes = this.#bytes + cbor().encode(statements.map(encodeStatement)).length
    if (bytes > MAX_BYTES) throw new SqlError(RESULT_CODES.TOOBIG, TOO_LONG)
    this.#bytes = bytes
    const outcome = this.#last.then(() => this.#step(statements))
    this.#last = outcome.catch(() => {}) // the caller gets the error
    return outcome.then(restore)
  }

  async #step(statements: readonly Statement[]): Promise<Outcome> {
    if (this.#failure !== undefined) throw this.#failure
    const outcome = (await this.#readIfUnchanged(statements)) ?? (await this.#readWithEarlier(statements))
    for (const [i, result] of outcome.results.entries())
      this.#reads.push({ statement: statements[i] as Statement, digest: digestOf(result) })
    return outcome
  }

  /** Returns undefined if the log has grown. A member may run a query after the index that it reports, so a second one gets the index. */
  async #readIfUnchanged(statements: readonly Statement[]): Promise<Outcome | undefined> {
    if (this.#reads.length === 0) return undefined
    const { outcome, index } = await this.#ask('read', statements)
    if (index !== this.#since) return undefined
    const later = await this.#ask('read', [])
    return later.index === this.#since ? outcome : undefined
  }

  async #readWithEarlier(statements: readonly Statement[]): Promise<Outcome> {
    const earlier = this.#reads
    const { outcome, index } = await this.#ask('read', [...earlier.map(({ statement }) => statement), ...statements])
    const { results, failure } = outcome
    const isSame = results.length >= earlier.length && earlier.every(({ digest }, i) => digest === digestOf(results[i] as StatementResult))
    if (!isSame) {
      this.#failure = new SqlError(RESULT_CODES.BUSY, CHANGED)
      throw this.#failure
    }
    this.#since = index
    const own = results.slice(earlier.length)
    if (failure === undefined) return { results: own }
    return { results: own, failure: { ...failure, statement: failure.statement === null ? null : failure.statement - earlier.length } }
  }

  async #ask(type: 'read' | 'compile', statements: readonly Statement[]): Promise<{ outcome: Outcome; index: number }> {
    for (;;) {
      const { answer, index } = await this.#calls.askAt({ type, statements })
      if (answer !== 'resend') return { outcome: answer, index }
    }
  }
}

function digestOf({ columns, rows }: StatementResult): string {
  return hash('sha256', cbor().encode([columns, rows]))
}
