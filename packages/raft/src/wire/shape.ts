import { isPeerId, isUniqueId, MosaikError } from '@mosaik/core'
import type { CanonicalValue, PeerId, UniqueId } from '@mosaik/core'

/** Looks at a value that came from outside and answers it with its type, or throws `ERR_PROTOCOL` naming what is wrong. */
export interface Shape<T> {
  (value: unknown, what: string): T
  /** The field may be absent. */
  readonly isOptional?: true
}

const MAX_TEXT = 256
const INCARNATION = /^[0-9a-f]{16}$/

/** `ERR_PROTOCOL` for what is not malformed but of a later version: a message is dropped, and an entry means that this member is too old. */
export class UnsupportedError extends MosaikError {
  constructor(what: string) {
    super('ERR_PROTOCOL', `${what} is of a later version; upgrade this member`)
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

/** 16 hex digits. */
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

/** `undefined` travels as null. */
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
 * These fields. Others are ignored: a later version may add what is of use to those who know it. What every member must know to have the same
 * state is never such a field, but a new kind of entry or a new section of the state.
 */
export function record<T extends object>(fields: Fields<T>): Shape<T> {
  const names = Object.keys(fields) as (keyof T & string)[]
  return (value, what) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value) || value instanceof Uint8Array) throw malformed(what)
    const from = value as Record<string, unknown>
    const result: Record<string, unknown> = {}
    for (const name of names) {
      if (Object.hasOwn(from, name)) result[name] = fields[name](from[name], `${what}.${name}`)
      else if (fields[name].isOptional !== true) throw malformed(`${what}: no ${name}`)
    }
    return result as T
  }
}

/** For the canonical encoder: `undefined` becomes null, in fields that `record` then finds again. */
export function toCanonical(value: unknown): CanonicalValue {
  if (value === undefined) return null
  if (Array.isArray(value)) return value.map(toCanonical)
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value as CanonicalValue
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, toCanonical(field)]))
}
