import { isBytes } from '../check/bytes.ts'
import { MosaikError } from '../check/error.ts'
import { withBuffers } from './buffers.ts'
import { cbor } from './cbor.ts'
import type { Codec, Datum, StandardIssue, StandardSchemaV1 } from './codec.ts'
import { createSlabAllocator } from './slab.ts'

const SHOWN_ISSUES = 5

/**
 * The codec of a payload type. Without one: CBOR, unchecked. A codec: itself, with its errors made uniform and its input and output copied. A schema: CBOR,
 * validated in both directions; `encode` sends the value given, `decode` answers what the schema makes of it.
 *
 * `general` is used instead of `cbor()`, also where that was given.
 *
 * What does not fit throws `ERR_INVALID_DATUM`, with `error.datum` the value (or the bytes that are none). A schema that
 * answers with a Promise throws `ERR_INVALID_OPTION` at its first use; what is neither schema nor codec, at once.
 */
export function datumCodec<T>(datum?: Datum<T>, general: Codec<unknown> = cbor()): Codec<T> {
  if (datum === undefined || datum === cbor()) return general as Codec<T>
  // arktype's types are functions: `'in'` and not `typeof` decides.
  if (isObject(datum) && '~standard' in datum) return schemaCodec(datum, general)
  if (isObject(datum) && isCodec(datum)) return guardedCodec(datum)
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    'a datum type is a Standard Schema (zod, valibot, arktype …) or a codec with encode and decode',
  )
}

/**
 * What a schema makes of a value. Throws `ERR_INVALID_DATUM` with `error.datum` the value, and `ERR_INVALID_OPTION` when the schema
 * answers with a Promise.
 */
export function validateDatum<T>(schema: StandardSchemaV1<unknown, T>, value: unknown): T {
  return guard(value, () => {
    const result = schema['~standard'].validate(value)
    if ('then' in result) {
      Promise.resolve(result).catch(() => {}) // its answer comes too late to matter
      throw new MosaikError(
        'ERR_INVALID_OPTION',
        `the ${schema['~standard'].vendor} schema validates asynchronously; use one that answers at once`,
      )
    }
    if (result.issues !== undefined) {
      throw new MosaikError('ERR_INVALID_DATUM', `the value does not fit its schema: ${describe(result.issues)}`, { datum: value })
    }
    return result.value
  })
}

/** Like `validateDatum`, for decoded data. Bytes are decoded as `Uint8Array`; a schema that rejects them gets Buffers instead. */
export function validateDecoded<T>(schema: StandardSchemaV1<unknown, T>, data: unknown): T {
  try {
    return validateDatum(schema, data)
  } catch (cause) {
    const buffers = withBuffers(data)
    return buffers === data ? rethrow(cause) : validateDatum(schema, buffers)
  }
}

function schemaCodec<T>(schema: StandardSchemaV1<unknown, T>, general: Codec<unknown>): Codec<T> {
  return {
    encode: (value) => (validateDatum(schema, value), general.encode(value)),
    decode: (received) => {
      const value = general.decode(received)
      try {
        return validateDecoded(schema, value)
      } catch (cause) {
        return asBigints(schema, received) ?? rethrow(cause)
      }
    },
  }
}

/** Bigints of the first release can look like numbers: the schema knows which they are. Undefined when they do not fit, either. */
function asBigints<T>(schema: StandardSchemaV1<unknown, T>, received: Uint8Array): T | undefined {
  try {
    return validateDecoded(schema, cbor({ compatible: true }).decode(received))
  } catch {
    return undefined
  }
}

function rethrow(cause: unknown): never {
  throw cause
}

function guardedCodec<T>(codec: Codec<T>): Codec<T> {
  const slabs = createSlabAllocator()
  return {
    encode: (value) => {
      const bytes = guard(value, () => codec.encode(value))
      if (isBytes(bytes)) return slabs.copy(bytes) // the codec may return the caller's bytes, or reuse its buffer
      throw new MosaikError('ERR_INVALID_DATUM', 'the codec did not answer a Uint8Array', { datum: value })
    },
    // The codec may return a view of its input, which would keep a network chunk alive, or let the application change a log entry.
    decode: (bytes) => guard(bytes, () => codec.decode(slabs.copy(bytes))),
  }
}

/** Runs code of the user's; what it throws becomes the one error that callers know. */
function guard<R>(datum: unknown, run: () => R): R {
  try {
    return run()
  } catch (cause) {
    if (MosaikError.is(cause, 'ERR_INVALID_DATUM') || MosaikError.is(cause, 'ERR_INVALID_OPTION')) throw cause
    throw new MosaikError('ERR_INVALID_DATUM', `the value does not fit: ${cause instanceof Error ? cause.message : String(cause)}`, {
      cause,
      datum,
    })
  }
}

function describe(issues: readonly StandardIssue[]): string {
  const shown = issues.slice(0, SHOWN_ISSUES).map(({ path, message }) => (path?.length ? `${pathText(path)}: ${message}` : message))
  const rest = issues.length - shown.length
  return shown.join('; ') + (rest > 0 ? `; and ${rest} more` : '')
}

function pathText(path: NonNullable<StandardIssue['path']>): string {
  return path
    .map((step) => (typeof step === 'object' ? step.key : step))
    .map((key, i) => (typeof key === 'number' ? `[${key}]` : `${i > 0 ? '.' : ''}${String(key)}`))
    .join('')
}

function isObject(value: unknown): value is object {
  return (typeof value === 'object' && value !== null) || typeof value === 'function'
}

function isCodec<T>(value: object): value is Codec<T> {
  const { encode, decode } = value as Partial<Codec<T>>
  return typeof encode === 'function' && typeof decode === 'function'
}
