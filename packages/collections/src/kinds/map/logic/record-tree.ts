import type { Steps } from '@mosaik/raft/internal'
import { NO_STAMP, type PackedStamp } from '../../../logic/stamps/stamp-table.ts'
import { eachInSteps, STEP_SIZE } from '../../../logic/steps.ts'
import type { Columns } from '../../../logic/structures/cursor.ts'
import type { StampedTree } from '../../../logic/structures/key-tree.ts'
import type { KeyInterval } from './key-range.ts'
import { RecordPage } from './record-page.ts'
import { RecordSlab } from './record-slab.ts'
import { RemovedEntries } from './removed-entries.ts'
import { SortedTree } from '../../../logic/structures/sorted-tree.ts'

const PAGE_ENTRIES = 64
/** The bound of the last page. It sorts after every result of `keyText`. */
const LAST = '\xff\xff'
/** A new slab takes a quarter of the tree's size, within these limits. Up to `small`, it has room for eight records. */
const SLAB_BYTES = { min: 1_024, small: 4_096, max: 256 * 1_024 }
/** Number of pages that can be searched for records in the time that looking up the records of one slab takes. */
const PAGES_PER_SLAB = 4_096
/** Number of entries that can be searched in the time that looking up one record takes. */
const ENTRIES_PER_LOOKUP = 32

/**
 * A sorted map whose keys and values are outside the JavaScript heap, so the garbage collector sees no object per entry.
 * Its values are scalars or `StoredBytes`. Cloning is O(1): clones share all slabs, and copy pages on write.
 *
 * A write appends a record to the newest slab. Once half of a slab is unused, the tree moves its other records, so all slabs
 * except `#newest` and `#spared` take at most twice `bytes`. The collector frees a slab when no tree refers to it.
 */
export class RecordTree<V> implements StampedTree<V> {
  droppedStamp: PackedStamp = NO_STAMP
  #owner: object = {}
  /** The pages, by their bounds. */
  #pages: SortedTree<RecordPage>
  #newest: RecordSlab | undefined
  /**
   * The slab that has last become half unused. It is emptied only when the next one does. Entries often end in the order in which
   * they were written, and then no record is left to move.
   */
  #spared: RecordSlab | undefined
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
    clone.#spared = this.#spared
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

  /** Deletes the entries of an interval a page at a time, and yields them. Call `compactInSteps` afterwards. */
  *deleteWithin({ from, to }: KeyInterval): Generator<RecordPage, undefined> {
    for (const [page, first] of this.clone().#pagesFrom(from)) {
      const indexes: number[] = []
      for (let i = first, end = page.lowerBound(to); i < end; i++) indexes.push(i)
      if (indexes.length > 0) yield this.#extract(page, indexes)
      if (page.bound >= to) return
    }
  }

  /** Like `deleteWithin`, for keys in ascending order. */
  *deleteKeys(keys: Iterator<string, undefined>): Generator<RecordPage, undefined> {
    for (let key = keys.next().value; key !== undefined;) {
      const page = this.#pageOf(key)
      const indexes: number[] = []
      for (; key !== undefined && key <= page.bound; key = keys.next().value) {
        const index = page.find(key)
        if (index >= 0) indexes.push(index)
      }
      const removed = this.#extract(page, indexes)
      const kept = page.size - removed.size
      if (kept > 0 && kept < PAGE_ENTRIES / 4 && page.bound !== LAST) this.#join(this.#pageOf(page.bound))
      yield removed
    }
  }

  /** Moves the records out of the slabs that deletions have left half unused. */
  *compactInSteps(): Steps<void> {
    this.#retireNewest()
    const slabs = new Set(this.#touched.splice(0).filter((slab) => this.#isWasteful(slab) && slab.live > 0))
    if (slabs.size * PAGES_PER_SLAB < this.#pages.size)
      yield* eachInSteps(
        slabs,
        (slab) => this.#empty(slab),
        () => STEP_SIZE,
      )
    else
      yield* eachInSteps(
        this.#pages.clone().values(),
        (page) => this.#moveOutOf((slab) => slabs.has(slab), page),
        (page) => page.size,
      )
    this.#compact()
  }

  /** Returns all entries, for a caller that discards this tree. */
  asRemoved(): RemovedEntries<V> {
    return new RemovedEntries(
      [...this.#pages.leaves()].flatMap(([{ values }]) => values),
      this.#size,
      this.#bytes,
    )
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

  *keys(from?: string): Generator<string, undefined> {
    for (const [page, first] of this.#pagesFrom(from)) for (let i = first; i < page.size; i++) yield page.keyAt(i)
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

  /** Deletes the entries at `indexes` from a page, and returns them. */
  #extract(page: RecordPage, indexes: readonly number[]): RecordPage {
    const [removed, kept] = page.partition(this.#owner, indexes)
    for (let i = 0; i < removed.size; i++) {
      const slab = removed.slabAt(i)
      const offset = removed.offsetAt(i)
      const wasSparse = slab.isSparse
      this.#bytes -= slab.endOf(offset) - offset
      slab.drop(offset)
      if (slab.isSparse && !wasSparse) this.#touched.push(slab)
    }
    this.#size -= removed.size
    this.#end = undefined
    if (kept.size === 0 && kept.bound !== LAST) this.#pages.delete(kept.bound)
    else this.#put(kept)
    return removed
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
    this.#retireNewest()
    if (this.#spared !== undefined && !this.#maySpare(this.#spared)) this.#spare(undefined)
    for (let slab = this.#touched.pop(); slab !== undefined; slab = this.#touched.pop()) {
      if (slab === this.#spared || !this.#isWasteful(slab)) continue
      if (this.#maySpare(slab)) this.#spare(slab)
      else this.#empty(slab)
    }
  }

  #maySpare(slab: RecordSlab): boolean {
    return slab.live > 0 && 2 * slab.bytes.length <= this.#bytes
  }

  #spare(slab: RecordSlab | undefined): void {
    const before = this.#spared
    this.#spared = slab
    if (before !== undefined) this.#empty(before)
  }

  #isWasteful(slab: RecordSlab): boolean {
    return slab !== this.#newest && slab.isSparse
  }

  #empty(slab: RecordSlab): void {
    if (slab.live * ENTRIES_PER_LOOKUP > this.#bytes)
      for (const page of [...this.#pages.values()]) this.#moveOutOf((each) => each === slab, page)
    else for (let at = 0; slab.live > 0; at = slab.endOf(at)) if (!slab.isDropped(at)) this.#move(slab, at)
  }

  /** Moves those records of a page whose slab is being emptied. */
  #moveOutOf(isEmptied: (slab: RecordSlab) => boolean, found: RecordPage): void {
    for (let i = 0, page = found; i < page.size; i++) {
      const slab = page.slabAt(i)
      const at = page.offsetAt(i)
      if (!isEmptied(slab) || slab.isDropped(at)) continue
      page = this.#editable(page)
      const target = this.#slabFor(slab.endOf(at) - at)
      page.place(i, target, target.appendFrom(slab, at))
      slab.drop(at)
    }
  }

  /** Gives up a newest slab that is too large for the tree. A database may have thousands of trees that have shrunk. */
  #retireNewest(): void {
    if (this.#newest !== undefined && this.#newest.bytes.length > Math.max(SLAB_BYTES.small, 2 * this.#bytes)) {
      this.#touched.push(this.#newest)
      this.#newest = undefined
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
