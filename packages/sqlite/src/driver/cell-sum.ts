/**
 * The *row sum* adds up a checksum of each row of the user's tables. A row is a *cell* of a b-tree, with the same bytes wherever it
 * lies, so the sum does not depend on the layout: a cell that has only moved cancels out. Members compare it, so it is a format.
 * A whole real counts as an integer, because versions of SQLite store it differently.
 *
 * https://sqlite.org/fileformat2.html#b_tree_pages
 */
import { crc32 } from 'node:zlib'
import { mix, PAGE, type PageReader } from '../logic/page-reader.ts'
import { compactReals, mayHaveWholeReal } from '../logic/whole-reals.ts'

/** Length from which a call of `crc32` is quicker than the loop. */
const LONG_BYTES = 256
const MAX_VARINT_BYTES = 9

/** Gives the pages of one image their shares of the row sum. */
export class CellSum {
  readonly #reader: PageReader
  readonly #tables: ReadonlyMap<number, boolean>
  readonly #overflow: Buffer
  /** A copy of the current row, if it must be rewritten. */
  #row = Buffer.alloc(0)
  #rowWords = wordsOf(this.#row)

  /** `tables` has the root page of each table that counts, and whether its rowid is a column. */
  constructor(reader: PageReader, tables: ReadonlyMap<number, boolean>) {
    this.#reader = reader
    this.#tables = tables
    this.#overflow = Buffer.alloc(reader.image.pageSize)
  }

  /** Returns the sum of a page's rows. The end of a large row is a summand of its own, which is left out unless it has `changed`. */
  of(page: number, changed: ReadonlySet<number>): number {
    const countsRowid = this.#tables.get(this.#reader.rootOf(page))
    if (countsRowid === undefined) return 0
    const bytes = this.#reader.load(page)
    const words = wordsOf(bytes)
    const kind = bytes[0]
    if (kind !== PAGE.tableLeaf && kind !== PAGE.indexLeaf && kind !== PAGE.indexInterior) return 0
    const childBytes = kind === PAGE.indexInterior ? 4 : 0
    const cells = words.getUint16(3)
    let sum = 0
    for (let cell = 0; cell < cells; cell++) {
      let at = words.getUint16(8 + childBytes + 2 * cell) + childBytes
      let length = 0
      do length = length * 128 + ((bytes[at] as number) & 127)
      while ((bytes[at++] as number) > 127)
      const rowidAt = at
      for (let byte = 128; kind === PAGE.tableLeaf && byte > 127 && at < rowidAt + MAX_VARINT_BYTES; at++) byte = bytes[at] as number
      const rowidEnd = countsRowid ? at : rowidAt
      const local = this.#reader.localBytes(kind, length)
      const first = local < length ? words.getUint32(at + local) : 0
      if (!mayHaveWholeReal(bytes, at, at + local)) {
        sum = (sum + checksumOf(bytes, words, startOf(length, bytes, rowidAt, rowidEnd), at, at + local)) | 0
        if (local < length && changed.has(first)) sum = (sum + this.#overflowChecksum(first, length - local)) | 0
        continue
      }
      const row = this.#rowBuffer(length)
      bytes.copy(row, 0, at, at + local)
      this.#readOverflow(first, length - local, (part, offset) => part.copy(row, local + offset))
      // The other image may have this row without a whole real, and then leaves an unchanged end out.
      if (local < length && !changed.has(first)) sum = (sum - endChecksumOf(row, local, length)) | 0
      const compact = compactReals(row, length)
      const split = this.#reader.localBytes(kind, compact)
      sum = (sum + checksumOf(row, this.#rowWords, startOf(compact, bytes, rowidAt, rowidEnd), 0, split)) | 0
      if (split < compact) sum = (sum + endChecksumOf(row, split, compact)) | 0
    }
    return sum
  }

  #rowBuffer(length: number): Buffer {
    if (length > this.#row.length) {
      this.#row = Buffer.alloc(length)
      this.#rowWords = wordsOf(this.#row)
    }
    return this.#row
  }

  #overflowChecksum(first: number, length: number): number {
    let crc = 0
    this.#readOverflow(first, length, (part) => (crc = crc32(part, crc)))
    return mix(length, crc)
  }

  #readOverflow(first: number, length: number, take: (part: Buffer, offset: number) => void): void {
    const room = this.#reader.usable - 4
    for (let page = first, offset = 0; offset < length && page !== 0; offset += room) {
      this.#reader.image.read(page, this.#overflow)
      take(this.#overflow.subarray(4, 4 + Math.min(length - offset, room)), offset)
      page = this.#overflow.readUInt32BE()
    }
  }
}

function wordsOf(bytes: Buffer): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
}

/** Returns the checksum of a row's length and of its rowid, which lies between `from` and `to`. */
function startOf(length: number, bytes: Buffer, from: number, to: number): number {
  let start = length | 0
  for (let at = from; at < to; at++) start = mix(start, bytes[at] as number)
  return start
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
