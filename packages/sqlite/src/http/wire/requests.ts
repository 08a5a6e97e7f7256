/** Reads the JSON of libSQL's protocol, Hrana. Unknown fields are ignored, and null stands for an absent one. */
import { ProtocolError } from '../logic/errors.ts'

/** Most requests and steps in one body, and most statements in a sequence. One command of 16 MiB holds fewer. */
export const MAX_STEPS = 262_144
/** The part of an unread body in which its baton is sought. */
export const LEADING_BYTES = 256
const MAX_CONDITION_DEPTH = 64
/** Limits of a body's lists and objects, which take far more memory than their text. Valid requests stay below both. */
const NESTING = { levels: 256, count: 2 ** 21 }
const [QUOTE, BACKSLASH, OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = Buffer.from('"\\[]{}')
const UTF8 = new TextDecoder('utf-8', { fatal: true })

export type BodyKind = 'pipeline' | 'cursor'
type Argument = null | string | number | bigint | Uint8Array
/** A text, or the id under which the stream has stored one. */
export type SqlSource = string | number

export type Condition =
  | { readonly type: 'ok' | 'error'; readonly step: number }
  | { readonly type: 'not'; readonly cond: Condition }
  | { readonly type: 'and' | 'or'; readonly conds: readonly Condition[] }
  | { readonly type: 'is_autocommit' }

export interface GivenStep {
  readonly source: SqlSource
  readonly args: readonly Argument[] | Readonly<Record<string, Argument>>
  readonly wantsRows: boolean
  readonly condition: Condition | undefined
}

export type StreamRequest =
  | { readonly type: 'close' | 'get_autocommit' }
  | { readonly type: 'execute' | 'batch'; readonly steps: readonly GivenStep[] }
  | { readonly type: 'sequence' | 'describe'; readonly source: SqlSource }
  | { readonly type: 'store_sql'; readonly id: number; readonly sql: string }
  | { readonly type: 'close_sql'; readonly id: number }

export type JsonObject = Readonly<Record<string, unknown>>

/** The message omits the value, which may be large or private. */
function malformed(name: string, wanted: string): never {
  throw new ProtocolError('MALFORMED_REQUEST', `${name} is not ${wanted}; send the JSON of libSQL's protocol, version 2 or 3`)
}

const objectAt = (name: string, value: unknown): JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as JsonObject) : malformed(name, 'an object')
const listAt = (name: string, value: unknown): readonly unknown[] => (Array.isArray(value) ? value : malformed(name, 'a list'))
const textAt = (name: string, value: unknown): string => (typeof value === 'string' ? value : malformed(name, 'a text'))
const idAt = (value: unknown): number => (Number.isSafeInteger(value) ? (value as number) : malformed('sql_id', 'a whole number'))

function checkNesting(bytes: Uint8Array): void {
  let levels = 0
  let count = 0
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes[i]
    if (byte === QUOTE) {
      for (i++; i < bytes.length && bytes[i] !== QUOTE; i++) if (bytes[i] === BACKSLASH) i++
    } else if (byte === CLOSE_LIST || byte === CLOSE_OBJECT) levels--
    else if (byte === OPEN_LIST || byte === OPEN_OBJECT) {
      if (++levels > NESTING.levels) malformed('the body', `within ${NESTING.levels} levels`)
      if (++count > NESTING.count) malformed('the body', `within ${NESTING.count} lists and objects`)
    }
  }
}

export function parseBody(bytes: Uint8Array): JsonObject {
  checkNesting(bytes)
  let body: unknown
  try {
    body = JSON.parse(UTF8.decode(bytes))
  } catch {
    malformed('the body', 'JSON in UTF-8')
  }
  return objectAt('the body', body)
}

export const batonIn = ({ baton = null }: JsonObject): string | null => (baton === null ? null : textAt('baton', baton))

/** Finds the baton in the first bytes of a body that is not read, where libSQL's clients put it. */
export const leadingBaton = (start: Uint8Array): string | null =>
  /^\s*\{\s*"baton"\s*:\s*"([^"]*)"/.exec(Buffer.from(start).toString())?.[1] ?? null

/** A cursor is one request of the type `batch`. */
export function requestsIn(body: JsonObject, kind: BodyKind): StreamRequest[] {
  const given = kind === 'cursor' ? [{ type: 'batch', batch: body['batch'] }] : listAt('requests', body['requests'])
  let count = 0
  return given.map((one) => {
    const request = requestOf(objectAt('a request', one))
    count += request.type === 'batch' ? Math.max(1, request.steps.length) : 1
    if (count <= MAX_STEPS) return request
    throw new ProtocolError('SQLITE_TOOBIG', `the body has over ${MAX_STEPS} requests and steps; split it`, 413)
  })
}

function requestOf(request: JsonObject): StreamRequest {
  const { type } = request
  if (type === 'close' || type === 'get_autocommit') return { type }
  if (type === 'execute') return { type, steps: [stepOf({ stmt: request['stmt'] }, 0)] }
  if (type === 'batch') return { type, steps: listAt('steps', objectAt('batch', request['batch'])['steps']).map(stepOf) }
  if (type === 'sequence' || type === 'describe') return { type, source: sourceOf(request) }
  if (type === 'store_sql') return { type, id: idAt(request['sql_id']), sql: textAt('sql', request['sql']) }
  if (type === 'close_sql') return { type, id: idAt(request['sql_id']) }
  return malformed('the type of a request', 'known')
}

function sourceOf({ sql = null, sql_id: id = null }: JsonObject): SqlSource {
  if (id === null) return textAt('sql', sql)
  return sql === null ? idAt(id) : malformed('sql', 'allowed beside sql_id')
}

function stepOf(step: unknown, index: number): GivenStep {
  const { stmt, condition = null } = objectAt('a step', step)
  const statement = objectAt('stmt', stmt)
  const args = listAt('args', statement['args'] ?? []).map(argumentOf)
  const named = listAt('named_args', statement['named_args'] ?? []).map((one): [string, Argument] => {
    const { name, value } = objectAt('a named argument', one)
    return [textAt('the name of an argument', name), argumentOf(value)]
  })
  if (args.length > 0 && named.length > 0) malformed('named_args', 'allowed beside args')
  return {
    source: sourceOf(statement),
    args: named.length > 0 ? Object.fromEntries(named) : args,
    wantsRows: statement['want_rows'] !== false,
    condition: condition === null ? undefined : conditionOf(condition, index, 1),
  }
}

function conditionOf(given: unknown, index: number, depth: number): Condition {
  if (depth > MAX_CONDITION_DEPTH) malformed('a condition', `within ${MAX_CONDITION_DEPTH} levels`)
  const { type, step, cond, conds } = objectAt('a condition', given)
  if (type === 'is_autocommit') return { type }
  if (type === 'not') return { type, cond: conditionOf(cond, index, depth + 1) }
  if (type === 'and' || type === 'or') return { type, conds: listAt('conds', conds).map((one) => conditionOf(one, index, depth + 1)) }
  if (type !== 'ok' && type !== 'error') return malformed('the type of a condition', 'known')
  const isEarlier = typeof step === 'number' && Number.isInteger(step) && step >= 0 && step < index
  return isEarlier ? { type, step } : malformed('the step of a condition', 'an earlier one')
}

function argumentOf(given: unknown): Argument {
  const { type, value, base64 } = objectAt('a value', given)
  if (type === 'null') return null
  if (type === 'text') return textAt('a text value', value)
  // JSON has null for a number that is not finite. That fails only its statement.
  if (type === 'float') return typeof value === 'number' || value === null ? (value ?? Number.NaN) : malformed('a float', 'a number')
  if (type === 'integer')
    return typeof value === 'string' && /^-?\d{1,19}$/.test(value) ? BigInt(value) : malformed('an integer', 'a text of 1 to 19 digits')
  if (type !== 'blob') return malformed('the type of a value', 'known')
  const text = textAt('base64', base64).replace(/={1,2}$/, '')
  return /[^A-Za-z\d+/]/.test(text) || text.length % 4 === 1 ? malformed('a blob', 'Base64') : Buffer.from(text, 'base64')
}
