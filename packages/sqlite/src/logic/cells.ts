/** Finds the parts of a b-tree's cells: https://sqlite.org/fileformat2.html#b_tree_pages */
import { PAGE, type PageReader, treeHeaderAt } from './page-reader.ts'

const MAX_VARINT_BYTES = 9

/** A cursor on the cells of one page. It is valid until the reader loads another page. */
export class Cells {
  readonly bytes: Buffer
  readonly words: DataView
  readonly kind: number
  /** Number of cells that hold a row. */
  readonly count: number
  /** Position of the current cell. */
  cellAt = 0
  /** Position of the current cell's rowid, which ends where its row begins. It is empty in a table without rowids. */
  rowidAt = 0
  rowAt = 0
  /** Size of the whole row, and of the part that lies in the cell. */
  length = 0
  local = 0
  /** The first page of the rest of the row, or 0. */
  overflow = 0
  readonly #reader: PageReader
  readonly #headerAt: number
  readonly #childBytes: number

  constructor(reader: PageReader, page: number) {
    this.#reader = reader
    this.bytes = reader.load(page)
    this.words = wordsOf(this.bytes)
    this.#headerAt = treeHeaderAt(page)
    this.kind = this.bytes[this.#headerAt] as number
    const hasRows = this.kind === PAGE.tableLeaf || this.kind === PAGE.indexLeaf || this.kind === PAGE.indexInterior
    this.count = hasRows ? this.words.getUint16(this.#headerAt + 3) : 0
    this.#childBytes = this.kind === PAGE.indexInterior ? 4 : 0
  }

  moveTo(index: number): void {
    const { bytes, words, kind } = this
    this.cellAt = words.getUint16(this.#headerAt + 8 + this.#childBytes + 2 * index)
    let at = this.cellAt + this.#childBytes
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

  /** Returns the pages below this one in its b-tree. */
  children(): number[] {
    if (this.kind !== PAGE.tableInterior && this.kind !== PAGE.indexInterior) return []
    const { words } = this
    const header = this.#headerAt
    const left = Array.from({ length: words.getUint16(header + 3) }, (_, index) =>
      words.getUint32(words.getUint16(header + 12 + 2 * index)),
    )
    return [...left, words.getUint32(header + 8)]
  }
}

export function wordsOf(bytes: Buffer): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
}
