import { type Endpoint, MosaikError, type WaitOptions } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import { cutsTextAtNul } from '../../driver/runtime.ts'
import { RESULT_CODES, SqlError } from '../logic/errors.ts'
import { importError, positionNote } from '../logic/explanations.ts'
import { MigrationBasis } from '../logic/migration-basis.ts'
import type { IntMode, RowForm } from '../logic/result-sets.ts'
import { MAX_PLACES } from '../logic/writers.ts'
import { checkRoomForRows } from './result-room.ts'
import { type GivenStatement, isRead, isSavepointStep, parseInputs, type Place } from './statements.ts'
import type { SqlMode } from '../types.ts'
import { type Outcome, POLL_MS, type SqlAnswers, type SqlCommand, type SqlQuery, type SqlReply, storedCount } from '../wire/messages.ts'
import type { Statement, TransactionWrites, WriteCommand, Writer } from '../wire/messages.ts'
import { convertAnswer, encodeCommand, encodeQuery } from '../wire/tuples.ts'

const SQL_MODES = ['write', 'read', 'deferred'] as const

type AskOptions = { readonly consistency: 'weak' } | WaitOptions

/** What a client needs of its group. */
export interface SqlGroup {
  /** True if the group refuses all writes of this client. */
  readonly isReader?: boolean
  /** The level of the state that this node has. */
  readonly level?: number
  execute(command: unknown): Promise<{ readonly reply: unknown }>
  query(query: unknown, options?: AskOptions): Promise<{ readonly result: unknown; readonly index: number }>
  close(): Promise<void>
}

/** `openTestSql` has only a part of an endpoint. */
type SqlNode = Endpoint | (Pick<Endpoint, 'clock' | 'prng' | 'logger'> & { readonly id: string })

const CUT_TEXT =
  'an argument has a NUL character, and this runtime reads a text only up to that character; pass the value as bytes, or use Node'

const hasNul = ({ args }: GivenStatement): boolean => Object.values(args).some((value) => typeof value === 'string' && value.includes('\0'))

export const checkedIntMode = (mode: IntMode | undefined): IntMode =>
  check.oneOf('intMode', mode ?? 'number', ['number', 'bigint', 'string'] as const)

export const checkedMode = (mode: SqlMode | undefined): SqlMode => check.oneOf('mode', mode, SQL_MODES, { default: 'write' })

export function checkedList<Item>(statements: readonly Item[]): Item[] {
  if (Array.isArray(statements)) return [...(statements as Item[])]
  throw new TypeError(`statements is of the type ${typeof statements}; pass a list`)
}

/** Builds and sends the calls of one client and its transactions. */
export class SqlCalls {
  readonly group: SqlGroup
  readonly endpoint: SqlNode
  readonly rowForm: RowForm
  readonly isMember: boolean
  readonly basis: MigrationBasis = new MigrationBasis()
  /** Whether a command has found the group closed. */
  hasEnded = false
  /** Each gets the statements of a write or commit that may have been applied. */
  readonly writeListeners: Set<(statements: readonly Statement[], outcome: 'stored' | 'unknown') => void> = new Set()
  readonly #client: string
  readonly #told = new Set<Promise<unknown>>()
  /** The writers whose `leave` was lost. */
  readonly #staying: Writer[] = []
  #writers = 0
  readonly #refusesNul = cutsTextAtNul()

  constructor(group: SqlGroup, endpoint: SqlNode, rowForm: RowForm, isMember: boolean) {
    this.group = group
    this.endpoint = endpoint
    this.rowForm = rowForm
    this.isMember = isMember
    this.#client = `${endpoint.id} ${this.#random(2)}`
  }

  newWriter(): Writer {
    return { client: this.#client, number: ++this.#writers }
  }

  /** Checks the inputs, and gives each statement its time and seed. */
  statements(inputs: readonly unknown[], mode: SqlMode, place: Place = 'batch'): Statement[] {
    const statements = this.stamped(parseInputs(checkedList(inputs), place).flat())
    const write = mode === 'read' ? statements.findIndex((one) => !isRead(one) && !isSavepointStep(one)) : -1
    if (write < 0) return statements
    const note = positionNote(statements[write]?.sql ?? '', write, statements.length)
    throw new SqlError(RESULT_CODES.READONLY, `attempt to write in the mode 'read'; use the mode 'write'${note}`, write)
  }

  stamped(given: readonly GivenStatement[]): Statement[] {
    if (this.#refusesNul && given.some(hasNul)) throw new RangeError(CUT_TEXT)
    const now = Math.floor(this.endpoint.clock.now())
    return given.map(({ sql, args }): Statement => ({ sql, args, now, seed: this.#random(6) }))
  }

  send(command: SqlCommand): Promise<SqlReply> {
    return this.group.execute(encodeCommand(command)).then(
      (sent) => {
        const reply = convertAnswer('decode', sent.reply) as SqlReply
        if (typeof reply !== 'string') this.#announce(transactionsOf(command).slice(0, storedCount(reply)), 'stored')
        return reply
      },
      (error: Error) => {
        if (MosaikError.is(error, 'ERR_UNKNOWN')) this.#announce(transactionsOf(command), 'unknown')
        return throwAsSql(error, command)
      },
    )
  }

  #announce(transactions: TransactionWrites, outcome: 'stored' | 'unknown'): void {
    for (const listener of this.writeListeners) for (const statements of transactions) listener(statements, outcome)
  }

  /** Sends a command on which no outcome depends. `onEnd` learns whether it was lost for lack of a leader. */
  tell(command: SqlCommand, onEnd?: (isLost: boolean) => void): void {
    const onFailure = (error: Error): boolean => {
      this.hasEnded ||= MosaikError.is(error, 'ERR_CLOSED')
      this.endpoint.logger.debug("the SQL command '%s' has failed: %s", command.type, error.message)
      return MosaikError.is(error, 'ERR_OFFLINE') || MosaikError.is(error, 'ERR_UNKNOWN')
    }
    const sent = this.group.execute(encodeCommand(command))
    this.track(sent.then(() => false, onFailure).then(onEnd))
  }

  /** Makes `told` wait for a command, whose promise must not reject. */
  track(ended: Promise<unknown>): void {
    const told = ended.finally(() => this.#told.delete(told))
    this.#told.add(told)
  }

  /** Gives up a writer's place, if necessary after an outage. */
  leave(writer: Writer): void {
    this.tell({ type: 'leave', writer }, (isLost) => {
      if (!isLost || this.#staying.length >= MAX_PLACES) return
      if (this.#staying.push(writer) === 1) this.#leaveLater(writer)
    })
  }

  /** Repeats one `leave` until the group takes commands again, and then the others. */
  #leaveLater(first: Writer): void {
    const onEnd = (isLost: boolean): void => {
      if (isLost) this.#leaveLater(first)
      else for (const writer of this.#staying.splice(0).slice(1)) this.leave(writer)
    }
    this.endpoint.clock.after(POLL_MS, () => this.tell({ type: 'leave', writer: first }, onEnd))
  }

  /** Resolves when the commands of `tell` and `track` have ended. */
  told(): Promise<unknown> {
    return Promise.all(this.#told)
  }

  async ask<Query extends SqlQuery>(query: Query, options?: AskOptions): Promise<SqlAnswers[Query['type']]> {
    return (await this.askAt(query, options)).answer
  }

  /** Like `ask`, with the log index that the member had applied when it took the query. */
  async askAt<Query extends SqlQuery>(query: Query, options?: AskOptions): Promise<{ answer: SqlAnswers[Query['type']]; index: number }> {
    const round = query.type === 'read' || query.type === 'try' || query.type === 'follow' ? this.basis.onCall() : undefined
    const { result, index } = await this.group.query(encodeQuery(query), options).catch(throwAsSql)
    const answer = convertAnswer('decode', await result) as SqlAnswers[Query['type']]
    if (round !== undefined && typeof answer !== 'string') {
      checkRoomForRows(answer as Outcome, this.rowForm)
      this.basis.onRead(round, index)
      this.basis.onSeen(index, this.endpoint.clock.monotonic())
    }
    return { answer, index }
  }

  #random(words: number): string {
    const bytes = Buffer.allocUnsafe(4 * words)
    for (let i = 0; i < words; i++) bytes.writeUInt32BE(this.endpoint.prng.uint32(), 4 * i)
    return bytes.toString('base64url')
  }
}

function transactionsOf(command: SqlCommand): TransactionWrites {
  if (command.type === 'commits') return command.transactions
  return command.type === 'write' || command.type === 'commit' ? [command.statements] : []
}

/** A dump can be too large although its text is not. */
function tooLarge({ message }: Error, { type, statements = [] }: Partial<WriteCommand> = {}): SqlError {
  if (statements.length < 2) return new SqlError(RESULT_CODES.TOOBIG, message)
  const problem = `${message}. It has ${statements.length} statements, and each takes about 50 bytes beside its text`
  return type === 'script' || type === 'migrate' ? importError(RESULT_CODES.TOOBIG, problem) : new SqlError(RESULT_CODES.TOOBIG, problem)
}

function throwAsSql(error: unknown, command?: SqlCommand): never {
  const { code, errcode } = Object((error as Error).cause) as { code?: unknown; errcode?: number }
  if (code === 'EBADMSG' && MosaikError.is(error, 'ERR_HANDLER_FAILED')) throw new SqlError(errcode ?? RESULT_CODES.CORRUPT, error.message)
  if (MosaikError.is(error, 'ERR_TOO_LARGE')) throw tooLarge(error, command as WriteCommand | undefined)
  throw MosaikError.is(error, 'ERR_FULL') ? new SqlError(RESULT_CODES.FULL, error.message) : error
}
