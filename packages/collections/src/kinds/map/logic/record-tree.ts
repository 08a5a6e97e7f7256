import { NO_STAMP, type PackedStamp } from '../../../logic/stamps/stamp-table.ts'
import type { Columns } from '../../../logic/structures/cursor.ts'
import type { StampedTree } from '../../../logic/structures/key-tree.ts'
import { RecordPage } from './record-page.ts'
import { RecordSlab } from './record-slab.ts'
import { SortedTree } from '../../../logic/structures/sorted-tree.ts'

const PAGE_ENTRIES = 64
/** The bound of the last page. It sorts after every result of `keyText`. */
const LAST = '\xff\xff'
/** A new slab takes a quarter of the tree's size, within these limits. Up to `small`, it has room for eight records. */
const SLAB_BYTES = { min: 1_024, small: 4_096, max: 256 * 1_024 }

/**
 * A sorted map whose keys and values are outside the JavaScript heap, so the garbage collector sees no object per entry.
 * Its values are scalars or `StoredBytes`. Cloning is O(1): clones share all slabs, and copy pages on write.
 *
 * A write appends a record to the newest slab. Once half of a slab is unused, the tree moves its other records, so the
 * slabs before the newest take at most twice `bytes`. The collector frees a slab when no tree refers to it.
 */
export class RecordTree<V> implements StampedTree<V> {
  droppedStamp: PackedStamp = NO_STAMP
  #owner: object = {}
  /** The pages, by their bounds. */
  #pages: SortedTree<RecordPage>
  #newest: RecordSlab | undefined
  /** The slabs that the current write has filled, or dropped records from. */
  readonly #touched: RecordSlab[] = []
  /** The last page and the greatest key, while each write has added a new greatest key, as those of a snapshot do. */
  #end: { page: RecordPage; key: string } | undefined
  #size = 0
  #bytes = 0

  constructor(pages: SortedTree<RecordPage> = new SortedTree()) {
    this.#pages = pages
    if (pages.size === 0) pages.set(LAST, new RecordPage(this.#owner, LAST))
  }

  get size(): number {
    return this.#size
  }

  /** Total size of the entries' records. */
  get bytes(): number {
    return this.#bytes
  }

  clone(): RecordTree<V> {
    const clone = new RecordTree<V>(this.#pages.clone())
    clone.#newest = this.#newest
    clone.#size = this.#size
    clone.#bytes = this.#bytes
    this.#owner = {}
    this.#end = undefined
    return clone
  }

  has(key: string): boolean {
    return this.#pageOf(key).find(key) >= 0
  }

  get(key: string): V | undefined {
    const guess = this.#pages.guessCeiling(key)
    const found = guess?.find(key) ?? -1
    const page = guess !== undefined && found >= 0 ? guess : this.#pageOf(key)
    const index = page === guess ? found : page.find(key)
    return index < 0 ? undefined : (page.valueAt(index) as V)
  }

  stampOf(key: string): PackedStamp {
    const page = this.#pageOf(key)
    const index = page.find(key)
    return index < 0 ? NO_STAMP : (page.stamps[index] as PackedStamp)
  }

  set(key: string, value: V, stamp: PackedStamp): V | undefined {
    if (this.#end !== undefined && key > this.#end.key) return this.#append(this.#end, key, value, stamp)
    const page = this.#editable(this.#pageOf(key))
    const index = page.find(key)
    this.#end = page.bound === LAST && ~index === page.size && page.size < PAGE_ENTRIES ? { page, key } : undefined
    const slab = this.#slabFor(RecordSlab.roomFor(key, value))
    const offset = this.#record(slab, key, value)
    const previous = index < 0 ? undefined : this.#drop(page, index)
    if (index < 0) {
      page.insert(~index, key, slab, offset, stamp)
      if (page.size > PAGE_ENTRIES) this.#split(page, ~index)
    } else {
      page.place(index, slab, offset)
      page.stamps[index] = stamp
    }
    this.#compact()
    return previous
  }

  delete(key: string): V | undefined {
    const found = this.#pageOf(key)
    const index = found.find(key)
    this.droppedStamp = NO_STAMP
    if (index < 0) return undefined
    const page = this.#editable(found)
    const previous = this.#drop(page, index)
    page.remove(index)
    if (page.size < PAGE_ENTRIES / 4 && page.bound !== LAST) this.#join(page)
    this.#compact()
    return previous
  }

  /** Yields the entries from the first key that is not below `from`. The tree must not be modified meanwhile. */
  *entries(from?: string): Generator<[key: string, value: V], undefined> {
    for (const [page, first] of this.#pagesFrom(from)) {
      for (let i = first; i < page.size; i++) yield [page.keyAt(i), page.valueAt(i) as V]
    }
  }

  /** Yields the entries whose keys are below `before`, in descending order. */
  *entriesDown(before: string): Generator<[key: string, value: V], undefined> {
    for (const [, page] of this.#pages.entriesDown(`${this.#pageOf(before).bound}\0`)) {
      for (let i = page.lowerBound(before) - 1; i >= 0; i--) yield [page.keyAt(i), page.valueAt(i) as V]
    }
  }

  *leaves(from?: string): Generator<readonly [leaf: Columns<V>, first: number], undefined> {
    for (const [page, first] of this.#pagesFrom(from)) yield [page.columns(), first]
  }

  *columns(): Generator<Columns<V>, undefined> {
    for (const page of this.#pages.values()) yield page.columns()
  }

  *keys(): Generator<string, undefined> {
    for (const page of this.#pages.values()) for (let i = 0; i < page.size; i++) yield page.keyAt(i)
  }

  *values(): Generator<V, undefined> {
    for (const page of this.#pages.values()) for (let i = 0; i < page.size; i++) yield page.valueAt(i) as V
  }

  *#pagesFrom(from: string | undefined): Generator<readonly [RecordPage, number], undefined> {
    for (const [, page] of this.#pages.entries(from)) yield [page, from === undefined ? 0 : page.lowerBound(from)]
  }

  #append(end: { page: RecordPage; key: string }, key: string, value: V, stamp: PackedStamp): undefined {
    // Full pages would all be split by the first inserts after a snapshot has been loaded.
    if (end.page.size >= 0.7 * PAGE_ENTRIES) {
      end.page.bound = end.key
      this.#put(end.page)
      end.page = this.#put(new RecordPage(this.#owner, LAST))
    }
    end.key = key
    const slab = this.#slabFor(RecordSlab.roomFor(key, value))
    end.page.insert(end.page.size, key, slab, this.#record(slab, key, value), stamp)
    if (this.#touched.length > 0) this.#compact()
  }

  /** Stores and counts a new record, and returns its offset. */
  #record(slab: RecordSlab, key: string, value: V): number {
    const offset = slab.append(key, value)
    this.#bytes += slab.used - offset
    this.#size++
    this.droppedStamp = NO_STAMP
    return offset
  }

  #pageOf(key: string): RecordPage {
    return this.#pages.ceiling(key) as RecordPage
  }

  #editable(page: RecordPage): RecordPage {
    return page.owner === this.#owner ? page : this.#put(page.slice(this.#owner, page.bound))
  }

  #put(page: RecordPage): RecordPage {
    this.#pages.set(page.bound, page)
    return page
  }

  /** Splits a page in the middle, or before a new last entry, so that ascending keys leave full pages behind. */
  #split(page: RecordPage, grownAt: number): void {
    const middle = grownAt === page.size - 1 ? grownAt : page.size >> 1
    this.#put(page.slice(this.#owner, page.keyAt(middle - 1), 0, middle))
    this.#put(page.slice(this.#owner, page.bound, middle))
  }

  /** Moves a page's entries to the next page, if that has room. */
  #join(page: RecordPage): void {
    const found = this.#pageOf(`${page.bound}\0`)
    if (page.size + found.size > PAGE_ENTRIES) return
    const next = this.#editable(found)
    for (let i = page.size - 1; i >= 0; i--) next.insert(0, page.keyAt(i), page.slabAt(i), page.offsetAt(i), page.stamps[i] as PackedStamp)
    this.#pages.delete(page.bound)
  }

  /** Accounts for an entry that is removed or overwritten, and returns its value. */
  #drop(page: RecordPage, index: number): V {
    const slab = page.slabAt(index)
    const offset = page.offsetAt(index)
    this.droppedStamp = page.stamps[index] as PackedStamp
    this.#size--
    this.#bytes -= slab.endOf(offset) - offset
    slab.drop(offset)
    this.#touched.push(slab)
    return slab.valueAt(offset) as V
  }

  #slabFor(room: number): RecordSlab {
    const newest = this.#newest
    if (newest !== undefined && newest.used + room <= newest.bytes.length) return newest
    if (room > SLAB_BYTES.max / 8) return new RecordSlab(room)
    if (newest !== undefined) this.#touched.push(newest)
    const { min, small, max } = SLAB_BYTES
    this.#newest = new RecordSlab(Math.max(min, room, Math.min(small, 8 * room), Math.min(max, Math.floor(this.#bytes / 4))))
    return this.#newest
  }

  #compact(): void {
    // A database may have thousands of trees that have shrunk.
    if (this.#newest !== undefined && this.#newest.bytes.length > Math.max(SLAB_BYTES.small, 2 * this.#bytes)) {
      this.#touched.push(this.#newest)
      this.#newest = undefined
    }
    for (let slab = this.#touched.pop(); slab !== undefined; slab = this.#touched.pop()) {
      if (slab === this.#newest || 2 * slab.live >= slab.bytes.length) continue
      for (let at = 0; slab.live > 0; at = slab.endOf(at)) if (!slab.isDropped(at)) this.#move(slab, at)
    }
  }

  #move(slab: RecordSlab, at: number): void {
    const key = slab.keyAt(at)
    const page = this.#editable(this.#pageOf(key))
    const index = page.find(key)
    // The record may have been written by a clone.
    if (index >= 0 && page.slabAt(index) === slab && page.offsetAt(index) === at) {
      const target = this.#slabFor(slab.endOf(at) - at)
      page.place(index, target, target.appendFrom(slab, at))
    }
    slab.drop(at)
  }
}
