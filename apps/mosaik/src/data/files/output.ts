import { randomBytes } from 'node:crypto'
import { createWriteStream } from 'node:fs'
import { open, readdir, realpath, rename, rm, stat } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { pipeline } from 'node:stream/promises'

type Chunks = Iterable<string | Uint8Array> | AsyncIterable<Uint8Array>

interface OutputOptions {
  readonly signal: AbortSignal
  readonly mode?: number
  readonly suffix?: () => string
  /** Rejects if the file must not get this path. It is called before the first chunk, and again after the last. */
  readonly checkTarget?: (path: string) => Promise<void>
}

/**
 * Writes to a file, which is replaced atomically, or to the standard output if `file` is undefined. Without a `mode`, a
 * replaced file keeps its permissions. A `suffix`, which is called after the last chunk, puts the new file beside the old one.
 */
export async function writeOutput(
  chunks: Chunks,
  file: string | undefined,
  { signal, mode, suffix, checkTarget }: OutputOptions,
): Promise<void> {
  if (file === undefined || file === '/dev/stdout') return pipeline(chunks, process.stdout, { signal, end: false })
  const old = await stat(file).catch(() => undefined)
  // A device or a pipe is written to directly, because renaming a temporary file over it (as below) would replace it.
  if (old?.isFile() === false) return pipeline(chunks, createWriteStream(file), { signal })
  const target = old === undefined ? file : await realpath(file)
  await checkTarget?.(target)
  await removeParts(target).catch(() => {}) // a directory may allow only new files
  const part = `${target}.${randomBytes(4).toHex()}.part`
  const handle = await open(part, 'wx', mode ?? old?.mode ?? 0o666)
  try {
    await pipeline(chunks, handle.createWriteStream({ flush: true }), { signal })
    const path = target + (suffix?.() ?? '')
    await checkTarget?.(path)
    await rename(part, path)
  } catch (error) {
    await rm(part, { force: true })
    throw error
  }
  await syncDirectory(dirname(target)).catch(() => {}) // Windows and some network file systems cannot sync a directory
}

/** Removes the unfinished files that killed runs have left. */
async function removeParts(target: string): Promise<void> {
  for (const name of await readdir(dirname(target))) {
    const [ending] = /\.[\da-f]{8}\.part$/.exec(name) ?? []
    if (ending !== undefined && name === basename(target) + ending) await rm(target + ending)
  }
}

async function syncDirectory(path: string): Promise<void> {
  await using directory = await open(path)
  await directory.sync()
}
