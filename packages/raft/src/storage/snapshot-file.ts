import { canonical, decodeCanonical, type Disk, type DiskFile } from '@mosaik/core'
import { checkChunk } from './check-snapshot.ts'
import { whileOpen } from './chunks.ts'
import { RECORD_HEAD, readRecord, TAG, type RawRecord } from './record.ts'
import { corrupt, laterVersion, storageError } from './refusal.ts'
import { SnapshotReader } from './snapshot-reader.ts'
import { failed, SnapshotWriter, type ChunkFile } from './snapshot-writer.ts'
import type { NewSnapshot, SnapshotMark } from './types.ts'

const FORMAT = 1

/** A snapshot on disk that has been verified. */
export interface SnapshotFile {
  readonly number: number
  readonly mark: SnapshotMark
  /** Its files in the order of their chunks: the annex, if it has one, and the snapshot file. */
  readonly parts: readonly ChunkFile[]
}

type Described = Pick<SnapshotMark, 'at' | 'meta'>

export function snapshotName(number: number): string {
  return `snapshot-${String(number).padStart(10, '0')}.snap`
}

/** Versions that write format 2 neither read nor delete a file of this name. */
export function annexName(number: number): string {
  return `snapshot-${String(number).padStart(10, '0')}.annex`
}

interface Work {
  readonly snapshot: NewSnapshot
  /** Stops waiting for chunks. */
  readonly signal: AbortSignal
  /** Rejects when the directory was replaced: the snapshot would overwrite one of another store. */
  readonly verify: () => Promise<void>
}

/** Writes a snapshot. The names of its files are durable when it resolves. After a rejection the next `open` removes any file that remains. */
export async function writeSnapshot(disk: Disk, directory: string, number: number, work: Work): Promise<SnapshotFile> {
  const { at, meta = new Uint8Array(), chunks, annexChunks = 0 } = work.snapshot
  const head = canonical({ format: FORMAT, index: at.index, term: at.term, meta })
  await work.verify().catch(failed)
  const main = await SnapshotWriter.create(disk, `${directory}/${snapshotName(number)}`, head)
  const parts = [main]
  try {
    const annex = annexChunks > 0 ? await SnapshotWriter.create(disk, `${directory}/${annexName(number)}`, head) : undefined
    if (annex !== undefined) parts.unshift(annex)
    let count = 0
    for await (const chunk of whileOpen(chunks, work.signal)) {
      await (annex !== undefined && count < annexChunks ? annex : main).add(checkChunk(chunk, count))
      count += 1
    }
    await main.end(canonical([countOf(main), main.bytes]))
    await annex?.end(canonical([countOf(annex), annex.bytes, main.checksum]))
    work.signal.throwIfAborted()
    for (const part of parts) await part.rename()
    await disk.syncDirectory(directory).catch(failed)
    return snapshotOf(number, { at: { ...at }, meta }, parts)
  } catch (error) {
    for (const part of parts) await part.abandon()
    throw error
  }
}

/** Reads and verifies a whole snapshot. `names` lists the directory. The annex of another snapshot with the same number is left out. */
export async function openSnapshot(disk: Disk, directory: string, number: number, names: readonly string[]): Promise<SnapshotFile> {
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

function snapshotOf(number: number, head: Described, parts: readonly ChunkFile[]): SnapshotFile {
  const chunks = parts.reduce((sum, part) => sum + countOf(part), 0)
  const bytes = parts.reduce((sum, part) => sum + part.bytes, 0)
  return { number, parts, mark: { ...head, chunks, bytes } }
}

export function countOf({ offsets }: ChunkFile): number {
  return offsets.length - 1
}

interface ReadPart extends ChunkFile {
  readonly head: Described
  /** In an annex, the checksum of its snapshot file. */
  readonly belongsTo: number | undefined
}

async function openPart(disk: Disk, path: string, isAnnex: boolean): Promise<ReadPart> {
  const file = await disk.open(path, 'read').catch((cause: unknown) => {
    throw storageError(`${path}, the snapshot that the log builds on, cannot be opened`, cause)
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
    if (tag !== TAG.snapshotEnd) throw laterVersion(path, `it has a record of kind ${tag}`)
    const counts = [offsets.length - 1, bytes]
    const belongsTo = isAnnex ? (decodeCanonical(body) as readonly number[])[2] : undefined
    const isEnd = Buffer.compare(body, canonical(belongsTo === undefined ? counts : [...counts, belongsTo])) === 0
    if (!isEnd || reader.offset !== reader.size) throw corrupt(path, at, 'the end of the snapshot does not match what is before it')
    return { path, file, offsets, bytes, checksum: reader.checksum, head, belongsTo }
  }
}

function headOf(path: string, { tag, body }: RawRecord): Described {
  if (tag !== TAG.snapshotHead) throw laterVersion(path, `it begins with a record of kind ${tag}`)
  const { format, index, term, meta, ...more } = decodeCanonical(body) as unknown as Head
  if (format !== FORMAT) throw laterVersion(path, `its format is ${format}, and this version reads format ${FORMAT}`)
  const [unknown] = Object.keys(more)
  if (unknown !== undefined) throw laterVersion(path, `its head has the field ${unknown}`)
  return { at: { index, term }, meta }
}

/** The first record, whose kind and `format` are the same in all later formats. */
interface Head {
  readonly format: number
  readonly index: number
  readonly term: number
  readonly meta: Uint8Array
}

/** One chunk of a verified file, verified again. */
export async function readChunk({ path, file, offsets }: ChunkFile, number: number): Promise<Uint8Array> {
  const [from, to] = [offsets[number] as number, offsets[number + 1] as number]
  const bytes = await file.read(from, to - from)
  const record = readRecord(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), 0)
  if (record?.tag !== TAG.chunk || record.body.length !== to - from - RECORD_HEAD)
    throw corrupt(path, from, `chunk ${number} is unreadable`)
  return record.body
}
