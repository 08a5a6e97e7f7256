import { crc32 } from 'node:zlib'
import type { Disk, DiskFile } from '@mosaik/core'
import { encodeRecord, RECORD_HEAD, TAG } from './record.ts'
import { reasonOf, storageError } from './refusal.ts'

export const TEMPORARY = '.tmp'
const WRITE_BYTES = 2 ** 20

/** A snapshot file or an annex that has been verified: a head, chunks, and an end that counts them, all as records. */
export interface ChunkFile {
  readonly path: string
  readonly file: DiskFile
  /** Offset of each chunk's record, and the end of the last one. */
  readonly offsets: readonly number[]
  /** Total length of the chunks. */
  readonly bytes: number
  /** CRC-32 of the length, checksum and kind of all its records. Identifies the content. */
  readonly checksum: number
}

/** Writes the records of a snapshot file or an annex in large steps, under a temporary name. */
export class SnapshotWriter implements ChunkFile {
  readonly path: string
  readonly file: DiskFile
  readonly offsets: number[] = []
  bytes = 0
  checksum = 0
  readonly #disk: Disk
  #waiting: Buffer[] = []
  #written = 0
  #size = 0

  static async create(disk: Disk, path: string, head: Uint8Array): Promise<SnapshotWriter> {
    const writer = new SnapshotWriter(disk, path, await disk.open(path + TEMPORARY, 'create').catch(failed))
    writer.offsets.push(writer.#push(TAG.snapshotHead, head))
    return writer
  }

  private constructor(disk: Disk, path: string, file: DiskFile) {
    this.#disk = disk
    this.path = path
    this.file = file
  }

  async add(chunk: Uint8Array): Promise<void> {
    this.offsets.push(this.#push(TAG.chunk, chunk))
    this.bytes += chunk.length
    if (this.#size - this.#written >= WRITE_BYTES) await this.#flush()
  }

  /** Writes the last record and makes the content durable. */
  async end(body: Uint8Array): Promise<void> {
    this.#push(TAG.snapshotEnd, body)
    await this.#flush()
    await this.file.datasync().catch(failed)
  }

  /** Gives the file its final name. The caller syncs the directory. */
  async rename(): Promise<void> {
    await this.#disk.rename(this.path + TEMPORARY, this.path).catch(failed)
  }

  /** Closes and removes the temporary file. The next `open` removes whatever remains. */
  async abandon(): Promise<void> {
    await this.file.close().catch(() => {})
    await this.#disk.remove(this.path + TEMPORARY).catch(() => {})
  }

  /** Returns the offset at which the record ends. */
  #push(tag: number, body: Uint8Array): number {
    const record = encodeRecord(tag, body)
    this.checksum = crc32(record.subarray(0, RECORD_HEAD), this.checksum)
    this.#waiting.push(record)
    return (this.#size += record.length)
  }

  async #flush(): Promise<void> {
    await this.file.write(this.#written, Buffer.concat(this.#waiting)).catch(failed)
    this.#written = this.#size
    this.#waiting = []
  }
}

export function failed(cause: unknown): never {
  throw storageError(`a snapshot could not be written: ${reasonOf(cause)}`, cause)
}
