import { NO_STAMP } from './stamp-table.ts'
import type { PackedStamp } from './stamp-table.ts'

/** Neighbouring elements of a `Sequence`, as columns. A leaf never changes. */
export class Leaf<T> {
  readonly length: number
  readonly values: readonly T[]
  readonly stamps: readonly PackedStamp[]
  /** Stamp of each element's last swap. Undefined if no element was swapped. */
  readonly swaps: readonly PackedStamp[] | undefined

  constructor(values: readonly T[], stamps: readonly PackedStamp[], swaps?: readonly PackedStamp[]) {
    this.length = values.length
    this.values = values
    this.stamps = stamps
    this.swaps = swaps?.some((swap) => swap !== NO_STAMP) === true ? swaps : undefined
  }

  with(index: number, value: T, stamp: PackedStamp, swap: PackedStamp): Leaf<T> {
    const swaps = swap === NO_STAMP ? this.swaps : this.#allSwaps()
    return new Leaf(this.values.with(index, value), withStamp(this.stamps, index, stamp), swaps && withStamp(swaps, index, swap))
  }

  insert(index: number, value: T, stamp: PackedStamp): Leaf<T> {
    const { values, stamps, swaps } = this
    return new Leaf(values.toSpliced(index, 0, value), stamps.toSpliced(index, 0, stamp), swaps?.toSpliced(index, 0, NO_STAMP))
  }

  remove(index: number): Leaf<T> {
    return new Leaf(this.values.toSpliced(index, 1), this.stamps.toSpliced(index, 1), this.swaps?.toSpliced(index, 1))
  }

  slice(from: number, to?: number): Leaf<T> {
    return new Leaf(this.values.slice(from, to), this.stamps.slice(from, to), this.swaps?.slice(from, to))
  }

  concat(other: Leaf<T>): Leaf<T> {
    const swaps = (this.swaps ?? other.swaps) && this.#allSwaps().concat(other.#allSwaps())
    return new Leaf(this.values.concat(other.values), this.stamps.concat(other.stamps), swaps)
  }

  #allSwaps(): readonly PackedStamp[] {
    return this.swaps ?? this.stamps.map(() => NO_STAMP)
  }
}

/** Unlike `Array.prototype.with`, it keeps the doubles unboxed. */
function withStamp(column: readonly PackedStamp[], index: number, stamp: PackedStamp): PackedStamp[] {
  const copy = column.slice()
  copy[index] = stamp
  return copy
}
