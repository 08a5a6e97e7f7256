/** Decides what it means for a program that its standard output cannot be written. */
import { fstatSync, writeFileSync } from 'node:fs'

/** Exit code of a program that failed, or that was stopped before it could shut down cleanly. */
export const FAILED = 1

/** `output-closed`: the reader has closed its pipe or terminal. `output-failed`: any other error, such as a full disk. */
export type OutputEnd = 'output-closed' | 'output-failed'

/** The errors of a write whose reader has left. A socket reports `ECONNRESET`, and a pipe on Windows `EOF`. */
const READER_LEFT = new Set<string | undefined>(['EPIPE', 'ECONNRESET', 'EOF'])

/**
 * Makes the process exit with 1 if some of its standard output is lost, whatever code the program sets. A reader that has
 * left does not want the rest, so that is not a loss.
 *
 * @returns a signal that aborts at the first write that fails. Its reason is an {@link OutputEnd}.
 */
export function guardStdout(program: string): AbortSignal {
  const { stdout } = process
  const ended = new AbortController()
  let end: OutputEnd | undefined
  if (isStored(stdout.fd)) stdout._write = writeWhole
  stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (end !== undefined) return
    const hasReaderLeft = READER_LEFT.has(error.code) || (stdout.isTTY && error.code === 'EIO')
    end = hasReaderLeft ? 'output-closed' : 'output-failed'
    if (!hasReaderLeft) process.stderr.write(`${program}: the standard output cannot be written, and is incomplete: ${error.message}\n`)
    ended.abort(end)
  })
  // Ignore errors on stderr. Without this listener, such an error would crash the program before it has left the
  // network.
  process.stderr.on('error', () => {})
  process.on('exit', () => {
    const hasUnwritten = end === undefined && stdout.writableLength > 0
    if (end === 'output-failed' || hasUnwritten) process.exitCode = FAILED
  })
  return ended.signal
}

function isStored(fd: number): boolean {
  try {
    const stats = fstatSync(fd)
    return stats.isFile() || stats.isBlockDevice()
  } catch {
    return false // Windows's builds of Node cannot examine every handle that they can write to, as under Wine
  }
}

/**
 * For a file, Node writes each chunk with one call, and ignores how many bytes the disk has taken. For a block device, it
 * discards the chunk. `writeFileSync` continues until all is written, and so gets the error.
 */
function writeWhole(chunk: Buffer, _encoding: BufferEncoding, done: (error?: Error) => void): void {
  try {
    writeFileSync(process.stdout.fd, chunk)
  } catch (error) {
    return done(error as Error)
  }
  done()
}
