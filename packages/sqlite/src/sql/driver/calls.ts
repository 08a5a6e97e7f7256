import { type Endpoint, MosaikError } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import type { Group } from '@mosaik/raft'
import { RESULT_CODES, SqlError } from '../logic/errors.ts'
import { MigrationBasis } from '../logic/migration-basis.ts'
import type { IntMode } from '../logic/result-sets.ts'
import { MAX_PLACES } from '../logic/writers.ts'
import { isRead, parseInput } from './statements.ts'
import type { SqlMode } from '../types.ts'
import { POLL_MS, type SqlAnswers, type SqlCommand, type SqlQuery, type SqlReply, type Statement, type Writer } from '../wire/messages.ts'

const SQL_MODES = ['write', 'read', 'deferred'] as const

export type SqlGroup = Pick<Group<SqlCommand, SqlQuery, unknown, SqlReply>, 'execute' | 'query' | 'events'>

export const checkedMode = (mode: SqlMode | undefined): SqlMode => check.oneOf('mode', mode, SQL_MODES, { default: 'write' })

export function checkedList<Item>(statements: readonly Item[]): Item[] {
  if (Array.isArray(statements)) return [...(statements as Item[])]
  throw new TypeError(`statements is of the type ${typeof statements}; give a list`)
}

/** Builds and sends the calls of one client and its transactions. */
export class SqlCalls {
  readonly group: SqlGroup
  readonly endpoint: Endpoint
  readonly intMode: IntMode
  readonly isMember: boolean
  readonly basis: MigrationBasis = new MigrationBasis()
  /** Whether a command has found the group closed. */
  hasEnded = false
  readonly #client: string
  readonly #told = new Set<Promise<unknown>>()
  /** The writers whose `leave` was lost. */
  readonly #staying: Writer[] = []
  #writers = 0

  constructor(group: SqlGroup, endpoint: Endpoint, intMode: IntMode, isMember: boolean) {
    this.group = group
    this.endpoint = endpoint
    this.intMode = intMode
    this.isMember = isMember
    this.#client = `${endpoint.id} ${this.#random(2)}`
  }

  newWriter(): Writer {
    return [this.#client, ++this.#writers]
  }

  /** Checks the inputs, and gives each statement its time and seed. */
  statements(inputs: readonly unknown[], mode: SqlMode | 'script'): Statement[] {
    const now = Math.floor(this.endpoint.clock.now())
    const given = checkedList(inputs).flatMap((input) => parseInput(input, mode === 'script'))
    const statements = given.map(([sql, args]): Statement => [sql, args, now, this.#random(6)])
    const write = mode === 'read' ? statements.findIndex((one) => !isRead(one) && !/^(?:SAVEPOINT|RELEASE|ROLLBACK)\b/i.test(one[0])) : -1
    if (write < 0) return statements
    throw new SqlError(RESULT_CODES.READONLY, "attempt to write in the mode 'read'; use the mode 'write'", write)
  }

  send(command: SqlCommand): Promise<SqlReply> {
    return this.group.execute(command).then(({ reply }) => reply, throwAsSql)
  }

  /** Sends a command on which no outcome depends. `onEnd` learns whether it was lost for lack of a leader. */
  tell(command: SqlCommand, onEnd?: (isLost: boolean) => void): void {
    const onFailure = (error: Error): boolean => {
      this.hasEnded ||= MosaikError.is(error, 'ERR_CLOSED')
      this.endpoint.logger.debug("the SQL command '%s' has failed: %s", command[0], error.message)
      return MosaikError.is(error, 'ERR_OFFLINE') || MosaikError.is(error, 'ERR_UNKNOWN')
    }
    const told = this.group
      .execute(command)
      .then(() => false, onFailure)
      .then(onEnd)
      .finally(() => this.#told.delete(told))
    this.#told.add(told)
  }

  /** Gives up a writer's place, if necessary after an outage. */
  leave(writer: Writer): void {
    this.tell(['leave', writer], (isLost) => {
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
    this.endpoint.clock.after(POLL_MS, () => this.tell(['leave', first], onEnd))
  }

  /** Resolves when the commands of `tell` have ended. */
  told(): Promise<unknown> {
    return Promise.all(this.#told)
  }

  async ask<Query extends SqlQuery>(query: Query, options?: { consistency: 'weak' }): Promise<SqlAnswers[Query[0]]> {
    const round = query[0] === 'read' || query[0] === 'try' ? this.basis.onCall() : undefined
    const { result, index } = await this.group.query(query, options).catch(throwAsSql)
    const answer = (await result) as SqlAnswers[Query[0]]
    if (round !== undefined && typeof answer !== 'string') this.basis.onRead(round, index)
    return answer
  }

  #random(words: number): string {
    const bytes = Buffer.allocUnsafe(4 * words)
    for (let i = 0; i < words; i++) bytes.writeUInt32BE(this.endpoint.prng.uint32(), 4 * i)
    return bytes.toString('base64url')
  }
}

function throwAsSql(error: unknown): never {
  const { code, errcode } = Object((error as Error).cause) as { code?: unknown; errcode?: number }
  if (code === 'EBADMSG' && MosaikError.is(error, 'ERR_HANDLER_FAILED')) throw new SqlError(errcode ?? RESULT_CODES.CORRUPT, error.message)
  if (MosaikError.is(error, 'ERR_TOO_LARGE')) throw new SqlError(RESULT_CODES.TOOBIG, error.message)
  throw MosaikError.is(error, 'ERR_FULL') ? new SqlError(RESULT_CODES.FULL, error.message) : error
}
