import { MosaikError } from '../check/error.ts'
import { withReason } from '../check/error-reason.ts'
import { dataForm, NotData, Sequence } from './data-form.ts'
import { TooLarge } from './size-limit.ts'

/**
 * Thrown for a value that is nested too deeply or has a cycle. The error message names the whole value rather than a
 * path within it.
 */
export class TooDeep extends NotData {
  constructor(depth: number) {
    super(`is nested deeper than ${depth} levels, or contains itself`)
  }
}

const MAX_STEPS = 64
/** As a literal, this pattern would load Unicode tables while the module is parsed. */
const NAME = String.raw`^[\p{ID_Start}$_][\p{ID_Continue}$]*$`

/**
 * Builds the `ERR_INVALID_DATUM` or `ERR_TOO_LARGE` error for a value that could not be encoded. `encode` is the encoder that
 * failed, and `cause` is the error that it threw.
 *
 * `what` starts the error message, and `name` is what the message calls the value. For example, `what` =
 * `cannot be sent` and `name` = `value` may give `cannot be sent: value.total is a Promise`.
 */
export function refusal(what: string, name: string, value: unknown, encode: (value: unknown) => unknown, cause: unknown): MosaikError {
  if (cause instanceof TooLarge) return new MosaikError('ERR_TOO_LARGE', `${what}: ${name} ${cause.message}`, { datum: value })
  const message = `${what}: ${explain(value, name, encode, cause)}`
  const error = new MosaikError('ERR_INVALID_DATUM', message, { datum: value, ...(!(cause instanceof NotData) && { cause }) })
  return withReason(error, cause instanceof TooDeep ? 'too-deep' : undefined)
}

/**
 * Describes which part of a rejected value cannot be encoded, and why, as in `value.total is a Promise`. To find that
 * part, it tries to encode each part separately. The encoders therefore do not have to track paths.
 */
function explain(value: unknown, name: string, encode: (value: unknown) => unknown, failure: unknown): string {
  let path = name
  let part = value
  let cause = failure
  for (let step = 0; step < MAX_STEPS && !(cause instanceof TooDeep || cause instanceof TooLarge); step++) {
    const inner = firstFailure(part, encode)
    if (inner === undefined) break
    path += inner.step
    part = inner.part
    cause = inner.cause
  }
  return cause instanceof NotData ? `${path} ${cause.message}` : `${path}: ${cause instanceof Error ? cause.message : String(cause)}`
}

interface Failure {
  readonly step: string
  readonly part: unknown
  readonly cause: unknown
}

function firstFailure(value: unknown, encode: (value: unknown) => unknown): Failure | undefined {
  try {
    for (const [step, part] of partsOf(value)) {
      const cause = failureOf(part, encode)
      if (cause !== undefined) return { step, part, cause }
    }
  } catch {
    // Listing the value's parts failed, so the value itself is at fault: it cannot be encoded, or one of its getters
    // throws.
  }
  return undefined
}

function failureOf(value: unknown, encode: (value: unknown) => unknown): unknown {
  try {
    encode(value)
    return undefined
  } catch (cause) {
    return cause ?? 'unknown'
  }
}

function* partsOf(value: unknown): Generator<readonly [step: string, part: unknown], void> {
  if (typeof value !== 'object' || value === null) return
  const form = dataForm(value)
  if (Array.isArray(form)) {
    for (let i = 0; i < form.length; i++) yield [`[${i}]`, form[i]]
  } else if (form instanceof Sequence) {
    let i = 0
    for (const each of form) yield [`[${i++}]`, each]
  } else if (form instanceof Map) {
    for (const [key, each] of form) {
      yield ['.keys()', key]
      yield [stepToKey(key), each]
    }
  } else if (form instanceof Set) {
    for (const each of form) yield ['.values()', each]
  } else if (!ArrayBuffer.isView(form)) {
    for (const [name, each] of Object.entries(form)) {
      // Skip undefined properties, which cannot be the cause of an encoding error.
      if (each !== undefined) yield [stepToField(name), each]
    }
  }
}

export function stepToKey(key: unknown): string {
  return `.get(${typeof key === 'string' ? JSON.stringify(key) : String(typeof key === 'object' ? '…' : key)})`
}

export function stepToField(name: string): string {
  return new RegExp(NAME, 'u').test(name) ? `.${name}` : `[${JSON.stringify(name)}]`
}
