import type { PreparedMerge, Steps } from '@mosaik/raft/internal'
import {
  NO_STAMP,
  packContent,
  type PackedStamp,
  type EntryStamp,
  type StampColumns,
  type StampTable,
} from '../../logic/stamps/stamp-table.ts'
import { LeafCursor } from '../../logic/structures/cursor.ts'
import { type Sequence, SequenceBuilder } from '../../logic/structures/sequence.ts'
import { decodeElement, type Element, encodeElement } from '../../logic/values/element.ts'
import { heapSizeOf } from '../../logic/values/heap-size.ts'
import { indexKey } from '../../logic/keys/index-key.ts'
import { contentNumber, type RecordEntry } from '../../machine/merge/records.ts'
import { type MergeContext, type Mergeable, StepBudget } from '../../machine/merge/context.ts'

// Merges two lineages of a Vec. Elements have no keys, so the merge identifies each by its stamp: the id of the write
// that added it, plus its position within that write. Elements with the same stamp have the same value.

/**
 * The status of a local element while the Vec of another (incoming) lineage is merged in:
 * - `LONE`: only the local Vec has the element.
 * - `SHARED`: both Vecs have it.
 * - `SWAPPED`: both have it, but the incoming lineage moved it with a swap that the local lineage has not seen.
 */
const LONE = 0
const SHARED = 1
const SWAPPED = 2
/** Placeholder index for an incoming element that the local Vec does not have. */
const ABSENT = -1
const FILTER_BITS = 16

interface VecStorage<T> {
  sequence: Sequence<T>
  valueBytes: number
}

export function mergeableVec<T>(state: VecStorage<T>, element: Element<T>): Mergeable<T> {
  const finder = new Finder()
  return {
    view: () => {
      const { sequence } = state
      return { size: sequence.length, columns: () => sequence.columns() }
    },
    encode: (value) => encodeElement(element, value),
    restamp: () => restamp(state, element),
    holds: (entries, table) => {
      const keys = entries.map(({ stamp }) => elementKey(stamp, table))
      const missing = finder.missing(state.sequence, keys)
      return keys.map((key) => !missing.has(key))
    },
    merge: (records, merge) => new VecMerge(state, element, merge).run(records),
  }
}

export function elementKey({ session, number, offset }: EntryStamp, table: StampTable): PackedStamp {
  return table.pack(session, number, offset, false)
}

function* restamp<T>(state: VecStorage<T>, element: Element<T>): Steps<void> {
  const [builder, counts, budget, firstKey] = [new SequenceBuilder<T>(), new NumberMap(), new StepBudget(), indexKey(0)]
  for (const value of state.sequence) {
    const bytes = encodeElement(element, value)
    const first = contentNumber(firstKey, bytes)
    const count = counts.get(first) ?? 0
    counts.set(first, count + 1)
    builder.push(value, packContent(count === 0 ? first : contentNumber(indexKey(count), bytes)), NO_STAMP)
    if (budget.isDue(bytes.length)) yield
  }
  state.sequence = builder.finish()
}

/**
 * Finds out which of the given elements a Vec lacks. An element is identified by its stamp, the id of the write that
 * stored it.
 *
 * Each call of `missing` scans the Vec. A full scan takes a few milliseconds per million elements, so each scan starts
 * where the previous one ended. Successive calls ask for elements in the Vec's order, so a scan usually finds all its
 * elements soon and can stop.
 */
export class Finder {
  #start = 0

  missing(
    sequence: { readonly length: number; columns(from: number): Iterable<StampColumns> },
    keys: readonly PackedStamp[],
  ): Set<PackedStamp> {
    const missing = new Set(keys)
    const filter = new Uint8Array(2 ** FILTER_BITS)
    for (const key of keys) filter[spread(key, FILTER_BITS)] = 1
    const start = Math.min(this.#start, sequence.length)
    for (const [from, to] of [
      [start, sequence.length],
      [0, start],
    ] as const) {
      // prettier-ignore
      let index = from
      for (const { stamps } of sequence.columns(from)) {
        if (index >= to || missing.size === 0) break
        for (let i = 0; i < stamps.length; i++) {
          const key = stamps[i] as PackedStamp
          if (filter[spread(key, FILTER_BITS)] === 1 && missing.delete(key)) this.#start = index + i + 1
        }
        index += stamps.length
      }
    }
    return missing
  }
}

/** A run of `length` consecutive incoming elements, to be inserted before the local element at index `before`. */
interface Run {
  readonly before: number
  readonly length: number
}

/**
 * Merges an incoming lineage's Vec into the local one in three passes: index the local elements, read the incoming
 * elements, and interleave the two.
 */
class VecMerge<T> {
  readonly #state: VecStorage<T>
  readonly #element: Element<T>
  readonly #merge: MergeContext
  readonly #ours: Sequence<T>
  readonly #indexByKey = new NumberMap()
  /**
   * The status of each element of the local Vec, by index:
   * - `LONE`: only the local Vec has the element.
   * - `SHARED`: the other lineage's Vec has it too.
   * - `SWAPPED`: both have it, but the other lineage has moved it with a `swap` that the local Vec has not seen.
   */
  readonly #marks: Uint8Array
  /**
   * The elements from the other lineage's Vec that the merge must insert into the local Vec, in the order that they
   * have in the other Vec. They are of two kinds: elements that the other lineage has added, and elements that it has
   * moved with a swap.
   */
  readonly #placed = new SequenceBuilder<T>()
  /**
   * The places in the local Vec at which the merge inserts the other lineage's elements (`#placed`), in ascending
   * order.
   *
   * For example, `{ before: 5, length: 2 }` inserts the next two elements of `#placed` before the local element at
   * index 5. Any elements of `#placed` that are left after the last place are appended to the Vec.
   */
  readonly #runs: Run[] = []
  #inRuns = 0
  /**
   * The position in the local Vec at which the next new elements from the other lineage's Vec are inserted.
   *
   * The merge reads the other Vec in order. When it reads an element that the local Vec has too, this position moves to
   * just after the local copy. The position never moves backwards.
   */
  #reached = 0

  constructor(state: VecStorage<T>, element: Element<T>, merge: MergeContext) {
    this.#state = state
    this.#element = element
    this.#merge = merge
    this.#ours = state.sequence
    this.#marks = new Uint8Array(state.sequence.length)
  }

  *run(records: Iterable<Uint8Array>): Steps<PreparedMerge> {
    const { budget } = this.#merge
    for (let index = 0, cursor = new LeafCursor(this.#ours.columns()); !cursor.isDone; index++, cursor.next()) {
      this.#indexByKey.set(cursor.stamp, index)
      if (budget.isDue()) yield
    }
    for (const record of records) {
      for (const theirs of this.#merge.read(record)) {
        this.#read(theirs)
        if (budget.isDue()) yield
      }
      if (budget.isDue(record.length)) yield
    }
    const merged = yield* this.#interleave()
    const next = { sequence: merged, valueBytes: 0 }
    for (const value of merged) {
      const bytes = heapSizeOf(value)
      next.valueBytes += bytes
      if (budget.isDue(bytes)) yield
    }
    return { isChanged: yield* differ(this.#ours, merged, budget), commit: () => Object.assign(this.#state, next) }
  }

  #read({ stamp, swap, key: text, value }: RecordEntry): void {
    const merge = this.#merge
    const key = elementKey(stamp, merge.table)
    const index = this.#indexByKey.get(key)
    const isRepeated = index !== undefined && (index === ABSENT || this.#marks[index] !== LONE)
    if (isRepeated || text !== undefined) return merge.leaveOut()
    const packedSwap = swap === undefined ? NO_STAMP : merge.table.pack(swap.session, swap.number, 0, false)
    if (index === undefined) {
      const isNew = value !== undefined && merge.isNewToUs(stamp)
      const decoded = isNew ? merge.decode((misfit) => decodeElement(this.#element, value, misfit)) : undefined
      if (decoded === undefined) return merge.drop(stamp)
      this.#indexByKey.set(key, ABSENT)
      this.#placed.push(decoded.value, key, packedSwap)
    } else if (swap !== undefined && merge.isNewToUs(swap)) {
      this.#marks[index] = SWAPPED
      this.#placed.push(this.#ours.get(index) as T, key, packedSwap)
    } else {
      this.#marks[index] = SHARED
      const length = this.#placed.length - this.#inRuns
      if (length > 0) this.#runs.push({ before: this.#reached, length })
      this.#inRuns += length
      this.#reached = Math.max(this.#reached, index + 1)
    }
  }

  *#interleave(): Steps<Sequence<T>> {
    const merge = this.#merge
    const merged = new SequenceBuilder<T>()
    const [ours, placed] = [new LeafCursor(this.#ours.columns()), new LeafCursor(this.#placed.finish().columns())]
    this.#runs.push({ before: this.#ours.length, length: this.#placed.length - this.#inRuns })
    let index = 0
    for (const { before, length } of this.#runs) {
      for (; index < before; index++, ours.next()) {
        if (this.#marks[index] === SHARED || (this.#marks[index] === LONE && this.#keepsLone(ours.stamp))) {
          merged.push(ours.value, ours.stamp, ours.swap)
        }
        if (merge.budget.isDue()) yield
      }
      for (let i = 0; i < length; i++, placed.next()) {
        merged.push(placed.value, placed.stamp, placed.swap)
        if (merge.budget.isDue()) yield
      }
    }
    return merged.finish()
  }

  #keepsLone(key: PackedStamp): boolean {
    const stamp = this.#merge.table.unpack(key)
    if (this.#merge.keepsLone(stamp)) return true
    this.#merge.drop(stamp)
    return false
  }
}

function* differ<T>(first: Sequence<T>, second: Sequence<T>, budget: StepBudget): Steps<boolean> {
  if (first.length !== second.length) return true
  for (const [a, b] = [new LeafCursor(first.columns()), new LeafCursor(second.columns())]; !a.isDone; a.next(), b.next()) {
    if (a.stamp !== b.stamp || a.swap !== b.swap) return true
    if (budget.isDue()) yield
  }
  return false
}

const SHARD_BITS = 8

/** Hashes the low 32 bits of an integer to `bits` bits. */
function spread(key: number, bits: number): number {
  return Math.imul(key, 0x9e37_79b1) >>> (32 - bits)
}

/**
 * A map of integers, sharded so that it grows in small steps. A single `Map` with a million entries blocks for tens of
 * milliseconds when it doubles.
 */
export class NumberMap {
  readonly #shards: (Map<number, number> | undefined)[] = Array.from({ length: 2 ** SHARD_BITS })

  get(key: number): number | undefined {
    return this.#shards[spread(key, SHARD_BITS)]?.get(key)
  }

  set(key: number, value: number): void {
    const shard = (this.#shards[spread(key, SHARD_BITS)] ??= new Map())
    shard.set(key, value)
  }
}
