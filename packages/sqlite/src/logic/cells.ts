/** Finds the parts of a b-tree's cells: https://sqlite.org/fileformat2.html#b_tree_pages */
import { PAGE, type PageReader } from './page-reader.ts'

const MAX_VARINT_BYTES = 9

/** A cursor on the cells of one page. It is valid until the reader loads another page. */
export class Cells {
  readonly bytes: Buffer
  readonly words: DataView
  readonly kind: number
  /** Number of cells that hold a row. */
  readonly count: number
  /** Position of the current cell's rowid, which ends where its row begins. It is empty in a table without rowids. */
  rowidAt = 0
  rowAt = 0
  /** Size of the whole row, and of the part that lies in the cell. */
  length = 0
  local = 0
  /** The first page of the rest of the row, or 0. */
  overflow = 0
  readonly #reader: PageReader
  readonly #childBytes: number

  constructor(reader: PageReader, page: number) {
    this.#reader = reader
    this.bytes = reader.load(page)
    this.words = wordsOf(this.bytes)
    this.kind = this.bytes[0] as number
    const hasRows = this.kind === PAGE.tableLeaf || this.kind === PAGE.indexLeaf || this.kind === PAGE.indexInterior
    this.count = hasRows ? this.words.getUint16(3) : 0
    this.#childBytes = this.kind === PAGE.indexInterior ? 4 : 0
  }

  moveTo(index: number): void {
    const { bytes, words, kind } = this
    let at = words.getUint16(8 + this.#childBytes + 2 * index) + this.#childBytes
    let length = 0
    do length = length * 128 + ((bytes[at] as number) & 127)
    while ((bytes[at++] as number) > 127)
    this.rowidAt = at
    for (let byte = 128; kind === PAGE.tableLeaf && byte > 127 && at < this.rowidAt + MAX_VARINT_BYTES; at++) byte = bytes[at] as number
    this.rowAt = at
    this.length = length
    this.local = this.#reader.localBytes(kind, length)
    this.overflow = this.local < length ? words.getUint32(at + this.local) : 0
  }
}

export function wordsOf(bytes: Buffer): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
}
