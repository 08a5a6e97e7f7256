/** Reads the times in a saved snapshot. docs/protocol/time-and-leases.md lists its sections. */
import { decodeCanonical } from '@mosaik/core'
import { type PackedItems, type StoredItem, unpackItems } from '../machine/packed-items.ts'
import { timerOf } from '../machine/time/timekeeper.ts'
import type { Timer } from '../machine/time/timers.ts'
import type { SavedSnapshot } from './format.ts'

const TIMERS = 0x80
const MARKS = 0x82
const COUNTERS = 0x83

/** Yields the items of one section, without the first byte of their keys. */
export function sectionOf(extra: PackedItems, prefix: number): IteratorObject<StoredItem> {
  return unpackItems(extra).flatMap(([key, value]) => (key[0] === prefix ? [[key.subarray(1), value] as const] : []))
}

export class SavedTimes {
  /** The replicated time of the snapshot. Releases before 0.14 do not save that of a database, which is then at least this. */
  readonly now: number
  readonly isExact: boolean
  /** The timers by their keys, read as Latin-1. */
  readonly timers: ReadonlyMap<string, Timer>
  readonly #marks: readonly (readonly [end: number, at: number])[]

  constructor({ extra, databaseTime }: Omit<SavedSnapshot, 'items'>) {
    const numbersIn = (prefix: number): number[][] =>
      Array.from(sectionOf(extra, prefix), ([, value]) => decodeCanonical(value) as number[])
    const [[ownTime = 0] = []] = numbersIn(COUNTERS)
    this.timers = new Map(sectionOf(extra, TIMERS).map(([key, value]) => [key.toString('latin1'), timerOf('', decodeCanonical(value))]))
    this.#marks = numbersIn(MARKS) as [number, number][]
    this.isExact = databaseTime !== undefined || ownTime > 0
    this.now = databaseTime ?? this.#marks.reduce((latest, [, at]) => Math.max(latest, at), ownTime)
  }

  /** Returns the ms that a timer had left. It may be negative. */
  leftOf({ ms, due = this.now + ms }: Timer): number {
    return Math.min(ms, due - this.now)
  }

  /** Returns the position below which the items are older than `maxAge`, `ms` after the snapshot. */
  expiredBelow(maxAge: number, ms: number): number {
    return this.#marks.findLast(([, at]) => at + maxAge < this.now + ms)?.[0] ?? 0
  }
}
