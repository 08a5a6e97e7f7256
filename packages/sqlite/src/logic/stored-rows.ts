/** Reads and replaces the rows of small tables in a file's pages, without SQLite: https://sqlite.org/fileformat2.html#record_format */
import { type Extent, extentsOfRows, pagesOfTree } from './b-trees.ts'
import type { PageReader } from './page-reader.ts'

/** The serial types of values from this one on are blobs if they are even, and otherwise texts. */
const FIRST_BLOB_TYPE = 12
/** The size of a value of each lower type. */
const VALUE_BYTES = [0, 1, 2, 3, 4, 6, 8, 8, 0, 0, 0, 0]
/** Size of a varint that fits any serial type. */
const TYPE_BYTES = 5

export interface StoredValue {
  readonly type: number
  /** Size of the type in the row's header. */
  readonly typeBytes: number
  readonly bytes: Buffer
}

export interface StoredRow {
  readonly extents: readonly Extent[]
  readonly values: readonly StoredValue[]
}

/** Returns the rows of a table that has rowids. */
export function storedRows(reader: PageReader, root: number): StoredRow[] {
  return [...pagesOfTree(reader, root)].flatMap((page) => rowsOfPage(reader, page))
}

export function rowsOfPage(reader: PageReader, page: number): StoredRow[] {
  return extentsOfRows(reader, page).map((extents) => {
    const record = Buffer.concat(extents.map((part) => Buffer.copyBytesFrom(reader.load(part.page), part.at, part.length)))
    return { extents, values: valuesOf(record) }
  })
}

function valuesOf(record: Buffer): StoredValue[] {
  const header = readVarint(record, 0)
  const values: StoredValue[] = []
  let start = header.value
  for (let at = header.size; at < header.value;) {
    const { value: type, size } = readVarint(record, at)
    const length = VALUE_BYTES[type] ?? Math.floor((type - FIRST_BLOB_TYPE) / 2)
    values.push({ type, typeBytes: size, bytes: record.subarray(start, start + length) })
    at += size
    start += length
  }
  return values
}

/** Keeps copies of the pages in which rows have been replaced. */
export class RowEdits {
  readonly pages: Map<number, Buffer> = new Map()
  readonly #reader: PageReader

  constructor(reader: PageReader) {
    this.#reader = reader
  }

  /**
   * Replaces a text or a blob with one of the same size, or with one that is at least 5 bytes shorter. The row keeps its size, so that
   * no other row has to move. A shorter value therefore adds a blob of zeros after the table's last column, which SQLite never reads.
   */
  replace({ extents, values }: StoredRow, column: number, bytes: Buffer): void {
    const old = values[column] as StoredValue
    const saved = old.bytes.length - bytes.length
    const edited = values.with(column, { ...old, type: old.type - 2 * saved, bytes })
    if (saved > 0) {
      const padding = Buffer.alloc(saved - TYPE_BYTES)
      edited.push({ type: FIRST_BLOB_TYPE + 2 * padding.length, typeBytes: TYPE_BYTES, bytes: padding })
    }
    const types = Buffer.concat(edited.map(({ type, typeBytes }) => varint(type, typeBytes)))
    const record = Buffer.concat([varint(1 + types.length, 1), types, ...edited.map((value) => value.bytes)])
    let start = 0
    for (const { page, at, length } of extents) {
      const copy = this.pages.getOrInsertComputed(page, () => Buffer.from(this.#reader.load(page)))
      record.copy(copy, at, start, start + length)
      start += length
    }
  }
}

function readVarint(bytes: Buffer, at: number): { value: number; size: number } {
  let value = 0
  let size = 0
  do value = value * 128 + (bytes.readUInt8(at + size) & 127)
  while (bytes.readUInt8(at + size++) > 127)
  return { value, size }
}

/** Encodes a varint of exactly `size` bytes, with leading zeros if it needs fewer. */
function varint(value: number, size: number): Buffer {
  const bytes = Buffer.alloc(size)
  for (let at = size - 1, rest = value; at >= 0; at--, rest = Math.floor(rest / 128)) bytes[at] = (rest % 128) | (at < size - 1 ? 128 : 0)
  return bytes
}
