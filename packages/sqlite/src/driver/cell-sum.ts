/**
 * The *row sum* adds up a checksum of each row of the user's tables. A row is a *cell* of a b-tree, with the same bytes wherever it
 * lies, so the sum does not depend on the layout: a cell that has only moved cancels out. Members compare it, so it is a format.
 * A whole real counts as an integer, because versions of SQLite store it differently.
 */
import { crc32 } from 'node:zlib'
import { Cells, wordsOf } from '../logic/cells.ts'
import { mix, type PageReader } from '../logic/page-reader.ts'
import { compactReals, mayHaveWholeReal } from '../logic/whole-reals.ts'

/** Length from which a call of `crc32` is quicker than the loop. */
const LONG_BYTES = 256

interface PostponedRow {
  readonly page: number
  readonly index: number
  readonly countsRowid: boolean
}

/** Gives the pages of one image their shares of the row sum. */
export class CellSum {
  readonly #reader: PageReader
  readonly #tables: ReadonlyMap<number, boolean>
  readonly #overflow: Buffer
  /** The large rows that `of` has left out, by their first overflow page and the checksum of their cell. */
  readonly #postponed = new Map<string, PostponedRow>()
  /** A copy of the current row, if it must be rewritten. */
  #row = Buffer.alloc(0)
  #rowWords = wordsOf(this.#row)

  /** `tables` has the root page of each table that counts, and whether its rowid is a column. */
  constructor(reader: PageReader, tables: ReadonlyMap<number, boolean>) {
    this.#reader = reader
    this.#tables = tables
    this.#overflow = Buffer.alloc(reader.image.pageSize)
  }

  /**
   * Returns the sum of a page's rows. The end of a large row is a summand of its own, which is left out unless it has `changed`.
   * If such a row may have a whole real, all of it is left to `ofPostponed`.
   */
  of(page: number, changed: ReadonlySet<number>): number {
    const countsRowid = this.#tables.get(this.#reader.rootOf(page))
    if (countsRowid === undefined) return 0
    const cells = new Cells(this.#reader, page)
    let sum = 0
    for (let index = 0; index < cells.count; index++) {
      cells.moveTo(index)
      const { bytes, rowAt, local, overflow } = cells
      const hasSameEnd = overflow !== 0 && !changed.has(overflow)
      if (!mayHaveWholeReal(bytes, rowAt, rowAt + local)) {
        sum = (sum + cellChecksumOf(cells, countsRowid)) | 0
        if (overflow !== 0 && !hasSameEnd) sum = (sum + this.#overflowChecksum(cells)) | 0
      } else if (hasSameEnd) {
        this.#postponed.set(`${overflow} ${cellChecksumOf(cells, countsRowid)}`, { page, index, countsRowid })
      } else {
        sum = (sum + this.#compactedChecksum(cells, this.#load(cells), countsRowid)) | 0
      }
    }
    return sum
  }

  /** Returns the sum of the postponed rows that the `other` image lacks. The rest would cancel out, so their ends are not read. */
  ofPostponed(other: CellSum): number {
    let sum = 0
    for (const [key, { page, index, countsRowid }] of this.#postponed) {
      if (other.#postponed.has(key)) continue
      const cells = new Cells(this.#reader, page)
      cells.moveTo(index)
      const row = this.#load(cells)
      // The other image may have this row without a whole real, and has then left its end out.
      sum = (sum - endChecksumOf(row, cells.local, cells.length)) | 0
      sum = (sum + this.#compactedChecksum(cells, row, countsRowid)) | 0
    }
    return sum
  }

  /** Returns both summands that the current row would have with integers for its whole reals. It overwrites `row`. */
  #compactedChecksum(cells: Cells, row: Buffer, countsRowid: boolean): number {
    const length = compactReals(row, cells.length)
    const local = this.#reader.localBytes(cells.kind, length)
    const checksum = checksumOf(row, this.#rowWords, startOf(length, cells, countsRowid), 0, local)
    return local < length ? (checksum + endChecksumOf(row, local, length)) | 0 : checksum
  }

  /** Returns a buffer that begins with the whole current row. The next call overwrites it. */
  #load(cells: Cells): Buffer {
    const { bytes, rowAt, local, length } = cells
    if (length > this.#row.length) {
      this.#row = Buffer.alloc(length)
      this.#rowWords = wordsOf(this.#row)
    }
    bytes.copy(this.#row, 0, rowAt, rowAt + local)
    this.#readOverflow(cells, (part, offset) => part.copy(this.#row, local + offset))
    return this.#row
  }

  #overflowChecksum(cells: Cells): number {
    let crc = 0
    this.#readOverflow(cells, (part) => (crc = crc32(part, crc)))
    return mix(cells.length - cells.local, crc)
  }

  #readOverflow({ overflow, length, local }: Cells, take: (part: Buffer, offset: number) => void): void {
    const room = this.#reader.usable - 4
    const size = length - local
    for (let page = overflow, offset = 0; offset < size && page !== 0; offset += room) {
      this.#reader.image.read(page, this.#overflow)
      take(this.#overflow.subarray(4, 4 + Math.min(size - offset, room)), offset)
      page = this.#overflow.readUInt32BE()
    }
  }
}

/** Returns the checksum of a row's length, and of the current cell's rowid if that counts. */
function startOf(length: number, { bytes, rowidAt, rowAt }: Cells, countsRowid: boolean): number {
  let start = length | 0
  if (countsRowid) for (let at = rowidAt; at < rowAt; at++) start = mix(start, bytes[at] as number)
  return start
}

/** Returns the checksum of the current row as it is stored, without its end. */
function cellChecksumOf(cells: Cells, countsRowid: boolean): number {
  return checksumOf(cells.bytes, cells.words, startOf(cells.length, cells, countsRowid), cells.rowAt, cells.rowAt + cells.local)
}

function endChecksumOf(row: Buffer, from: number, to: number): number {
  return mix(to - from, crc32(row.subarray(from, to)))
}

function checksumOf(bytes: Buffer, words: DataView, start: number, from: number, to: number): number {
  if (to - from >= LONG_BYTES) return mix(start, crc32(bytes.subarray(from, to)))
  let checksum = start
  let at = from
  for (; at + 4 <= to; at += 4) checksum = mix(checksum, words.getInt32(at, true))
  let rest = 1
  for (; at < to; at++) rest = (rest << 8) | (bytes[at] as number)
  return mix(checksum, rest)
}
