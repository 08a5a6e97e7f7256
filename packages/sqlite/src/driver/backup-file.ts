/**
 * Turns a checkpoint into a backup, as a stream. A backup has no deleted data, has the schema that the program wrote, and ends with a
 * checksum. See docs/protocol/backup.md.
 */
import { closeSync, openSync } from 'node:fs'
import { crc32 } from 'node:zlib'
import type { GroupId } from '@mosaik/core'
import { ID_BYTES } from '@mosaik/core/internal'
import { blankedNote } from '@mosaik/raft/internal'
import { type Extent, FIRST_TRUNK_AT, FREE_COUNT_AT, pagesOfTree, SCHEMA_ROOT } from '../logic/b-trees.ts'
import { FILE_HEADER_BYTES, type Image, PAGE_COUNT_AT, PageReader } from '../logic/page-reader.ts'
import { entryBytesOf, leftoversOf } from '../logic/r-trees.ts'
import { withRollbacks } from '../logic/rollback-clauses.ts'
import { RowEdits, rowsOfPage, type StoredRow, storedRows } from '../logic/stored-rows.ts'
import { UnusedBytes } from '../logic/unused-bytes.ts'
import { CHECKSUM_BYTES, hasChecksum, markAsBackup } from './backup-checksum.ts'
import { fileBytes, imageOfFile, readAt, withFile } from './files.ts'

/** Size of a piece. It is a multiple of every page size. */
const PIECE_BYTES = 2 ** 18
/** Least number of pages that a survey reads between two pieces. */
const SURVEY_PAGES = 256
/** The columns of `sqlite_schema`. */
const SCHEMA = { name: 1, rootpage: 3, sql: 4 } as const
const ENCODING_AT = 56
const ENCODING = { utf16le: 2, utf16be: 3 } as const

/** Yields the backup of a database that no program has open, and that has no `-wal` file. Throws a `RangeError` for some malformed pages. */
export function* backupOfFile(path: string, group?: GroupId): Generator<Uint8Array> {
  using resources = new DisposableStack()
  yield* backupOfImage(imageOfFile(resources.adopt(openSync(path, 'r'), closeSync)), group)
}

/** Like `backupOfFile`. The backup is only as sound as the image, which the caller must check. */
export function* backupOfImage(image: Image, group: GroupId | undefined): Generator<Uint8Array> {
  const pages = new BackupPages(new PageReader(image))
  let sum = 0
  let sent = 0
  // The survey can read the whole file twice. Single bytes of the header let the caller serve others meanwhile, and show its reader the progress.
  const header = pages.header()
  const step = Math.max(SURVEY_PAGES, Math.ceil((2 * image.pages) / header.length))
  let surveyed = 0
  for (const _ of pages.survey()) if (++surveyed % step === 0 && sent < header.length) yield header.subarray(sent, ++sent)
  const perPiece = PIECE_BYTES / image.pageSize
  for (let first = 1; first <= pages.count; first += perPiece) {
    const piece = pages.read(first, Math.min(perPiece, pages.count - first + 1))
    const isLast = first + perPiece > pages.count
    if (isLast && group !== undefined) piece.write(group, piece.length - CHECKSUM_BYTES - ID_BYTES, 'hex')
    sum = crc32(isLast ? piece.subarray(0, -CHECKSUM_BYTES) : piece, sum)
    if (isLast) piece.writeUInt32BE(sum, piece.length - CHECKSUM_BYTES)
    yield first === 1 ? piece.subarray(sent) : piece
  }
}

/** Returns the id of the group that a backup is from. It is unknown for a file that was edited, or written by 0.14 or another program. */
export function groupOfBackup(path: string): GroupId | undefined {
  if (!hasChecksum(path)) return undefined
  const id = withFile(path, 'r', (fd) => readAt(fd, fileBytes(path) - CHECKSUM_BYTES - ID_BYTES, ID_BYTES))
  return id.some((byte) => byte !== 0) ? (id.toString('hex') as GroupId) : undefined
}

/** The pages of a backup. The last one is new: it is the first trunk of the freelist, and has the space for the group's id and the checksum. */
class BackupPages {
  readonly count: number
  readonly #unused: UnusedBytes
  readonly #reader: PageReader
  readonly #edits: RowEdits
  readonly #schema: readonly StoredRow[]
  readonly #encoding: number
  /** The bytes of each page that R*Trees have left of removed entries. */
  readonly #leftovers = new Map<number, Extent[]>()

  constructor(reader: PageReader) {
    this.#reader = reader
    this.#schema = storedRows(reader, SCHEMA_ROOT)
    this.count = reader.nextUsablePage()
    this.#unused = new UnusedBytes(reader)
    this.#edits = new RowEdits(reader)
    this.#encoding = reader.load(1).readUInt32BE(ENCODING_AT)
    for (const row of this.#schema) {
      this.#restoreRollbacks(row, this.#encoding)
      if (textOf(row, SCHEMA.name, this.#encoding) === '_mosaik') this.#blankNote(rootOf(row))
    }
  }

  /** Finds what `read` must clear and cannot see in a single page. It yields after each page that it has read. */
  *survey(): Generator<void> {
    const stored = this.#schema.filter((row) => rootOf(row) > 0)
    if (!this.#reader.hasPointerMap) yield* this.#unused.survey([SCHEMA_ROOT, ...stored.map(rootOf)])
    const text = (row: StoredRow, column: number): string => textOf(row, column, this.#encoding)
    const roots = new Map(stored.map((row) => [text(row, SCHEMA.name), rootOf(row)]))
    for (const row of this.#schema) {
      const sql = text(row, SCHEMA.sql)
      const entryBytes = sql.startsWith('CREATE VIRTUAL TABLE') ? entryBytesOf(sql) : undefined
      const root = roots.get(`${text(row, SCHEMA.name)}_node`)
      if (entryBytes !== undefined && root !== undefined) yield* this.#surveyNodes(root, entryBytes)
    }
  }

  *#surveyNodes(root: number, entryBytes: number): Generator<void> {
    for (const page of pagesOfTree(this.#reader, root)) {
      const places = rowsOfPage(this.#reader, page).flatMap((row) => leftoversOf(row, entryBytes))
      for (const place of places) this.#leftovers.getOrInsert(place.page, []).push(place)
      yield
    }
  }

  header(): Buffer {
    const header = Buffer.copyBytesFrom(this.#reader.load(1), 0, FILE_HEADER_BYTES)
    markAsBackup(header)
    header.writeUInt32BE(this.count, PAGE_COUNT_AT)
    header.writeUInt32BE(this.count, FIRST_TRUNK_AT)
    header.writeUInt32BE(header.readUInt32BE(FREE_COUNT_AT) + 1, FREE_COUNT_AT)
    return header
  }

  read(first: number, count: number): Buffer {
    const reader = this.#reader
    const { pageSize, pages } = reader.image
    const piece = Buffer.alloc(count * pageSize)
    if (first <= pages) reader.image.read(first, piece.subarray(0, (pages - first + 1) * pageSize))
    for (let page = first; page < first + count; page++) {
      const bytes = piece.subarray((page - first) * pageSize, (page - first + 1) * pageSize)
      this.#edits.pages.get(page)?.copy(bytes)
      if (page <= pages) this.#unused.clear(page, bytes)
      for (const { at, length } of this.#leftovers.get(page) ?? []) bytes.fill(0, at, at + length)
      if (page === 1) this.header().copy(bytes)
      if (reader.hasPointerMap && page === reader.mapOf(this.count)) reader.markAsFree(this.count, bytes)
      if (page === this.count) bytes.writeUInt32BE(reader.load(1).readUInt32BE(FIRST_TRUNK_AT))
    }
    return piece
  }

  #restoreRollbacks(row: StoredRow, encoding: number): void {
    const stored = textOf(row, SCHEMA.sql, encoding)
    const written = withRollbacks(stored)
    if (written !== stored) this.#edits.replace(row, SCHEMA.sql, bytesOf(written, encoding))
  }

  /** The note has the replies to the latest commands, which may have returned rows that have been deleted since. */
  #blankNote(root: number): void {
    for (const row of root > 0 ? storedRows(this.#reader, root) : []) {
      const blanked = row.values[0] && blankedNote(row.values[0].bytes)
      if (blanked !== undefined) this.#edits.replace(row, 0, blanked)
    }
  }
}

/** Returns 0 for a view, a trigger or a virtual table. */
function rootOf({ values }: StoredRow): number {
  const bytes = values[SCHEMA.rootpage]?.bytes
  return bytes?.length ? bytes.readUIntBE(0, bytes.length) : 0
}

/** Reads UTF-8 as Latin-1, so that even an invalid text keeps its bytes. Only keywords and Mosaik's own names matter here. */
function textOf({ values }: StoredRow, column: number, encoding: number): string {
  const bytes = Buffer.from(values[column]?.bytes ?? [])
  if (encoding === ENCODING.utf16be) bytes.swap16()
  return bytes.toString(encoding < ENCODING.utf16le ? 'latin1' : 'utf16le')
}

function bytesOf(text: string, encoding: number): Buffer {
  const bytes = Buffer.from(text, encoding < ENCODING.utf16le ? 'latin1' : 'utf16le')
  return encoding === ENCODING.utf16be ? bytes.swap16() : bytes
}
