/**
 * The *row sum* adds up a checksum of each row of the user's tables. A row is a *cell* of a b-tree, with the same bytes wherever it
 * lies, so the sum does not depend on the layout: a cell that has only moved cancels out. Members compare it, so it is a format.
 *
 * https://sqlite.org/fileformat2.html#b_tree_pages
 */
import { crc32 } from 'node:zlib'
import { mix, PAGE, type PageReader } from '../logic/page-reader.ts'

/** Length from which a call of `crc32` is quicker than the loop. */
const LONG_BYTES = 256
const MAX_VARINT_BYTES = 9

/** Gives the pages of one image their shares of the row sum. */
export class CellSum {
  readonly #reader: PageReader
  readonly #tables: ReadonlyMap<number, boolean>
  readonly #overflow: Buffer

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
    const words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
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
      let start = length | 0
      for (let n = 0, byte = 128; kind === PAGE.tableLeaf && byte > 127 && n < MAX_VARINT_BYTES; n++) {
        byte = bytes[at++] as number
        if (countsRowid) start = mix(start, byte)
      }
      const local = this.#reader.localBytes(kind, length)
      sum = (sum + checksumOf(bytes, words, start, at, at + local)) | 0
      if (local === length) continue
      const first = words.getUint32(at + local)
      if (changed.has(first)) sum = (sum + this.#overflowChecksum(first, length - local)) | 0
    }
    return sum
  }

  #overflowChecksum(first: number, length: number): number {
    const room = this.#reader.usable - 4
    let crc = 0
    for (let page = first, left = length; left > 0 && page !== 0; left -= room) {
      this.#reader.image.read(page, this.#overflow)
      crc = crc32(this.#overflow.subarray(4, 4 + Math.min(left, room)), crc)
      page = this.#overflow.readUInt32BE()
    }
    return mix(length, crc)
  }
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
