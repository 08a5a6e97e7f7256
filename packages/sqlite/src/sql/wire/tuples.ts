/** Turns messages into the tuples of docs/protocol/sql.md, and back. Commands, replies and the queue are stored in that form. */
import { isNamed } from '../../logic/parameters.ts'
import { malformed, MAX_PARAMETERS, type SqlCommand, type SqlQuery, type Statement, type StoredWriters } from './messages.ts'

/** How a value is checked as it arrives, and converted in each direction. */
type Form = { fits(sent: unknown): boolean } & Record<Direction, (value: unknown) => unknown>
type Direction = 'encode' | 'decode'

const same = (value: unknown): unknown => value
const plain = (fits: Form['fits']): Form => ({ fits, encode: same, decode: same })
const orNull = ({ fits, encode, decode }: Form): Form => ({
  fits: (sent) => sent === null || fits(sent),
  encode: (value) => (value === null ? null : encode(value)),
  decode: (sent) => (sent === null ? null : decode(sent)),
})
const listOf = ({ fits, encode, decode }: Form): Form => ({
  fits: (sent) => Array.isArray(sent) && sent.every(fits),
  encode: (values) => (values as unknown[]).map(encode),
  decode: (sent) => (sent as unknown[]).map(decode),
})

/** An object that is sent as the list of its fields, in this order. */
function tupleOf(forms: Record<string, Form>): Form {
  const fields = Object.entries(forms).map(([name, form], at) => ({ name, at, ...form }))
  return {
    fits: (sent) => Array.isArray(sent) && sent.length === fields.length && fields.every(({ at, fits }) => fits(sent[at])),
    encode: (value) => fields.map(({ name, encode }) => encode((value as Record<string, unknown>)[name])),
    decode(sent) {
      const value: Record<string, unknown> = {}
      for (const { name, at, decode } of fields) value[name] = decode((sent as unknown[])[at])
      return value
    },
  }
}

export const typeOfTuple = (sent: unknown): unknown => (Array.isArray(sent) ? sent[0] : undefined)

/** A message whose first field names one of these types. The keys list the types that share a form. */
function oneOf(groups: Record<string, Record<string, Form>>): Form {
  const forms = new Map<unknown, Form>()
  for (const [types, fields] of Object.entries(groups))
    for (const type of types.split(' ')) forms.set(type, tupleOf({ type: ANY, ...fields }))
  return {
    fits: (sent) => forms.get(typeOfTuple(sent))?.fits(sent) === true,
    encode: (message) => forms.get((message as { type: string }).type)?.encode(message),
    decode: (sent) => forms.get(typeOfTuple(sent))?.decode(sent),
  }
}

function isParameter(value: unknown): boolean {
  if (typeof value === 'bigint') return BigInt.asIntN(64, value) === value
  return value === null || typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value) || value instanceof Uint8Array
}

function areParameters(value: unknown): boolean {
  const values = isNamed(value) ? Object.values(value) : value
  return Array.isArray(values) && values.length <= MAX_PARAMETERS && values.every(isParameter)
}

const ANY = plain(() => true)
const COUNT = plain((value) => Number.isSafeInteger(value) && (value as number) >= 0)
const NAME = plain((value) => typeof value === 'string' && value.length <= 128)
const FLAG = plain((value) => typeof value === 'boolean')
const SQL = plain((value) => typeof value === 'string' && !value.includes('\0'))
const WRITER = tupleOf({ client: NAME, number: COUNT })
const STATEMENT = tupleOf({ sql: SQL, args: plain(areParameters), now: plain(Number.isSafeInteger), seed: NAME })
const WRITE = { writer: WRITER, statements: listOf(STATEMENT) }
const TRANSACTIONS = listOf(listOf(STATEMENT))
const TRIAL = { ...WRITE, after: NAME, earlier: orNull(listOf(STATEMENT)) }
const PROBED = { 'write script': WRITE, migrate: { ...WRITE, since: orNull(COUNT) } }
const COMMAND = oneOf({
  ...PROBED,
  commit: WRITE,
  commits: { writer: WRITER, transactions: TRANSACTIONS, heir: orNull(WRITER) },
  'begin leave discard': { writer: WRITER },
  beat: { writer: WRITER, hasWorked: FLAG },
  stage: { writer: WRITER, number: COUNT, bytes: plain((value) => value instanceof Uint8Array) },
  load: { writer: WRITER, hash: NAME, mayReplace: FLAG },
  evict: { writer: WRITER, beats: COUNT },
})
const QUERY = oneOf({
  'try describe': TRIAL,
  follow: { ...TRIAL, base: NAME, before: orNull(TRANSACTIONS) },
  'read compile rehearse': { statements: listOf(STATEMENT) },
  'wait stalled': { writer: WRITER },
  'probe examine': { command: oneOf(PROBED) },
  places: { peer: NAME },
})
const RESULTS = listOf(tupleOf({ columns: ANY, types: ANY, rows: ANY, changes: ANY, rowid: ANY }))
const FAILURE = tupleOf({ code: ANY, message: ANY, statement: ANY })
const PROGRESS = tupleOf({ writer: WRITER, beats: ANY, worked: ANY })
const PLACE = tupleOf({ writer: WRITER, beats: ANY, worked: ANY, isTransaction: ANY })
const WRITERS = tupleOf({ places: listOf(PLACE), migrations: listOf(tupleOf({ index: ANY, fingerprint: ANY })) })

/** Converts the reply to a command, or the answer to a query. Only `places` is answered with a list. */
export function convertAnswer(direction: Direction, answer: unknown): unknown {
  if (typeof answer !== 'object' || answer instanceof Error) return answer
  if (Array.isArray(answer)) return answer.map(PROGRESS[direction])
  const copy: { results?: unknown; failure?: unknown; head?: unknown } = { ...answer }
  copy.results &&= RESULTS[direction](copy.results)
  copy.failure &&= FAILURE[direction](copy.failure)
  copy.head &&= PROGRESS[direction](copy.head)
  return copy
}

export const encodeCommand = (command: SqlCommand): unknown => COMMAND.encode(command)
export const decodeCommand = (sent: unknown): SqlCommand | Error =>
  COMMAND.fits(sent) ? (COMMAND.decode(sent) as SqlCommand) : malformed('command')
export const encodeQuery = (query: SqlQuery): unknown => QUERY.encode(query)
export const decodeQuery = (sent: unknown): SqlQuery | Error => (QUERY.fits(sent) ? (QUERY.decode(sent) as SqlQuery) : malformed('query'))
export const encodeStatement = (statement: Statement): unknown => STATEMENT.encode(statement)
export const encodeWriters = (writers: StoredWriters): string => JSON.stringify(WRITERS.encode(writers))
export const decodeWriters = (stored = '[[],[]]'): StoredWriters => WRITERS.decode(JSON.parse(stored)) as StoredWriters
