import { canonical, type CanonicalValue, decodeCanonical, MosaikError } from '@mosaik/core'
import { compileCriteria, type Matcher, MAX_DEPTH } from '../logic/criteria.ts'
import { MAX_CRITERIA_BYTES } from './protocol.ts'

/** A consumer's `where` filter, encoded for sending. Equal filters have the same `key`. */
export interface EncodedCriteria {
  readonly bytes: Uint8Array
  readonly key: string
}

/**
 * Validates and encodes a consumer's `where` filter. Returns undefined if the filter is missing or empty, and throws
 * `ERR_INVALID_OPTION` if it is invalid. A field set to `undefined` counts as invalid, since it would silently match
 * everything.
 */
export function resolveWhere(where: unknown): EncodedCriteria | undefined {
  if (where === undefined) return undefined
  const missing = pathOfUndefined(where, 'where')
  if (missing !== undefined) {
    throw new MosaikError('ERR_INVALID_OPTION', `${missing} is undefined; set it to a value, or leave it out to match any value`, {
      value: where,
    })
  }
  try {
    const bytes = canonical(where as CanonicalValue)
    readWhere(bytes)
    const key = Buffer.from(bytes).toString('base64')
    return Object.keys(where as object).length === 0 ? undefined : { bytes, key }
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new MosaikError('ERR_INVALID_OPTION', `the \`where\` filter is invalid: ${why}`, { cause, value: where })
  }
}

/**
 * Decodes a consumer's criteria into a matcher. Returns undefined if there are none. Throws `ERR_PROTOCOL` if they are
 * malformed or too large.
 */
export function readWhere(bytes: Uint8Array): Matcher | undefined {
  if (bytes.length === 0) return undefined
  if (bytes.length > MAX_CRITERIA_BYTES)
    throw new MosaikError(
      'ERR_PROTOCOL',
      `the encoded \`where\` filter has ${bytes.length} bytes; at most ${MAX_CRITERIA_BYTES} are allowed`,
    )
  return compileCriteria(decodeCanonical(bytes, { depth: MAX_DEPTH + 4 }))
}

/** Returns the path of the first undefined value in the criteria. */
function pathOfUndefined(value: unknown, path: string, depth: number = 0): string | undefined {
  if (value === undefined) return path
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value) || depth > MAX_DEPTH) return undefined
  for (const [key, inner] of Object.entries(value)) {
    const found = pathOfUndefined(inner, Array.isArray(value) ? `${path}[${key}]` : `${path}.${key}`, depth + 1)
    if (found !== undefined) return found
  }
  return undefined
}
