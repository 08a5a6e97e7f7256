/** Clears the bytes of a SQLite file that belong to no row. SQLite leaves deleted and overwritten data there until it needs the space. */
import { extentsOfRows, type Freelist, LINK_BYTES, pagesOfTree, readFreelist } from './b-trees.ts'
import { Cells } from './cells.ts'
import { PAGE, type PageReader, treeHeaderAt } from './page-reader.ts'

/** Fields of a b-tree page's header: https://sqlite.org/fileformat2.html#b_tree_pages */
const FIRST_FREEBLOCK_AT = 1
const CELL_COUNT_AT = 3
const CONTENT_START_AT = 5
const FRAGMENTS_AT = 7
/** A freeblock begins with the position of the next one, and its own size. */
const FREEBLOCK_HEADER_BYTES = 4
const MAX_PAGE_BYTES = 65_536
const TREE = -1

type Range = readonly [start: number, end: number]

/** The methods throw a `RangeError` for some malformed pages. */
export class UnusedBytes {
  readonly #reader: PageReader
  readonly #freelist: Freelist
  /** What `survey` has found for each page: `TREE`, or the number of bytes that an overflow page uses. */
  #surveyed: Int32Array | undefined

  constructor(reader: PageReader) {
    this.#reader = reader
    this.#freelist = readFreelist(reader)
  }

  /** Learns the purpose of each page from the b-trees, and yields after each. A file without a pointer map needs that before `clear`. */
  *survey(roots: readonly number[]): Generator<void> {
    const found = new Int32Array(this.#reader.image.pages + 1)
    for (const root of roots) {
      for (const page of pagesOfTree(this.#reader, root)) {
        for (const extents of extentsOfRows(this.#reader, page)) for (const each of extents) found[each.page] = each.at + each.length
        found[page] = TREE
        yield
      }
    }
    this.#surveyed = found
  }

  /** Fills the unused parts of a page with zeros. */
  clear(page: number, bytes: Buffer): void {
    const { usable } = this.#reader
    const { leaves, trunks } = this.#freelist
    if (leaves[page] === 1) bytes.fill(0)
    else if (this.#isTree(page)) this.#clearTree(page, bytes)
    else bytes.fill(0, trunks.get(page) ?? this.#overflowEnd(page, bytes) ?? usable, usable)
  }

  #isTree(page: number): boolean {
    if (this.#surveyed !== undefined) return this.#surveyed[page] === TREE
    return this.#reader.isUsed(page) && !this.#reader.isOverflow(page)
  }

  /** Returns the position at which a row ends on this page, if it is the last of that row's overflow pages. */
  #overflowEnd(page: number, bytes: Buffer): number | undefined {
    if (this.#surveyed !== undefined) return this.#surveyed[page] || undefined
    const reader = this.#reader
    if (!reader.isOverflow(page) || bytes.readUInt32BE() !== 0) return undefined
    let first = page
    let before = 0
    for (; before < reader.image.pages && reader.isOverflow(reader.parentOf(first)); before++) first = reader.parentOf(first)
    const cells = new Cells(reader, reader.parentOf(first))
    for (let index = 0; index < cells.count; index++) {
      cells.moveTo(index)
      if (cells.overflow === first) return LINK_BYTES + cells.length - cells.local - before * (reader.usable - LINK_BYTES)
    }
    throw new RangeError(`no row has the overflow page ${page}`)
  }

  #clearTree(page: number, bytes: Buffer): void {
    const header = treeHeaderAt(page)
    const isLeaf = bytes[header] === PAGE.tableLeaf || bytes[header] === PAGE.indexLeaf
    const pointersEnd = header + (isLeaf ? 8 : 12) + 2 * bytes.readUInt16BE(header + CELL_COUNT_AT)
    const contentStart = bytes.readUInt16BE(header + CONTENT_START_AT) || MAX_PAGE_BYTES
    bytes.fill(0, pointersEnd, contentStart)
    const freeblocks = freeblocksOf(bytes, header)
    for (const [start, end] of freeblocks) bytes.fill(0, start + FREEBLOCK_HEADER_BYTES, end)
    // Fragments are the gaps of up to 3 bytes, which no list has. Those of a table's interior page held only rowids.
    if (bytes[header + FRAGMENTS_AT] === 0 || bytes[header] === PAGE.tableInterior) return
    let end = contentStart
    for (const range of [...freeblocks, ...this.#cellRanges(page)].sort((a, b) => a[0] - b[0])) {
      if (range[0] > end) bytes.fill(0, end, range[0])
      end = range[1]
    }
    bytes.fill(0, end, this.#reader.usable)
  }

  #cellRanges(page: number): Range[] {
    const cells = new Cells(this.#reader, page)
    return Array.from({ length: cells.count }, (_, index) => {
      cells.moveTo(index)
      return [cells.cellAt, cells.rowAt + cells.local + (cells.overflow === 0 ? 0 : LINK_BYTES)]
    })
  }
}

function freeblocksOf(bytes: Buffer, header: number): Range[] {
  const ranges: Range[] = []
  let start = bytes.readUInt16BE(header + FIRST_FREEBLOCK_AT)
  while (start !== 0) {
    const next = bytes.readUInt16BE(start)
    if (next !== 0 && next <= start) throw new RangeError('the free blocks of a page are out of order')
    ranges.push([start, start + bytes.readUInt16BE(start + 2)])
    start = next
  }
  return ranges
}
