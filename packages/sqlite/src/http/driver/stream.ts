import { reasonOfError } from '@mosaik/core/internal'
import type { Siblings } from '../../sql/driver/client.ts'
import type { ReadTransaction } from '../../sql/driver/read-transaction.ts'
import { isRead } from '../../sql/driver/statements.ts'
import type { OpenTransaction } from '../../sql/driver/transaction.ts'
import { callTooLarge, exceedsCall } from '../../sql/logic/call-size.ts'
import { RESULT_CODES, SqlError } from '../../sql/logic/errors.ts'
import { statementsIn } from '../../sql/logic/scanned-texts.ts'
import type { SqlClient, SqlMode, SqlResultSet } from '../../sql/types.ts'
import { missingArgument } from '../logic/arguments.ts'
import { IMPORT_ADVICE, ProtocolError } from '../logic/errors.ts'
import type { Control, Step } from '../logic/units.ts'
import type { Loss } from '../wire/batons.ts'

const MAX_TEXTS = 256
const LOST =
  'the stream has lost its transaction and its stored texts: it was idle for 30 s, its node has stopped, a request was repeated, ' +
  'or a batch has failed; send ROLLBACK, and repeat the transaction'
const UNKNOWN = 'the stream was lost, so this COMMIT has stored nothing; if it is a repetition, read whether the first one has'
const TOO_LARGE = `the transaction was rolled back, because a write exceeded a limit of size; end it, and split it. ${IMPORT_ADVICE}`
const STOPPING = 'this node is stopping, so no transaction has begun; repeat BEGIN'
const NOT_BEGUN = 'the statement has not run, because an earlier BEGIN of its request has failed; repeat the transaction'

export const NO_RESULT = { columns: [], columnTypes: [], rows: [], rowsAffected: 0 } as unknown as SqlResultSet

export interface StreamHost {
  readonly siblings: Siblings
  /** Whether the node has begun to stop. */
  readonly isStopping: boolean
}

/** What a connection is in SQLite. Each of its calls has a client of its own, so streams share no state. */
export class SqlStream {
  readonly host: StreamHost
  /** Defined while its statements fail until it ends its transaction, which is gone. */
  loss: Loss | undefined
  /** Whether a BEGIN of the running HTTP request has failed. The statements after it were meant for its transaction. */
  hasBeginFailed = false
  isClosed = false
  areKeysOff: boolean
  transaction: OpenTransaction | ReadTransaction | undefined
  /** The stored texts by their ids. */
  readonly texts: Map<number, string> = new Map()
  /** Whether it stays lost, because its caller has gone or has repeated a request. */
  #isAbandoned = false

  constructor(host: StreamHost, loss: Loss | undefined, areKeysOff: boolean) {
    this.host = host
    this.loss = loss
    this.areKeysOff = areKeysOff
  }

  get isAutocommit(): boolean {
    return this.transaction === undefined && this.loss === undefined
  }

  checkUsable(): void {
    if (this.loss === 'too-large') throw new SqlError(RESULT_CODES.TOOBIG, TOO_LARGE)
    if (this.loss === 'lost') throw new SqlError(RESULT_CODES.BUSY, LOST)
  }

  lose(loss: Loss = 'lost'): void {
    this.#rollBack()
    this.loss = loss
  }

  /** Throws the error of these texts. If it refuses a write for its size, the transaction ends, because some clients would commit the rest. */
  fail(error: unknown, texts: readonly string[]): never {
    if (this.transaction !== undefined && isSizeRefusal(error) && texts.some(mayWrite)) this.lose('too-large')
    throw error
  }

  /** Refuses a text that is too large to be split into its statements. */
  checkSize(text: string): void {
    if (exceedsCall(text)) this.fail(callTooLarge(), [text])
  }

  abandon(): void {
    this.#isAbandoned = true
    this.lose()
  }

  close(): void {
    this.#rollBack()
    this.isClosed = true
  }

  store(id: number, sql: string): void {
    if (this.texts.has(id)) throw new ProtocolError('SQL_ID_IN_USE', `the stream has a text with the sql_id ${id}; send close_sql first`)
    if (this.texts.size >= MAX_TEXTS)
      throw new ProtocolError('SQL_STORE_TOO_MANY', `the stream has stored ${MAX_TEXTS} texts already; send close_sql first`)
    this.texts.set(id, sql)
  }

  async client(): Promise<SqlClient> {
    const client = this.host.siblings.open()
    if (this.areKeysOff) await client.execute('PRAGMA foreign_keys = OFF')
    return client
  }

  async execute({ source, sql, args, control }: Step): Promise<SqlResultSet> {
    if (this.hasBeginFailed && control !== 'rollback' && control !== 'keys on') throw new SqlError(RESULT_CODES.BUSY, NOT_BEGUN)
    if (control !== 'commit' && control !== 'rollback') this.checkUsable()
    if (sql === undefined) throw notStored(source)
    if (control !== undefined) {
      await this.#carryOut(control)
      return NO_RESULT
    }
    const missing = missingArgument(sql, args)
    if (missing !== undefined) throw missing
    return await (this.transaction ?? (await this.client())).execute(sql, args).catch((error: unknown) => this.fail(error, [sql]))
  }

  async #carryOut(control: Control): Promise<void> {
    if (control === 'rollback') this.#rollBack()
    else if (control === 'commit') await this.#commit()
    else if (control === 'begin' || control === 'begin read') await this.#begin(control === 'begin' ? 'write' : 'read')
    // SQLite ignores the pragma within a transaction.
    else if (this.isAutocommit) this.areKeysOff = control === 'keys off'
  }

  async #begin(mode: SqlMode): Promise<void> {
    if (!this.isAutocommit) throw new SqlError(RESULT_CODES.ERROR, 'cannot start a transaction within a transaction')
    try {
      if (!this.host.isStopping) this.transaction = (await (await this.client()).transaction(mode)) as OpenTransaction | ReadTransaction
      // Either may have happened while the transaction waited for its turn.
      this.checkUsable()
      if (this.host.isStopping) throw new SqlError(RESULT_CODES.BUSY, STOPPING)
    } catch (error) {
      // The stream stays in autocommit, because no driver sends ROLLBACK after a BEGIN that has failed.
      this.#rollBack()
      this.hasBeginFailed = true
      throw error
    }
  }

  async #commit(): Promise<void> {
    const { transaction, loss } = this
    this.#endTransaction()
    if (loss === 'too-large') throw new SqlError(RESULT_CODES.TOOBIG, TOO_LARGE)
    if (loss === 'lost') throw new ProtocolError('ERR_UNKNOWN', UNKNOWN)
    if (transaction === undefined) throw new SqlError(RESULT_CODES.ERROR, 'cannot commit - no transaction is active')
    await transaction.commit()
  }

  #rollBack(): void {
    this.transaction?.close()
    this.#endTransaction()
  }

  #endTransaction(): void {
    this.transaction = undefined
    this.loss = this.#isAbandoned ? 'lost' : undefined
  }
}

export const mayWrite = (text: string): boolean => exceedsCall(text) || statementsIn(text).some((statement) => !isRead(statement))

/** SQLite uses the same code for a value that is too long. That error fails only its statement, as it does on a file. */
export const isSizeRefusal = (error: unknown): boolean =>
  error instanceof SqlError && error.rawCode === RESULT_CODES.TOOBIG && reasonOfError(error) !== 'long-value'

export const notStored = (id: unknown): Error =>
  new ProtocolError('SQL_NOT_FOUND', `the stream has no text with the sql_id ${String(id)}; send store_sql first`)
