import { canonical, type CanonicalValue, decodeCanonical } from '@mosaik/core'
import { invalidDatum } from '../../../logic/invalid.ts'
import type { MapCounter, Share } from '../logic/counter.ts'
import type { WriteId } from '../../../logic/stamps/stamp-table.ts'
import { asArray } from '../../../logic/values/argument.ts'

/**
 * A *note* holds what a merge must know about a Map's entry besides its value and its stamp (the id of the write that stored it).
 * docs/protocol/map.md has the encoding.
 */
export interface MapNote {
  readonly counter: MapCounter | undefined
  /** The entry's whole `ttl` in ms, or 0 if it has none. */
  readonly ttl: number
  readonly isLeased: boolean
}

export const NO_NOTE: MapNote = { counter: undefined, ttl: 0, isLeased: false }

/** Returns undefined for an entry that needs no note. */
export function encodeNote({ counter, ttl, isLeased }: MapNote): Uint8Array | undefined {
  if (counter === undefined && ttl === 0 && !isLeased) return undefined
  const { base, shares = [] } = counter ?? {}
  const sums = shares.map(({ session, number, sum }) => [session, number, sum])
  return canonical([ttl, isLeased, base === undefined ? null : [base.session, base.number], sums])
}

/** Throws if the note is malformed. */
export function decodeNote(bytes: Uint8Array | undefined): MapNote {
  if (bytes === undefined) return NO_NOTE
  const [ttl, isLeased, base = null, sums = null] = asArray(decodeCanonical(bytes), 'note', 4, 4)
  const shares = asArray(sums, 'shares').map(shareOf)
  const counter = shares.length === 0 ? undefined : { base: base === null ? undefined : stampOf(asArray(base, 'base', 2, 2)), shares }
  return { counter, ttl: countOf(ttl), isLeased: isLeased === true }
}

function shareOf(data: CanonicalValue): Share {
  const fields = asArray(data, 'share', 3, 3)
  const [, , sum] = fields
  if (typeof sum !== 'number') throw invalidDatum('note: the sum of a share must be a number', sum)
  return { ...stampOf(fields), sum }
}

function stampOf([session, number]: readonly CanonicalValue[]): WriteId {
  if (typeof session !== 'string') throw invalidDatum('note: a session must be text', session)
  return { session, number: countOf(number) }
}

function countOf(data: unknown): number {
  if (Number.isSafeInteger(data) && (data as number) >= 0) return data as number
  throw invalidDatum('note: expected an integer of at least 0', data)
}
