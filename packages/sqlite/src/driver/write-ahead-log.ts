/** Reads SQLite's write-ahead log: https://sqlite.org/fileformat2.html#the_write_ahead_log */
import { readSync } from 'node:fs'
import type { Image } from '../logic/page-reader.ts'
import { readAt } from './files.ts'

const WAL_HEADER_BYTES = 32
export const FRAME_HEADER_BYTES = 24

/** Where a commit has left the file and its log. */
export interface Commit {
  readonly pages: number
  readonly salt: string
  readonly frames: number
  /** Whether the main file has all frames. A reader in another program can keep them from being copied. */
  readonly isCopied: boolean
}

/** Reads the salt, which changes whenever the log starts again at its first frame. */
export const walSalt = (wal: number): string => readAt(wal, 16, 8).toString('hex')

export const saltOfFrame = (header: Buffer): string => header.toString('hex', 8, 16)

export const frameStart = (frame: number, pageSize: number): number => WAL_HEADER_BYTES + frame * (FRAME_HEADER_BYTES + pageSize)

/**
 * Returns the database before and after the commit that follows `last`, which must not have been copied into the `main` file yet.
 * Returns undefined if the log no longer has that commit.
 */
export function imagesOfCommit(
  main: number,
  wal: number,
  pageSize: number,
  last: Commit,
): { before: Image; after: Image; written: Iterable<number> } | undefined {
  const salt = walSalt(wal)
  const first = salt === last.salt ? last.frames : 0
  /** For each page, the position of its newest bytes in the log. */
  const earlier = new Map<number, number>()
  const written = new Map<number, number>()
  const header = Buffer.alloc(FRAME_HEADER_BYTES)
  let pages = 0
  // Only the last frame of a commit has the size of the database.
  for (let frame = last.isCopied ? first : 0; pages === 0; frame++) {
    const start = frameStart(frame, pageSize)
    if (readSync(wal, header, 0, header.length, start) < header.length || saltOfFrame(header) !== salt) return undefined
    const positions = frame < first ? earlier : written
    positions.set(header.readUInt32BE(), start + FRAME_HEADER_BYTES)
    if (frame >= first) pages = header.readUInt32BE(4)
  }
  const read = (page: number, bytes: Uint8Array, position: number | undefined): void => {
    readSync(position === undefined ? main : wal, bytes, 0, pageSize, position ?? (page - 1) * pageSize)
  }
  return {
    before: { pageSize, pages: last.pages, read: (page, bytes) => read(page, bytes, earlier.get(page)) },
    after: { pageSize, pages, read: (page, bytes) => read(page, bytes, written.get(page) ?? earlier.get(page)) },
    written: written.keys(),
  }
}
