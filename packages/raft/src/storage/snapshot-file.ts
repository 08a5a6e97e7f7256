import { crc32 } from 'node:zlib'
import { canonical, decodeCanonical, type Disk, type DiskFile } from '@mosaik/core'
import { checkChunk, chunksUntilAborted } from './checks.ts'
import { corrupt, laterVersion, thrownText, storageError } from './errors.ts'
import { MAX_STORED_CHUNK_BYTES } from './limits.ts'
import type { NewSnapshot, SnapshotMark } from './types.ts'
import { encodeStoredRecord, type RawRecord, parseStoredRecord, RECORD_HEAD, TAG } from './wal/record.ts'

const FORMAT = 1
/** The end record of a main file without chunks. */
const NO_CHUNKS = [0, 0]

/** A snapshot on disk that has been verified. */
export interface SnapshotFile {
  readonly number: number
  readonly mark: SnapshotMark
  /**
   * The snapshot's files, in the order of their chunks: first the annex, if there is one, and then the main file. Only
   * releases before 0.15 have put chunks into the main file.
   */
  readonly parts: readonly ChunkFile[]
}

type Described = Pick<SnapshotMark, 'at' | 'meta'>

export function snapshotName(number: number): string {
  return `snapshot-${String(number).padStart(10, '0')}.snap`
}

/**
 * Returns the name of the file that has a snapshot's chunks. They are not in the main file, because `jest -u` deletes
 * every `.snap` file in a project. The main file exists because release 0.14 needs it after a rollback.
 */
export function annexName(number: number): string {
  return `snapshot-${String(number).padStart(10, '0')}.annex`
}

interface Work {
  readonly snapshot: NewSnapshot
  /** Signal that aborts the wait for the snapshot's next chunk. */
  readonly signal: AbortSignal
  /**
   * Checks that the store's directory has not been replaced, and rejects if it has. This prevents the write from
   * overwriting a different store's snapshot.
   */
  readonly verify: () => Promise<void>
  readonly pace: Pace
}

/** Waits for a write, and then for as long as the next one should be delayed. */
type Pace = (write: Promise<void>) => Promise<void>

/**
 * Writes a snapshot. When the promise resolves, its files are durable under their final names. After a rejection, the
 * next `open` removes any file that remains.
 */
export async function writeSnapshot(disk: Disk, directory: string, number: number, work: Work): Promise<SnapshotFile> {
  const { at, meta = new Uint8Array(), chunks } = work.snapshot
  const head = encodeHead({ at, meta })
  await work.verify().catch(failed)
  const main = await SnapshotWriter.create(disk, `${directory}/${snapshotName(number)}`, head, work.pace)
  const parts = [main]
  try {
    const annex = await SnapshotWriter.create(disk, `${directory}/${annexName(number)}`, head, work.pace)
    parts.unshift(annex)
    for await (const chunk of chunksUntilAborted(chunks, work.signal)) await annex.add(checkChunk(chunk, countChunks(annex)))
    await main.end(canonical(NO_CHUNKS))
    await annex.end(canonical([countChunks(annex), annex.bytes, main.checksum]))
    work.signal.throwIfAborted()
    for (const part of parts) await part.rename()
    await disk.syncDirectory(directory).catch(failed)
    return snapshotOf(number, { at: { ...at }, meta }, parts)
  } catch (error) {
    for (const part of parts) await part.abandon()
    throw error
  }
}

/**
 * Reads and verifies the snapshot with this `number`. `names` lists the files in the directory.
 *
 * Besides its main file, a snapshot may have a second file of chunks, called its annex. An annex with the right number
 * may still have been written for a different snapshot. To detect that, each annex records the checksum of the main
 * file that it belongs to. If the checksum does not match, the annex is ignored.
 */
export async function openSnapshot(disk: Disk, directory: string, number: number, names: readonly string[]): Promise<SnapshotFile> {
  if (names.includes(annexName(number)) && !names.includes(snapshotName(number))) await restoreMainFile(disk, directory, number, names)
  const main = await openPart(disk, `${directory}/${snapshotName(number)}`, false)
  try {
    const annex = names.includes(annexName(number)) ? await openPart(disk, `${directory}/${annexName(number)}`, true) : undefined
    if (annex?.belongsTo === main.checksum) return snapshotOf(number, main.head, [annex, main])
    await annex?.file.close()
    return snapshotOf(number, main.head, [main])
  } catch (error) {
    await main.file.close()
    throw error
  }
}

/** Writes a deleted main file again, unless the checksum in the annex shows that it had chunks. */
async function restoreMainFile(disk: Disk, directory: string, number: number, names: readonly string[]): Promise<void> {
  const annex = await openPart(disk, `${directory}/${annexName(number)}`, true)
  await annex.file.close()
  const path = `${directory}/${snapshotName(number)}`
  if (names.includes(snapshotName(number) + TEMPORARY)) await disk.remove(path + TEMPORARY)
  const main = await SnapshotWriter.create(disk, path, encodeHead(annex.head), (write) => write)
  try {
    await main.end(canonical(NO_CHUNKS))
    if (main.checksum !== annex.belongsTo) return await main.abandon()
    await main.rename()
    await main.file.close()
  } catch (error) {
    await main.abandon()
    throw error
  }
}

function snapshotOf(number: number, head: Described, parts: readonly ChunkFile[]): SnapshotFile {
  const chunks = parts.reduce((sum, part) => sum + countChunks(part), 0)
  const bytes = parts.reduce((sum, part) => sum + part.bytes, 0)
  return { number, parts, mark: { ...head, chunks, bytes } }
}

export function countChunks({ offsets }: ChunkFile): number {
  return offsets.length - 1
}

interface ReadPart extends ChunkFile {
  readonly head: Described
  /**
   * For an annex (a second file with extra data for a snapshot): the checksum of the main snapshot file to which it
   * belongs. Undefined for a main file.
   */
  readonly belongsTo: number | undefined
}

async function openPart(disk: Disk, path: string, isAnnex: boolean): Promise<ReadPart> {
  const file = await disk.open(path, 'read').catch((cause: unknown) => {
    throw storageError(`the log's current snapshot file ${path} cannot be opened`, cause)
  })
  try {
    return await verify(path, file, isAnnex)
  } catch (error) {
    await file.close()
    throw error
  }
}

async function verify(path: string, file: DiskFile, isAnnex: boolean): Promise<ReadPart> {
  const reader = new SnapshotReader(path, file, await file.size())
  const head = headOf(path, await reader.next())
  const offsets = [reader.offset]
  let bytes = 0
  for (;;) {
    const at = reader.offset
    const { tag, body } = await reader.next()
    if (tag === TAG.chunk) {
      bytes += body.length
      offsets.push(reader.offset)
      continue
    }
    if (tag !== TAG.snapshotEnd) throw laterVersion(path, `the snapshot has a record of unknown kind ${tag}`)
    const counts = [offsets.length - 1, bytes]
    const belongsTo = isAnnex ? (decodeCanonical(body) as readonly number[])[2] : undefined
    const isEnd = Buffer.compare(body, canonical(belongsTo === undefined ? counts : [...counts, belongsTo])) === 0
    if (!isEnd || reader.offset !== reader.size) throw corrupt(path, at, "the snapshot's end record does not match its chunks")
    return { path, file, offsets, bytes, checksum: reader.checksum, head, belongsTo }
  }
}

function encodeHead({ at, meta }: Described): Uint8Array {
  return canonical({ format: FORMAT, index: at.index, term: at.term, meta })
}

function headOf(path: string, { tag, body }: RawRecord): Described {
  if (tag !== TAG.snapshotHead) throw laterVersion(path, `the snapshot begins with a record of kind ${tag} instead of a header`)
  const { format, index, term, meta, ...more } = decodeCanonical(body) as unknown as Head
  if (format !== FORMAT) throw laterVersion(path, `the snapshot's format is ${format}, and this version reads format ${FORMAT}`)
  const [unknown] = Object.keys(more)
  if (unknown !== undefined) throw laterVersion(path, `the snapshot's header has the unknown field ${unknown}`)
  return { at: { index, term }, meta }
}

/** The first record of a snapshot file. Future formats must keep this record's kind and its `format` field. */
interface Head {
  readonly format: number
  readonly index: number
  readonly term: number
  readonly meta: Uint8Array
}

/** Reads one chunk from a snapshot file, and verifies its checksum again. */
export async function readChunk({ path, file, offsets }: ChunkFile, number: number): Promise<Uint8Array> {
  const [from, to] = [offsets[number] as number, offsets[number + 1] as number]
  const bytes = await file.read(from, to - from)
  const record = parseStoredRecord(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), 0)
  if (record?.tag !== TAG.chunk || record.body.length !== to - from - RECORD_HEAD)
    throw corrupt(path, from, `snapshot chunk ${number} is unreadable`)
  return record.body
}

export const TEMPORARY = '.tmp'
/** Buffered bytes from which a snapshot is written, and the largest write. On a throttled disk, the log waits behind one write. */
const WRITE_BYTES = 128 * 1024

/**
 * One verified file of a snapshot. A snapshot has a main file, and may have an annex: a second file with further
 * chunks. Both consist of a header record, the chunk records, and an end record that holds the number of chunks.
 */
export interface ChunkFile {
  readonly path: string
  readonly file: DiskFile
  /** File offset of each chunk's record, followed by the offset at which the last of these records ends. */
  readonly offsets: readonly number[]
  /** Total size of the chunks, in bytes. */
  readonly bytes: number
  /** CRC-32 over the length, checksum and kind of all records in the file. It identifies the file's content. */
  readonly checksum: number
}

/** Writes one file of a snapshot under a temporary name, combining records into large writes. */
class SnapshotWriter implements ChunkFile {
  readonly path: string
  readonly file: DiskFile
  readonly offsets: number[] = []
  bytes = 0
  checksum = 0
  readonly #disk: Disk
  readonly #pace: Pace
  #waiting: Buffer[] = []
  #written = 0
  #size = 0
  #isRenamed = false

  static async create(disk: Disk, path: string, head: Uint8Array, pace: Pace): Promise<SnapshotWriter> {
    const writer = new SnapshotWriter(disk, path, await disk.open(path + TEMPORARY, 'create').catch(failed), pace)
    writer.offsets.push(writer.#push(TAG.snapshotHead, head))
    return writer
  }

  private constructor(disk: Disk, path: string, file: DiskFile, pace: Pace) {
    this.#disk = disk
    this.#pace = pace
    this.path = path
    this.file = file
  }

  async add(chunk: Uint8Array): Promise<void> {
    this.offsets.push(this.#push(TAG.chunk, chunk))
    this.bytes += chunk.length
    if (this.#size - this.#written >= WRITE_BYTES) await this.#flush()
  }

  /** Writes the snapshot file's end record, and syncs the file to disk. */
  async end(body: Uint8Array): Promise<void> {
    this.#push(TAG.snapshotEnd, body)
    await this.#flush()
    await this.file.datasync().catch(failed)
  }

  /** Gives the file its final name. The caller syncs the directory. */
  async rename(): Promise<void> {
    await this.#disk.rename(this.path + TEMPORARY, this.path).catch(failed)
    this.#isRenamed = true
  }

  /** Closes and removes the file. If that fails, the next `open` of the store removes it. */
  async abandon(): Promise<void> {
    await this.file.close().catch(() => {})
    await this.#disk.remove(this.#isRenamed ? this.path : this.path + TEMPORARY).catch(() => {})
  }

  /** Buffers a record, and returns the offset at which it ends. */
  #push(tag: number, body: Uint8Array): number {
    const record = encodeStoredRecord(tag, body)
    this.checksum = crc32(record.subarray(0, RECORD_HEAD), this.checksum)
    this.#waiting.push(record)
    return (this.#size += record.length)
  }

  async #flush(): Promise<void> {
    const bytes = Buffer.concat(this.#waiting)
    const step = Math.ceil(bytes.length / Math.ceil(bytes.length / WRITE_BYTES))
    for (let at = 0; at < bytes.length; at += step)
      await this.#pace(this.file.write(this.#written + at, bytes.subarray(at, at + step)).catch(failed))
    this.#written = this.#size
    this.#waiting = []
  }
}

function failed(cause: unknown): never {
  throw storageError(`a snapshot could not be written: ${thrownText(cause)}`, cause)
}

const READ_BYTES = 2 ** 20

/** Reads the records of a snapshot file in sequence, using large reads. */
class SnapshotReader {
  /** Offset of the next record. */
  offset = 0
  /**
   * Running CRC-32 over the headers of the records read so far. A header holds the record's length, checksum and kind.
   */
  checksum = 0
  readonly size: number
  readonly #path: string
  readonly #file: DiskFile
  #block: Buffer = Buffer.alloc(0)
  #blockAt = 0

  constructor(path: string, file: DiskFile, size: number) {
    this.#path = path
    this.#file = file
    this.size = size
  }

  async next(): Promise<RawRecord> {
    const head = await this.#bytes(RECORD_HEAD)
    const length = head.readUInt32BE(0)
    if (length > MAX_STORED_CHUNK_BYTES)
      throw corrupt(this.#path, this.offset, `a snapshot record has ${length} bytes; the limit is ${MAX_STORED_CHUNK_BYTES}`)
    const record = parseStoredRecord(await this.#bytes(RECORD_HEAD + length), 0)
    if (record === undefined) throw corrupt(this.#path, this.offset, 'a snapshot record does not match its checksum')
    this.checksum = crc32(head, this.checksum)
    this.offset += RECORD_HEAD + length
    return record
  }

  async #bytes(length: number): Promise<Buffer> {
    if (this.offset + length > this.size) throw corrupt(this.#path, this.offset, 'the file ends within a record')
    if (this.offset + length > this.#blockAt + this.#block.length) {
      const bytes = await this.#file.read(this.offset, Math.min(Math.max(length, READ_BYTES), this.size - this.offset))
      if (bytes.length < length) throw corrupt(this.#path, this.offset, 'the file ends within a record')
      this.#block = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
      this.#blockAt = this.offset
    }
    const at = this.offset - this.#blockAt
    return this.#block.subarray(at, at + length)
  }
}
