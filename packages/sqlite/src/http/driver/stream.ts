import type { Siblings } from '../../sql/driver/client.ts'
import type { OpenTransaction } from '../../sql/driver/transaction.ts'
import { RESULT_CODES, SqlError } from '../../sql/logic/errors.ts'
import type { SqlClient, SqlMode, SqlResultSet } from '../../sql/types.ts'
import { ProtocolError } from '../logic/errors.ts'
import type { Control, Step } from '../logic/units.ts'

const MAX_TEXTS = 256
const LOST =
  'the stream has lost its transaction and its stored texts: it was idle for 30 s, its node has stopped, a request was repeated, ' +
  'or a batch has failed; send ROLLBACK, and repeat the transaction'
const UNKNOWN = 'the stream was lost, so this COMMIT has stored nothing; if it is a repetition, read whether the first one has'

export const NO_RESULT = { columns: [], columnTypes: [], rows: [], rowsAffected: 0 } as unknown as SqlResultSet

export interface StreamHost {
  readonly siblings: Siblings
  /** Whether the node has begun to stop. */
  readonly isStopping: boolean
}

/** What a connection is in SQLite. Each of its calls has a client of its own, so streams share no state. */
export class SqlStream {
  readonly host: StreamHost
  /** Whether its statements fail until it ends its transaction, which is gone. */
  isLost: boolean
  isClosed = false
  areKeysOff: boolean
  transaction: OpenTransaction | undefined
  /** The stored texts by their ids. */
  readonly texts: Map<number, string> = new Map()
  /** Whether it stays lost, because its caller has gone or has repeated a request. */
  #isAbandoned = false

  constructor(host: StreamHost, isLost: boolean, areKeysOff: boolean) {
    this.host = host
    this.isLost = isLost
    this.areKeysOff = areKeysOff
  }

  get isAutocommit(): boolean {
    return this.transaction === undefined && !this.isLost
  }

  checkUsable(): void {
    if (this.isLost) throw new SqlError(RESULT_CODES.BUSY, LOST)
  }

  lose(): void {
    this.#rollBack()
    this.isLost = true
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
    if (control !== 'commit' && control !== 'rollback') this.checkUsable()
    if (sql === undefined) throw notStored(source)
    if (control === undefined) return await (this.transaction ?? (await this.client())).execute(sql, args)
    await this.#carryOut(control)
    return NO_RESULT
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
    if (!this.host.isStopping) this.transaction = (await (await this.client()).transaction(mode)) as OpenTransaction
    // Either may have become true while the transaction waited for its turn.
    if (this.host.isStopping || this.isLost) this.lose()
    this.checkUsable()
  }

  async #commit(): Promise<void> {
    const { transaction, isLost } = this
    this.transaction = undefined
    this.isLost = this.#isAbandoned
    if (isLost) throw new ProtocolError('ERR_UNKNOWN', UNKNOWN)
    if (transaction === undefined) throw new SqlError(RESULT_CODES.ERROR, 'cannot commit - no transaction is active')
    await transaction.commit()
  }

  #rollBack(): void {
    this.transaction?.close()
    this.transaction = undefined
    this.isLost = this.#isAbandoned
  }
}

export const notStored = (id: unknown): Error =>
  new ProtocolError('SQL_NOT_FOUND', `the stream has no text with the sql_id ${String(id)}; send store_sql first`)
