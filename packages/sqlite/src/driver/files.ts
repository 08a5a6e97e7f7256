import {
  close,
  closeSync,
  existsSync,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  openSync,
  readSync,
  renameSync,
  statfsSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import { sep } from 'node:path'
import { bytesOfVolume } from '@mosaik/core/internal'
import type { Image } from '../logic/page-reader.ts'

/** Number of bytes after which a growing file is synced, so that no sync blocks the event loop for long. */
const SYNC_BYTES = 2 * 2 ** 20

const PAGE_SIZE_AT = 16
const PAGE_SIZES = Array.from({ length: 8 }, (_, i) => 512 * 2 ** i)

export const fileBytes = (path: string): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0

/** Returns the free bytes on the volume of `path`, or `Infinity` if it does not report them. The log treats such a volume alike. */
export function freeBytesAt(path: string): number {
  try {
    return bytesOfVolume(statfsSync(path)).free
  } catch {
    return Infinity
  }
}

export function withFile<Result>(path: string, flags: string, use: (fd: number) => Result): Result {
  const fd = openSync(path, flags, 0o600)
  try {
    return use(fd)
  } finally {
    closeSync(fd)
  }
}

/** Reads `length` bytes. Those beyond the end of the file are zeros. */
export function readAt(fd: number, position: number, length: number): Buffer {
  const bytes = Buffer.alloc(length)
  for (let done = 0, read = -1; done < length && read !== 0; done += read) read = readSync(fd, bytes, done, length - done, position + done)
  return bytes
}

/** Returns the pages of a database that has no write-ahead log. Throws a `RangeError` if its size does not fit its header. */
export function imageOfFile(fd: number): Image {
  const stored = readAt(fd, PAGE_SIZE_AT, 2).readUInt16BE()
  const pageSize = stored === 1 ? 65_536 : stored
  const { size } = fstatSync(fd)
  if (!PAGE_SIZES.includes(pageSize) || size % pageSize !== 0)
    throw new RangeError(`it ends after ${size} bytes, and has pages of ${pageSize}`)
  return { pageSize, pages: size / pageSize, read: (page, bytes) => bytes.set(readAt(fd, (page - 1) * pageSize, bytes.length)) }
}

/** Appends to a file, which is created if it is missing. */
export function appendInSteps(path: string, parts: readonly Uint8Array[]): void {
  const step = (): number => Math.floor(fileBytes(path) / SYNC_BYTES)
  const before = step()
  withFile(path, 'a', (fd) => {
    for (const part of parts) writeFileSync(fd, part)
    if (step() > before) fdatasyncSync(fd)
  })
}

/** Closes a removed file on the thread pool, because freeing gigabytes takes seconds. An error loses nothing. */
export const freeInBackground = (fd: number): void => close(fd, () => {})

export function removeDatabase(path: string): void {
  for (const file of ['', '-wal', '-shm', '-journal'].map((end) => path + end).filter(existsSync)) {
    const fd = openSync(file, 'r')
    try {
      unlinkSync(file)
    } finally {
      freeInBackground(fd)
    }
  }
}

/** Renames a file over one that must exist. Windows replaces no open file, so only other systems free that in the background. */
export function replaceFile(from: string, to: string): void {
  const fd = openSync(to, 'r')
  if (sep !== '/') closeSync(fd)
  try {
    renameSync(from, to)
  } finally {
    if (sep === '/') freeInBackground(fd)
  }
}

/** Makes a directory's entries durable. Windows cannot, and journals them anyway. */
export function syncEntries(directory: string): void {
  if (sep === '/') withFile(directory, 'r', fsyncSync)
}
