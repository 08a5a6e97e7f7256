/** Encodes and decodes the backup file. docs/protocol/backup.md describes the format. */
import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import { promisify } from 'node:util'
import { constants, createGzip, gunzip, type ZlibOptions } from 'node:zlib'
import {
  type EntryKind,
  formatOf,
  isSectionItem,
  type PackedItems,
  splitSnapshot,
  unpackItems,
  type WholeKind,
} from '@mosaik/collections/internal'
import { decodeCanonical, isUniqueId } from '@mosaik/core'
import { MosaikError } from '@mosaik/node'
import type { CollectionState } from '../../monitor/index.ts'
import { hasAdapter } from '../collections/kinds.ts'
import { refuseRedisFile } from '../files/redis-files.ts'

/** The latest format. A file that needs nothing of it has format 1, so that older releases can read it. */
const FORMAT = 2
const MAGIC = 'mosaik-backup'
const HASH_BYTES = 32
/** Maximum number of bytes passed to one `hash.update` call. Node.js accepts less than 2 GiB per call. */
const MAX_UPDATE = 2 ** 30
const GZIP = Buffer.of(0x1f, 0x8b)
/** Number of bytes that contain the first line: in the plain file, and in a compressed one. */
const [FIRST_LINE_BYTES, START_BYTES] = [32, 4_096]

/** The kinds that a backup saves. Locks are left out, because a lock ends with its holder. */
export type SavedKind = EntryKind | WholeKind

export function isSavedKind(kind: string): kind is SavedKind {
  return formatOf(kind) !== undefined
}

export interface SavedCollection extends Pick<CollectionState, 'id' | 'name' | 'group' | 'definition' | 'database'> {
  readonly kind: SavedKind
  readonly version: { readonly lineage: string | undefined; readonly index: number }
  /** Whether the copy comes from a single replica, at a version that no majority has confirmed. */
  readonly isStale: boolean
  readonly entries: number
  readonly items: PackedItems
  /** The state besides the entries. See `SplitSnapshot.extra`. */
  readonly extra?: PackedItems
}

/** A collection that could not be saved or restored. */
export interface Failure {
  readonly title: string
  readonly reason: string
}

export interface Backup {
  /** Time at which the backup started, in ISO 8601. */
  readonly createdAt: string
  readonly collections: readonly SavedCollection[]
  readonly missing: readonly Failure[]
}

interface Manifest extends Omit<Backup, 'collections'> {
  readonly collections: readonly (Omit<SavedCollection, 'items' | 'extra'> & { readonly bytes: number; readonly extraBytes?: number })[]
}

export function encodeBackup(backup: Backup): AsyncIterable<Uint8Array> {
  const collections = backup.collections.map(({ items, extra, ...saved }) => ({
    ...saved,
    bytes: items.length,
    ...(extra && { extraBytes: extra.length }),
  }))
  const format = backup.collections.every(({ kind, extra }) => hasAdapter(kind) && extra === undefined) ? 1 : FORMAT
  const head = Buffer.from(`${MAGIC} ${format}\n${JSON.stringify({ ...backup, collections } satisfies Manifest)}\n`)
  const parts = [head, ...backup.collections.flatMap(({ items, extra }) => (extra === undefined ? [items] : [items, extra]))]
  return Readable.from([...parts, hashOf(parts)]).pipe(createGzip())
}

/** Like `decodeBackup`, but refuses a file of another kind by its start, without reading the rest. */
export async function readBackup(source: AsyncIterable<Buffer>, file: string): Promise<Backup> {
  const chunks: Buffer[] = []
  let size = 0
  const startOf = (bytes: Buffer): Promise<Buffer> => decompress(bytes.subarray(0, START_BYTES), { finishFlush: constants.Z_SYNC_FLUSH })
  for await (const chunk of source) {
    chunks.push(chunk)
    if (size < START_BYTES) {
      // `decodeBackup` reports a file that cannot be decompressed.
      const start = await startOf(Buffer.concat(chunks))
        .then(startOf)
        .catch(() => undefined)
      if (start !== undefined && start.length >= FIRST_LINE_BYTES) firstLine(start, file)
    }
    size += chunk.length
  }
  return decodeBackup(Buffer.concat(chunks.splice(0)), file)
}

/**
 * Verifies and decodes a backup file. It also accepts a file that the user has decompressed, or compressed a second
 * time. Throws `ERR_INVALID_DATUM` for an invalid file; `file` is the name used in the message.
 */
export async function decodeBackup(stored: Buffer, file: string): Promise<Backup> {
  const damaged = (why: string): Error =>
    refused(file, `is truncated or corrupt (${why}); nothing was changed. Use another copy of the backup`)
  const bytes = await decompress(stored)
    .then(decompress)
    .catch((error: Error) => Promise.reject(damaged(error.message)))
  const line = firstLine(bytes, file)
  const body = bytes.subarray(0, -HASH_BYTES)
  if (!hashOf([body]).equals(bytes.subarray(-HASH_BYTES))) throw damaged('its checksum does not match')
  try {
    return parse(body.subarray(line.length))
  } catch (error) {
    throw damaged((error as Error).message)
  }
}

/** Returns the line that names the format. Throws unless this program reads that format. */
function firstLine(bytes: Buffer, file: string): string {
  const [line, format] = new RegExp(`^${MAGIC} (\\d+)\n`).exec(bytes.toString('latin1', 0, FIRST_LINE_BYTES)) ?? []
  if (line === undefined) {
    refuseRedisFile(bytes, file)
    const way = 'to load an exported file or a JSON dump of Redis, use the import action'
    throw refused(file, bytes.length === 0 ? 'is empty' : `was not written by "mosaik backup"; ${way}`)
  }
  if (Number(format) < 1 || Number(format) > FORMAT)
    throw refused(file, `has backup format ${format}, but this program reads formats 1 and ${FORMAT}; use a newer mosaik`)
  return line
}

function refused(file: string, why: string): Error {
  return new MosaikError('ERR_INVALID_DATUM', `${file} ${why}`)
}

function parse(body: Buffer): Backup {
  let at = body.indexOf('\n') + 1
  const { createdAt, collections: listed, missing } = JSON.parse(body.toString('utf8', 0, at)) as Manifest
  const take = (bytes: number): Buffer => body.subarray(at, (at += bytes))
  const collections = listed.map(({ bytes, extraBytes, ...saved }) =>
    checked({ ...saved, items: take(bytes), ...(extraBytes !== undefined && { extra: take(extraBytes) }) }),
  )
  if (at !== body.length) throw new RangeError('the length of the saved data differs from the length that the manifest declares')
  return { createdAt, collections, missing: [...missing] }
}

function checked(saved: SavedCollection): SavedCollection {
  const { id, kind, items, entries, extra } = saved
  if (!isUniqueId(id) || !isSavedKind(kind)) throw new RangeError('a saved collection has an invalid id or an unknown kind')
  let count = 0
  let hasSections = false
  let previous: Buffer | undefined
  for (const item of unpackItems(items)) {
    if (kind === 'map' && isSectionItem(item)) hasSections = true
    else if (hasAdapter(kind)) formatOf(kind).entryOf(item)
    if (previous !== undefined && previous.compare(item[0]) >= 0)
      throw new RangeError('the keys of a saved collection are not in ascending order')
    ;[previous] = item
    count++
  }
  if (count !== entries) throw new RangeError(`a saved collection has ${count} entries, but the manifest declares ${entries}`)
  if (extra !== undefined) for (const [, value] of unpackItems(extra)) decodeCanonical(value)
  if (!hasSections) return saved
  // Releases up to 0.4.0 save the whole snapshot of a Map, including the sections that they do not know.
  const { count: kept, ...parts } = splitSnapshot(kind, items)
  return { ...saved, ...parts, entries: kept }
}

async function decompress(bytes: Buffer, options: ZlibOptions = {}): Promise<Buffer> {
  return GZIP.equals(bytes.subarray(0, GZIP.length)) ? promisify(gunzip)(bytes, options) : bytes
}

function hashOf(parts: readonly Uint8Array[]): Buffer {
  const hash = createHash('sha256')
  for (const part of parts) for (let at = 0; at < part.length; at += MAX_UPDATE) hash.update(part.subarray(at, at + MAX_UPDATE))
  return hash.digest()
}
