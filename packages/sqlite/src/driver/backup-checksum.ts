/**
 * The checksum of a backup, which lies in a free page at the end of the file. A mark in the file's header says that it applies, and any
 * write of SQLite removes that mark. See docs/protocol/backup.md.
 */
import { closeSync, openSync, read, realpathSync } from 'node:fs'
import { promisify } from 'node:util'
import { crc32 } from 'node:zlib'
import { readFreelist } from '../logic/b-trees.ts'
import { FILE_HEADER_BYTES, type Image, PageReader } from '../logic/page-reader.ts'
import { fileBytes, imageOfFile, readAt, withFile } from './files.ts'

/** The header's change counter and its copy. SQLite raises both with each write, so a single damaged one does not look like an edit. */
const COUNTERS_AT = [24, 92]
const MARK = 0x4d6f7361
/** The two bytes of the header that are 1 without a write-ahead log, and 2 with one. */
const VERSIONS_AT = 18
const WAL_VERSIONS = 0x0202
export const CHECKSUM_BYTES = 4
/** Bytes that one step reads. Their checksum takes about a millisecond. */
const STEP_BYTES = 2 ** 20

/** Marks the first page of a backup. It also says that the file has no write-ahead log, so that it opens on a read-only disk. */
export function markAsBackup(firstPage: Buffer): void {
  firstPage.fill(1, VERSIONS_AT, VERSIONS_AT + 2)
  for (const at of COUNTERS_AT) firstPage.writeUInt32BE(MARK, at)
}

/** Whether a backup has written this file, and no program has edited it since. */
export function hasChecksum(path: string): boolean {
  const header = withFile(path, 'r', (fd) => readAt(fd, 0, FILE_HEADER_BYTES))
  return header.readUInt16BE(VERSIONS_AT) !== WAL_VERSIONS && COUNTERS_AT.some((at) => header.readUInt32BE(at) === MARK)
}

/** Throws if a file that `hasChecksum` is damaged. It blocks. */
export function verifyChecksumSync(path: string): void {
  withFile(path, 'r', (fd) => {
    const sum = new FileChecksum(path, fd)
    while (!sum.isComplete) sum.add(readAt(fd, sum.position, STEP_BYTES))
    sum.verify()
  })
}

/** Like `verifyChecksumSync`, but the thread pool reads the file. */
export async function verifyChecksum(path: string, signal: AbortSignal): Promise<void> {
  using resources = new DisposableStack()
  const fd = resources.adopt(openSync(path, 'r'), closeSync)
  const sum = new FileChecksum(path, fd)
  const block = Buffer.alloc(STEP_BYTES)
  while (!sum.isComplete) {
    await promisify(read)(fd, block, 0, block.length, sum.position)
    signal.throwIfAborted()
    sum.add(block)
  }
  sum.verify()
}

/** The leaves of the freelist count as zeros, as a backup writes them. A transaction that is rolled back can leave other bytes there. */
class FileChecksum {
  position = 0
  readonly #image: Image
  readonly #leaves: Uint8Array
  /** Position of the stored checksum. */
  readonly #end: number
  readonly #stored: number
  #sum = 0

  constructor(path: string, fd: number) {
    // An edit would have removed the mark before it used such a log.
    if (fileBytes(`${realpathSync(path)}-wal`) > 0)
      throw new Error(`the -wal file beside this backup belongs to another database, so move one of them away`)
    try {
      this.#image = imageOfFile(fd)
      this.#leaves = readFreelist(new PageReader(this.#image)).leaves
    } catch (cause) {
      throw cause instanceof RangeError ? damaged(cause.message) : cause
    }
    this.#end = fileBytes(path) - CHECKSUM_BYTES
    this.#stored = readAt(fd, this.#end, CHECKSUM_BYTES).readUInt32BE()
  }

  get isComplete(): boolean {
    return this.position >= this.#end
  }

  /** Adds the bytes from `position` on, and overwrites them. */
  add(block: Buffer): void {
    const { pageSize } = this.#image
    for (let at = 0; at < block.length; at += pageSize)
      if (this.#leaves[(this.position + at) / pageSize + 1] === 1) block.fill(0, at, at + pageSize)
    this.#sum = crc32(block.subarray(0, this.#end - this.position), this.#sum)
    this.position += block.length
  }

  verify(): void {
    if (this.#sum !== this.#stored) throw damaged('its checksum does not match')
  }
}

function damaged(finding: string): Error {
  return Object.assign(new Error(`the file has been damaged since the backup wrote it (${finding})`), { code: 'EBADMSG' })
}
