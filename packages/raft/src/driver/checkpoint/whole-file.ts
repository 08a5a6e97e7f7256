import { basename, dirname } from 'node:path'
import type { Disk } from '@mosaik/core'
import { assertNoJournal } from '@mosaik/core/internal'

/** Bytes after which a file is synced, while the next ones are written. One large sync at its end would hold up the log's writes. */
const SYNC_BYTES = 8 * 1024 * 1024
const PART_ENDING = /\.[\da-f]{16}\.part$/

type Pieces = Iterable<Uint8Array> | AsyncIterable<Uint8Array>
export type Files = NonNullable<Disk['realFiles']>

interface WholeFileOptions {
  /** Sixteen random hex digits, for the name of the unfinished file. */
  readonly id: string
  readonly signal?: AbortSignal | undefined
  /** Checks the file before it gets its name. */
  readonly verify?: ((path: string, signal?: AbortSignal) => Promise<void>) | undefined
}

/** The names of the files that this process is writing. */
const unfinished = new Set<string>()

/** Replaces the file `to` atomically and durably, and returns its size. It first removes what killed attempts have left. */
export async function writeWhole(files: Files, to: string, pieces: Pieces, options: WholeFileOptions): Promise<number> {
  const part = `${to}.${options.id}.part`
  unfinished.add(basename(part))
  try {
    await assertNoJournal(files, to)
    await removeParts(files, to).catch(() => {}) // a directory may allow only new files
    const bytes = await writePieces(files, part, pieces, options.signal)
    await options.verify?.(part, options.signal)
    await assertNoJournal(files, to) // a program may have opened the earlier file meanwhile
    await files.rename(part, to)
    await files.syncDirectory(dirname(to))
    return bytes
  } catch (error) {
    await files.remove(part).catch(() => {})
    throw error
  } finally {
    unfinished.delete(basename(part))
  }
}

async function removeParts(files: Files, to: string): Promise<void> {
  for (const name of await files.list(dirname(to))) {
    const [ending] = PART_ENDING.exec(name) ?? []
    if (ending !== undefined && name === basename(to) + ending && !unfinished.has(name)) await files.remove(to + ending)
  }
}

async function writePieces(files: Files, path: string, pieces: Pieces, signal: AbortSignal | undefined): Promise<number> {
  const file = await files.open(path, 'create')
  let bytes = 0
  let synced = 0
  let syncing: Promise<void> | undefined
  try {
    for await (const piece of pieces) {
      signal?.throwIfAborted()
      await file.write(bytes, piece)
      bytes += piece.length
      if (bytes - synced < SYNC_BYTES) continue
      await syncing
      syncing = file.datasync()
      syncing.catch(() => {}) // it is awaited before the next sync, which would not report the failure again
      synced = bytes
    }
    await syncing
    await file.datasync()
    return bytes
  } finally {
    await file.close()
  }
}
