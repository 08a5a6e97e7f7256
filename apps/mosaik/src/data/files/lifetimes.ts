/** The lifetimes of a Map's entries in files. An entry has either `ttl`, in ms from its import, or `expiresAt`, in Unix ms. */
import type { CollectionEntry } from '@mosaik/collections/internal'
import { valueAt } from '../values.ts'
import { type FilePosition, LineError } from './line-error.ts'

/** The field or column in which an export gives the time of expiry. The `$` tells it from a user's own fields. */
export const EXPIRES = '$expires'

/** The longest `ttl` of a Map. */
const MAX_TTL_MS = 36_500 * 86_400_000

/** Reads a time of expiry in ISO 8601. Nothing, null and empty text mean never. Throws a `LineError`. */
export function expiryAt(place: FilePosition, time: unknown): { readonly expiresAt?: number } {
  if (time === undefined || time === null || time === '') return {}
  if (typeof time !== 'string') throw new LineError(place, `the expiry ${JSON.stringify(time)} is not a time like 2026-01-31T12:00:00Z`)
  return { expiresAt: (valueAt(place, { $date: time }) as Date).getTime() }
}

export function isExpiring(entry: CollectionEntry): boolean {
  return 'ttl' in entry || 'expiresAt' in entry
}

/** Leaves out the entries that have expired at `now`, and gives each other entry with a lifetime the `ttl` that it has left. */
export function livingAt(entries: readonly CollectionEntry[], now: number): CollectionEntry[] {
  return entries.flatMap((entry) => {
    if (!isExpiring(entry)) return [entry]
    const { key, value, expiresAt, ttl = (expiresAt as number) - now } = entry
    return (ttl as number) > 0 ? [{ key, value, ttl: Math.min(Math.ceil(ttl as number), MAX_TTL_MS) }] : []
  })
}
