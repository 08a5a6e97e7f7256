/** Encodes and decodes the backup file. docs/protocol/backup.md describes the format. */
import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import { promisify } from 'node:util'
import { createGzip, gunzip } from 'node:zlib'
import { isUniqueId } from '@mosaik/core'
import { MosaikError } from '@mosaik/node'
import type { CollectionState } from '../../monitor/index.ts'
import { decodeItem, type PackedItems, unpack } from '../collections/items.ts'
import { type CollectionKindName, KIND_ADAPTERS } from '../collections/kinds.ts'

const FORMAT = 1
const MAGIC = 'mosaik-backup'
const HASH_BYTES = 32
/** Maximum number of bytes passed to one `hash.update` call. Node.js accepts less than 2 GiB per call. */
const MAX_UPDATE = 2 ** 30
const GZIP = Buffer.of(0x1f, 0x8b)

export interface SavedCollection extends Pick<CollectionState, 'id' | 'name' | 'group' | 'definition'> {
  readonly kind: CollectionKindName
  readonly version: { readonly lineage: string | undefined; readonly index: number }
  /** Whether the copy comes from a single replica, at a version that no majority has confirmed. */
  readonly isStale: boolean
  readonly entries: number
  readonly items: PackedItems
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
  readonly collections: readonly (Omit<SavedCollection, 'items'> & { readonly bytes: number })[]
}

export function encodeBackup(backup: Backup): AsyncIterable<Uint8Array> {
  const collections = backup.collections.map(({ items, ...saved }) => ({ ...saved, bytes: items.length }))
  const head = Buffer.from(`${MAGIC} ${FORMAT}\n${JSON.stringify({ ...backup, collections } satisfies Manifest)}\n`)
  const parts = [head, ...backup.collections.map(({ items }) => items)]
  return Readable.from([...parts, hashOf(parts)]).pipe(createGzip())
}

/**
 * Verifies and decodes a backup file. It also accepts a file that the user has decompressed, or compressed a second
 * time. Throws `ERR_INVALID_DATUM` for an invalid file; `file` is the name used in the message.
 */
export async function decodeBackup(stored: Buffer, file: string): Promise<Backup> {
  const refused = (why: string): Error => new MosaikError('ERR_INVALID_DATUM', `${file} ${why}`)
  const damaged = (why: string): Error => refused(`is truncated or corrupt (${why}); nothing was changed. Use another copy of the backup`)
  const bytes = await decompress(stored)
    .then(decompress)
    .catch((error: Error) => Promise.reject(damaged(error.message)))
  const [line, format] = new RegExp(`^${MAGIC} (\\d+)\n`).exec(bytes.toString('latin1', 0, 32)) ?? []
  if (line === undefined)
    throw refused(bytes.length === 0 ? 'is empty' : 'was not written by "mosaik backup"; to load an exported file, use the import action')
  if (Number(format) !== FORMAT) throw refused(`has backup format ${format}, but this program reads format ${FORMAT}; use a newer mosaik`)
  const body = bytes.subarray(0, -HASH_BYTES)
  if (!hashOf([body]).equals(bytes.subarray(-HASH_BYTES))) throw damaged('its checksum does not match')
  try {
    return parse(body.subarray(line.length))
  } catch (error) {
    throw damaged((error as Error).message)
  }
}

function parse(body: Buffer): Backup {
  let at = body.indexOf('\n') + 1
  const { createdAt, collections: listed, missing } = JSON.parse(body.toString('utf8', 0, at)) as Manifest
  const collections = listed.map(({ bytes, ...saved }) => checked({ ...saved, items: body.subarray(at, (at += bytes)) }))
  if (at !== body.length) throw new RangeError('the length of the saved data differs from the length that the manifest declares')
  return { createdAt, collections, missing: [...missing] }
}

function checked(saved: SavedCollection): SavedCollection {
  const { id, kind, items, entries } = saved
  if (!isUniqueId(id) || !Object.hasOwn(KIND_ADAPTERS, kind))
    throw new RangeError('a saved collection has an invalid id or an unknown kind')
  let count = 0
  let previous: Buffer | undefined
  for (const item of unpack(items)) {
    decodeItem(kind, item)
    if (previous !== undefined && previous.compare(item[0]) >= 0)
      throw new RangeError('the keys of a saved collection are not in ascending order')
    ;[previous] = item
    count++
  }
  if (count !== entries) throw new RangeError(`a saved collection has ${count} entries, but the manifest declares ${entries}`)
  return saved
}

async function decompress(bytes: Buffer): Promise<Buffer> {
  return GZIP.equals(bytes.subarray(0, GZIP.length)) ? promisify(gunzip)(bytes) : bytes
}

function hashOf(parts: readonly Uint8Array[]): Buffer {
  const hash = createHash('sha256')
  for (const part of parts) for (let at = 0; at < part.length; at += MAX_UPDATE) hash.update(part.subarray(at, at + MAX_UPDATE))
  return hash.digest()
}
