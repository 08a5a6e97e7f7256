import { isPeerId, isUniqueId, MosaikError } from '@mosaik/core'
import type { CanonicalValue, PeerId, UniqueId } from '@mosaik/core'

/**
 * Validates an untrusted value and returns it typed. Throws `ERR_PROTOCOL`, with `what` as the name of the invalid
 * field.
 */
export interface Shape<T> {
  (value: unknown, what: string): T
  /** Whether the field may be absent from its record. */
  readonly isOptional?: true
}

const MAX_TEXT = 256
const INCARNATION = /^[0-9a-f]{16}$/

/**
 * An `ERR_PROTOCOL` error for input that is well formed but belongs to a later version. An unsupported message is
 * dropped. An unsupported log entry stops the member until it is upgraded.
 */
export class UnsupportedError extends MosaikError {
  constructor(what: string) {
    super('ERR_PROTOCOL', `${what} is understood only by a later version of Mosaik; upgrade this member`)
  }
}

export function malformed(what: string): MosaikError {
  return new MosaikError('ERR_PROTOCOL', `malformed ${what}`)
}

export const count: Shape<number> = (value, what) => {
  if (!Number.isSafeInteger(value) || (value as number) < 0) throw malformed(what)
  return value as number
}

export const flag: Shape<boolean> = (value, what) => {
  if (typeof value !== 'boolean') throw malformed(what)
  return value
}

export const text: Shape<string> = (value, what) => {
  if (typeof value !== 'string' || value.length > MAX_TEXT) throw malformed(what)
  return value
}

export const bytes: Shape<Uint8Array> = (value, what) => {
  if (!(value instanceof Uint8Array)) throw malformed(what)
  return value
}

export const uniqueIdShape: Shape<UniqueId> = (value, what) => {
  if (typeof value !== 'string' || !isUniqueId(value)) throw malformed(what)
  return value
}

export const peerIdShape: Shape<PeerId> = (value, what) => {
  if (typeof value !== 'string' || !isPeerId(value)) throw malformed(what)
  return value
}

/** An incarnation id: 16 lower-case hex digits. */
export const incarnationShape: Shape<string> = (value, what) => {
  if (typeof value !== 'string' || !INCARNATION.test(value)) throw malformed(what)
  return value
}

export function oneOf<T>(...allowed: readonly T[]): Shape<T> {
  return (value, what) => {
    if (!allowed.includes(value as T)) throw malformed(what)
    return value as T
  }
}

/** Returns a validator that accepts the same values as `shape`, and also null, which is how `undefined` is encoded. */
export function maybe<T>(shape: Shape<T>): Shape<T | undefined> {
  return (value, what) => (value === null ? undefined : shape(value, what))
}

export function optional<T>(shape: Shape<T>): Shape<T> {
  return Object.assign((value: unknown, what: string) => shape(value, what), { isOptional: true as const })
}

export function listOf<T>(shape: Shape<T>, max: number): Shape<readonly T[]> {
  return (value, what) => {
    if (!Array.isArray(value) || value.length > max) throw malformed(what)
    return value.map((item, i) => shape(item, `${what}[${i}]`))
  }
}

type Fields<T> = { readonly [K in keyof T]-?: Shape<T[K]> }

/**
 * Returns a validator for a CBOR map with these fields. Unknown fields are ignored, so that later versions can add
 * optional information.
 *
 * Such an added field must not affect the replicated state, because older versions would ignore it. Add a new kind of
 * log entry or a new section of the state instead.
 */
export function struct<T extends object>(fields: Fields<T>): Shape<T> {
  const names = Object.keys(fields) as (keyof T & string)[]
  return (value, what) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value) || value instanceof Uint8Array) throw malformed(what)
    const from = value as Record<string, unknown>
    const result: Record<string, unknown> = {}
    for (const name of names) {
      if (Object.hasOwn(from, name)) result[name] = fields[name](from[name], `${what}.${name}`)
      else if (fields[name].isOptional !== true) throw malformed(`${what}: the required field ${name} is missing`)
    }
    return result as T
  }
}

/** Prepares a value for the canonical CBOR encoder by replacing `undefined` with null, recursively. */
export function toCanonical(value: unknown): CanonicalValue {
  if (value === undefined) return null
  if (Array.isArray(value)) return value.map(toCanonical)
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value as CanonicalValue
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, toCanonical(field)]))
}
