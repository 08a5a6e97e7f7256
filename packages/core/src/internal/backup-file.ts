/** The frame of a backup file, which groups and the command line share. docs/protocol/backup.md describes the format. */
import { createHash } from 'node:crypto'
import { MosaikError } from '../check/error.ts'

/** The latest format. A file has the lowest format that its contents allow, so that older releases can read it. */
const FORMAT = 4
/** The first line of a file that has SQLite beside other data. Records follow, and the first is a whole backup of a lower format. */
export const RECORDS_LINE = 'mosaik-backup 4\n'
/** A record begins with its type (1 byte) and its length (6 bytes). */
export const RECORD_HEAD_BYTES = 7
const MAGIC = 'mosaik-backup'
const HASH_BYTES = 32
/** Maximum number of bytes passed to one `hash.update` call. Node.js accepts less than 2 GiB per call. */
const MAX_UPDATE = 2 ** 30
/** Number of bytes that contain the first line. */
export const BACKUP_LINE_BYTES = 32

/** Returns the parts of an uncompressed file. */
export function frameBackup(format: number, manifest: object, data: readonly Uint8Array[]): Uint8Array[] {
  const parts = [headOf(format, manifest), ...data]
  return [...parts, hashOf(parts)]
}

/** Like `frameBackup`, but returns the file in one buffer. Each step copies and hashes one part of the data. */
export function* joinBackup(format: number, manifest: object, data: readonly Uint8Array[]): Generator<undefined, Buffer, undefined> {
  const parts = [headOf(format, manifest), ...data]
  const file = Buffer.allocUnsafeSlow(parts.reduce((sum, { length }) => sum + length, HASH_BYTES))
  const hash = createHash('sha256')
  let at = 0
  for (const part of parts) {
    file.set(part, at)
    hash.update(part)
    at += part.length
    yield
  }
  file.set(hash.digest(), at)
  return file
}

function headOf(format: number, manifest: object): Buffer {
  return Buffer.from(`${MAGIC} ${format}\n${JSON.stringify(manifest)}\n`)
}

/** Whether an uncompressed file begins as a backup does. Throws `ERR_INVALID_DATUM` for an unknown format. */
export function beginsAsBackup(bytes: Buffer, file: string): boolean {
  const [, format] = new RegExp(`^${MAGIC} (\\d+)\n`).exec(bytes.toString('latin1', 0, BACKUP_LINE_BYTES)) ?? []
  if (format === undefined) return false
  if (Number(format) >= 1 && Number(format) <= FORMAT) return true
  const message = `${file} has backup format ${format}, but this program reads formats 1 to ${FORMAT}; use a newer mosaik`
  throw new MosaikError('ERR_INVALID_DATUM', message)
}

export function hasRecords(bytes: Buffer): boolean {
  return bytes.toString('latin1', 0, RECORDS_LINE.length) === RECORDS_LINE
}

/** Returns the part of an uncompressed file that has the collections, and the groups whose state is in memory. */
function withoutFiles(bytes: Buffer): Buffer {
  if (!hasRecords(bytes)) return bytes
  const start = RECORDS_LINE.length + RECORD_HEAD_BYTES
  return bytes.subarray(start, start + bytes.readUIntBE(RECORDS_LINE.length + 1, RECORD_HEAD_BYTES - 1))
}

/**
 * Verifies an uncompressed backup, and returns what `parse` makes of it. `take` returns the next bytes of the data, and
 * `parse` must take all. Throws `ERR_INVALID_DATUM`.
 */
export function parseBackup<T>(whole: Buffer, file: string, parse: (manifest: unknown, take: (bytes: number) => Buffer) => T): T {
  try {
    const bytes = withoutFiles(whole)
    const body = bytes.subarray(0, -HASH_BYTES)
    if (!hashOf([body]).equals(bytes.subarray(-HASH_BYTES))) throw new RangeError('its checksum does not match')
    const manifestAt = body.indexOf('\n') + 1
    let at = body.indexOf('\n', manifestAt) + 1
    const parsed = parse(JSON.parse(body.toString('utf8', manifestAt, at)), (length) => body.subarray(at, (at += length)))
    if (at !== body.length) throw new RangeError('the length of the saved data differs from the length that the manifest declares')
    return parsed
  } catch (cause) {
    throw damagedBackup(file, cause)
  }
}

export function damagedBackup(file: string, cause: unknown): MosaikError {
  const message = `${file} is truncated or corrupt (${(cause as Error).message}); nothing was changed. Use another copy of the backup`
  return new MosaikError('ERR_INVALID_DATUM', message)
}

function hashOf(parts: readonly Uint8Array[]): Buffer {
  const hash = createHash('sha256')
  for (const part of parts) for (let at = 0; at < part.length; at += MAX_UPDATE) hash.update(part.subarray(at, at + MAX_UPDATE))
  return hash.digest()
}
