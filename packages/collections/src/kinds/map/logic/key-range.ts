import { MosaikError } from '@mosaik/core'
import { check } from '@mosaik/core/internal'
import type { KeyRange } from '../types.ts'
import { keyText } from '../../../logic/keys/key-text.ts'

/** The encoded keys (see `keyText`) from `from` up to but without `to`. */
export interface KeyInterval {
  readonly from: string
  readonly to: string
}

/** A character that sorts after all characters of an encoded text, since UTF-8 never uses the byte 0xff. */
const LAST = '\xff'
const FIRST = '\0'
export const ALL_KEYS: KeyInterval = { from: FIRST, to: LAST }
const ALL_TEXTS: KeyInterval = { from: '\0t', to: LAST }
const ALL_NUMBERS: KeyInterval = { from: '\0n', to: '\0o' }

/**
 * Returns the encoded keys that satisfy all parts of a range, or `ALL_KEYS` itself if the range has no bound. Throws
 * `ERR_INVALID_OPTION`.
 */
export function intervalOf<K>({ prefix, from, to, fromExclusive, toInclusive }: KeyRange<K>): KeyInterval {
  // The next string after a key is that key with a zero byte appended.
  const afterFrom = check.boolean('fromExclusive', fromExclusive, { default: false }) ? FIRST : ''
  const afterTo = check.boolean('toInclusive', toInclusive, { default: false }) ? FIRST : ''
  const parts: KeyInterval[] = []
  if (prefix !== undefined) {
    const text = boundOf('prefix', check.text<string>('prefix', prefix, { min: 0 }))
    parts.push(prefix === '' ? ALL_TEXTS : { from: text, to: text + LAST })
  }
  if (from !== undefined) parts.push({ ...keysLike(from), from: boundOf('from', from) + afterFrom })
  if (to !== undefined) parts.push({ ...keysLike(to), to: boundOf('to', to) + afterTo })
  return parts.reduce((a, b) => ({ from: a.from > b.from ? a.from : b.from, to: a.to < b.to ? a.to : b.to }), ALL_KEYS)
}

export function isWithin({ from, to }: KeyInterval, text: string): boolean {
  return text >= from && text < to
}

function keysLike(bound: string | number): KeyInterval {
  return typeof bound === 'number' ? ALL_NUMBERS : ALL_TEXTS
}

function boundOf(name: string, bound: unknown): string {
  if (typeof bound === 'string' ? bound.isWellFormed() : typeof bound === 'number' && !Number.isNaN(bound)) return keyText(bound as string)
  const given = typeof bound === 'string' ? 'text with a lone surrogate' : Number.isNaN(bound) ? 'NaN' : `of the type ${typeof bound}`
  throw new MosaikError('ERR_INVALID_OPTION', `${name} is ${given}; only well-formed text and numbers have an order, so use such keys`, {
    value: bound,
  })
}
