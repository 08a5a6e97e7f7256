import type { PackedStamp } from '../../../logic/stamps/stamp-table.ts'
import { type Columns, LazyColumns } from '../../../logic/structures/cursor.ts'
import type { RecordSlab } from './record-slab.ts'
import { commonLength, headOf, SIGN } from '../../../logic/structures/tree-node.ts'

/** Number of cells for each entry. */
const CELLS = 3
/** Step of the scan with which `find` narrows its binary search, in entries. */
const STRIDE = 4

/** A leaf of a `RecordTree`: the locations and stamps of consecutive entries, in key order. */
export class RecordPage {
  /** Identifies the tree that may modify this page in place. */
  readonly owner: object
  /** No key of this page is greater, and every key of the next page is. */
  bound: string
  stamps: PackedStamp[] = []
  /** For each entry its head (see `TreeNode`), slab and offset. One array costs a lookup fewer cache misses than three. */
  #cells: (number | RecordSlab)[] = []
  /** A prefix of all keys, which the heads skip, and its length. */
  #prefix = ''
  #skip = 0

  constructor(owner: object, bound: string) {
    this.owner = owner
    this.bound = bound
  }

  get size(): number {
    return (this.#cells.length / CELLS) | 0
  }

  /** Returns the index of `key`, or the complement (`~`) of the index at which it belongs. */
  find(key: string): number {
    const head = headOf(key, this.#skip)
    let low = 0
    let high = this.size
    // The processor overlaps the cache misses of a scan, but not those of a binary search.
    for (let at = STRIDE; at < high; at += STRIDE) {
      const other = this.#headAt(at)
      if (other < head) low = at + 1
      else if (other > head) high = at
    }
    while (low < high) {
      const middle = (low + high) >>> 1
      const other = this.#headAt(middle)
      let order = other < head ? -1 : 1
      if (other === head) order = this.slabAt(middle).compareKey(this.offsetAt(middle), key)
      if (order === 0) return middle
      if (order < 0) low = middle + 1
      else high = middle
    }
    if (commonLength(this.#prefix, key) === this.#skip) return ~low
    return key < this.#prefix ? ~0 : ~this.size
  }

  slabAt(index: number): RecordSlab {
    return this.#cells[CELLS * index + 1] as RecordSlab
  }

  offsetAt(index: number): number {
    return this.#cells[CELLS * index + 2] as number
  }

  place(index: number, slab: RecordSlab, offset: number): void {
    this.#cells[CELLS * index + 1] = slab
    this.#cells[CELLS * index + 2] = offset
  }

  /** Returns the index of the first key that is not below `key`. */
  lowerBound(key: string): number {
    const index = this.find(key)
    return index < 0 ? ~index : index
  }

  keyAt(index: number): string {
    return this.slabAt(index).keyAt(this.offsetAt(index))
  }

  valueAt(index: number): unknown {
    return this.slabAt(index).valueAt(this.offsetAt(index))
  }

  insert(index: number, key: string, slab: RecordSlab, offset: number, stamp: PackedStamp): void {
    const { size, stamps } = this
    if (size === 0) this.#setPrefix(key)
    else if (index === 0 || index === size) this.#shortenPrefix(commonLength(this.#prefix, key))
    if (index === size) this.#cells.push(headOf(key, this.#skip), slab, offset)
    else this.#cells.splice(CELLS * index, 0, headOf(key, this.#skip), slab, offset)
    for (let i = size; i > index; i--) stamps[i] = stamps[i - 1] as PackedStamp
    stamps[index] = stamp
  }

  remove(index: number): void {
    this.#cells.splice(CELLS * index, CELLS)
    this.stamps.splice(index, 1)
  }

  /** Returns a page with the entries from `from` to `to - 1`. */
  slice(owner: object, bound: string, from: number = 0, to: number = this.size): RecordPage {
    const page = new RecordPage(owner, bound)
    page.stamps = this.stamps.slice(from, to)
    page.#cells = this.#cells.slice(CELLS * from, CELLS * to)
    page.#setPrefix(this.#prefix)
    if (to > from && to - from < this.size) page.#lengthenPrefix()
    return page
  }

  /** Returns a page with the entries at `indexes`, which ascend, and a page with the others. */
  partition(owner: object, indexes: readonly number[]): [chosen: RecordPage, others: RecordPage] {
    const others = new RecordPage(owner, this.bound)
    if (indexes.length === this.size) return [this, others]
    const chosen = new RecordPage(owner, this.bound)
    for (let i = 0; i < this.size; i++) {
      const page = indexes[chosen.size] === i ? chosen : others
      page.#cells.push(this.#headAt(i), this.slabAt(i), this.offsetAt(i))
      page.stamps.push(this.stamps[i] as PackedStamp)
    }
    for (const page of [chosen, others]) page.#setPrefix(this.#prefix)
    return [chosen, others]
  }

  /** Returns the entries. Their keys and values are listed on first use. */
  columns<V>(): Columns<V> {
    const listKeys = (): string[] => this.stamps.map((_, index) => this.keyAt(index))
    const listValues = (): V[] => this.stamps.map((_, index) => this.valueAt(index) as V)
    return new LazyColumns(this.stamps, listKeys, listValues)
  }

  #headAt(index: number): number {
    return this.#cells[CELLS * index] as number
  }

  #setPrefix(prefix: string): void {
    this.#prefix = prefix
    this.#skip = prefix.length
  }

  /** Moves the end of the prefix into the heads. That needs no key, and reading keys misses the processor's cache. */
  #shortenPrefix(length: number): void {
    if (length === this.#skip) return
    const bits = 8 * (this.#skip - length)
    const front = headOf(this.#prefix, length)
    for (let i = 0; i < this.size; i++) this.#cells[CELLS * i] = bits >= 32 ? front : front | ((this.#headAt(i) ^ SIGN) >>> bits)
    this.#setPrefix(this.#prefix.slice(0, length))
  }

  /** Recomputes the prefix and the heads from the keys, if the first 16 bits of all heads are equal. */
  #lengthenPrefix(): void {
    if ((this.#headAt(0) ^ this.#headAt(this.size - 1)) >>> 16 !== 0) return
    const first = this.keyAt(0)
    this.#setPrefix(first.slice(0, commonLength(first, this.keyAt(this.size - 1))))
    for (let i = 0; i < this.size; i++) this.#cells[CELLS * i] = headOf(this.keyAt(i), this.#skip)
  }
}
