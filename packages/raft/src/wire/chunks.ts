import { hash } from 'node:crypto'
import { MosaikError } from '@mosaik/core'
import type { SnapshotItem, SnapshotSource } from '../types.ts'
import { unpooledCopy } from './bytes.ts'
import { malformed } from './shape.ts'

/** Maximum size of a snapshot chunk in bytes. A state is encoded, hashed, sent and installed one chunk at a time. */
export const SNAPSHOT_CHUNK_BYTES: number = 256 * 1024
const HEAD_BYTES = 1
/** Size of an item's header, which holds the lengths of its key and value. */
const RECORD_BYTES = 8
const MAX_RECORD_BYTES = 2 ** 32 - 1
/** Flag in a chunk's first byte: the chunk holds part of an item that is too large for one chunk. */
const PIECE = 0x80
/**
 * Size limit that decides how a chunk is encoded, in bytes. If the chunk's first item is at most this large, the fast
 * path is used: the snapshot source writes all items of the chunk in one call (`packItems`).
 *
 * The fast path encodes the first item three times, which would cost too much for a larger item.
 */
const MAX_PACKED_BYTES = 2_048

/** The position in the state at which a chunk starts. It is enough to recreate the chunk. */
export interface ChunkStart {
  readonly section: number
  /** A copy of the key of the chunk's first item. Undefined if the chunk starts at the beginning of its section. */
  readonly key: Uint8Array | undefined
  /**
   * Offset in bytes at which the chunk starts within its first item. It is 0 unless that item is split and began in an
   * earlier chunk.
   */
  readonly offset: number
}

export interface Chunk {
  readonly start: ChunkStart
  readonly bytes: Uint8Array
}

const BEGINNING: ChunkStart = { section: 0, key: undefined, offset: 0 }

/** A shared scratch buffer into which `packItems` encodes the items of a chunk. */
let packing: Buffer | undefined

/**
 * Splits a snapshot's state into chunks. The state consists of numbered sections, each a list of key-value items, and
 * the sections are split one after another.
 *
 * A chunk starts with the section number (u8). Items follow, each as key length (u32), value length (u32), key and
 * value. An item that is too large for one chunk is split over several chunks. In those chunks, the highest bit of the
 * section number is set.
 *
 * The chunk boundaries depend only on the items and `maxItems`, so they are the same on every member. They also stay
 * the same if chunking starts at a later chunk instead of the first.
 */
export class Chunker {
  readonly #sections: readonly SnapshotSource[]
  readonly #maxItems: number
  #section: number
  #items: Iterator<SnapshotItem>
  #item: SnapshotItem | undefined
  /** Number of bytes already written to earlier chunks, if the current item is being split over several chunks. */
  #offset: number
  #last: Uint8Array | undefined

  constructor(sections: readonly SnapshotSource[], maxItems: number, { section, key, offset }: ChunkStart = BEGINNING) {
    this.#sections = sections
    this.#maxItems = maxItems
    this.#section = section
    this.#items = this.#open(key)
    this.#offset = offset
    this.#item = this.#pull()
  }

  /** Returns the next chunk, or undefined at the end. Throws `ERR_GROUP_FAILED` if the items are not sorted by key. */
  next(): Chunk | undefined {
    const chunk = this.nextTransient()
    return chunk !== undefined && chunk.bytes.buffer === packing?.buffer ? { start: chunk.start, bytes: unpooledCopy(chunk.bytes) } : chunk
  }

  /** Like `next`, but the chunk's bytes may lie in a shared buffer, which the next call on any `Chunker` overwrites. */
  nextTransient(): Chunk | undefined {
    while (this.#item === undefined) {
      if (this.#section >= this.#sections.length - 1) return undefined
      this.#section++
      this.#last = undefined
      this.#items = this.#open(undefined)
      this.#item = this.#pull()
    }
    const start = { section: this.#section, key: new Uint8Array(this.#item[0]), offset: this.#offset }
    const size = recordSize(this.#item)
    if (HEAD_BYTES + size > SNAPSHOT_CHUNK_BYTES) return { start, bytes: this.#piece(this.#item) }
    return { start, bytes: (size <= MAX_PACKED_BYTES ? this.#packed(start.key) : undefined) ?? this.#whole() }
  }

  /**
   * Builds the next chunk by the fast path, in which the snapshot source encodes the items itself (`packItems`). `from`
   * is the key of the chunk's first item. Returns undefined if the source has no such method.
   */
  #packed(from: Uint8Array): Uint8Array | undefined {
    const source = this.#sections[this.#section] as SnapshotSource
    if (source.packItems === undefined) return undefined
    packing ??= Buffer.allocUnsafeSlow(SNAPSHOT_CHUNK_BYTES)
    packing[0] = this.#section
    const { length, next } = source.packItems(from, packing.subarray(HEAD_BYTES), this.#maxItems)
    if (next !== undefined) this.#items = this.#open(next)
    this.#item = next && this.#pull()
    return packing.subarray(0, HEAD_BYTES + length)
  }

  #whole(): Uint8Array {
    const items: SnapshotItem[] = []
    let size = HEAD_BYTES
    for (let item = this.#item; item !== undefined && items.length < this.#maxItems; item = this.#item) {
      const more = recordSize(item)
      if (size + more > SNAPSHOT_CHUNK_BYTES) break
      items.push(item)
      size += more
      this.#item = this.#pull()
    }
    const bytes = Buffer.allocUnsafeSlow(size)
    bytes[0] = this.#section
    let at = HEAD_BYTES
    for (const item of items) at = writeRecord(bytes, at, item)
    return bytes
  }

  #piece(item: SnapshotItem): Uint8Array {
    const total = recordSize(item)
    if (total > MAX_RECORD_BYTES) throw new MosaikError('ERR_GROUP_FAILED', `an item of ${total} bytes is too large for a snapshot`)
    const from = this.#offset
    const to = Math.min(total, from + SNAPSHOT_CHUNK_BYTES - HEAD_BYTES)
    const bytes = Buffer.allocUnsafeSlow(HEAD_BYTES + to - from)
    bytes[0] = this.#section | PIECE
    const [key, value] = item
    const head = Buffer.alloc(RECORD_BYTES)
    head.writeUInt32BE(key.length, 0)
    head.writeUInt32BE(value.length, 4)
    let [at, begin] = [HEAD_BYTES, 0]
    for (const part of [head, key, value]) {
      const piece = part.subarray(Math.max(0, from - begin), Math.max(0, to - begin))
      bytes.set(piece, at)
      at += piece.length
      begin += part.length
    }
    this.#offset = to < total ? to : 0
    if (to === total) this.#item = this.#pull()
    return bytes
  }

  #open(key: Uint8Array | undefined): Iterator<SnapshotItem> {
    return (this.#sections[this.#section] as SnapshotSource).items(key)[Symbol.iterator]()
  }

  #pull(): SnapshotItem | undefined {
    const next = this.#items.next()
    if (next.done === true) return undefined
    const [key] = next.value
    if (this.#last !== undefined && !isBelow(this.#last, key)) {
      throw new MosaikError('ERR_GROUP_FAILED', 'the state machine returned snapshot items out of order; their keys must ascend')
    }
    this.#last = key
    return next.value
  }
}

/** Reassembles the items of a state from its chunks, which must be passed in order. */
export class Unchunker {
  /** For each chunk read so far, the place in the state at which that chunk starts. */
  readonly starts: ChunkStart[] = []
  /** The oversized item that is being reassembled. */
  #record: Uint8Array | undefined
  #filled = 0

  /**
   * Returns the complete items in a chunk, which share memory with it. Throws `ERR_PROTOCOL` if the chunk is malformed.
   */
  read(chunk: Uint8Array): { readonly section: number; readonly items: readonly SnapshotItem[] } {
    const head = chunk[0]
    if (head === undefined) throw malformed('chunk: a snapshot chunk must not be empty')
    const section = head & ~PIECE
    const body = chunk.subarray(HEAD_BYTES)
    if (head !== section) return { section, items: this.#append(section, body) }
    if (this.#record !== undefined) throw malformed('chunk: a new snapshot item starts before the previous, split item is complete')
    const items = readItemRecords(body)
    this.starts.push({ section, key: copyOf(items[0]), offset: 0 })
    return { section, items }
  }

  /** Checks the end of the state. Throws `ERR_PROTOCOL` if the last item is incomplete. */
  end(): void {
    if (this.#record !== undefined) throw malformed('chunk: the snapshot ends in the middle of an item')
  }

  #append(section: number, piece: Uint8Array): readonly SnapshotItem[] {
    if (this.#record === undefined) {
      if (piece.length < RECORD_BYTES) throw malformed('chunk: the first part of a split snapshot item is too short for its header')
      const view = viewOf(piece)
      this.#record = new Uint8Array(RECORD_BYTES + view.getUint32(0) + view.getUint32(4))
      this.#filled = 0
    }
    const record = this.#record
    if (this.#filled + piece.length > record.length) throw malformed('chunk: the parts of a split snapshot item exceed its declared length')
    this.starts.push({ section, key: undefined, offset: this.#filled })
    record.set(piece, this.#filled)
    this.#filled += piece.length
    if (this.#filled < record.length) return []
    this.#record = undefined
    const items = readItemRecords(record)
    // Fill in the missing keys in `starts`, which records for each chunk the key of the item at which it begins. This
    // item was too large for one chunk, and its key became known only now that its last part has arrived. Go backwards
    // over all chunks that hold a part of it, until the one with its first part (offset 0).
    for (let i = this.starts.length - 1, offset = -1; offset !== 0; i--) {
      offset = (this.starts[i] as ChunkStart).offset
      this.starts[i] = { section, key: copyOf(items[0]), offset }
    }
    return items
  }
}

export function sectionOf([head = 0]: Uint8Array): number {
  return head & ~PIECE
}

/** Returns the SHA-256 hash with which a chunk is verified. */
export function hashOf(bytes: Uint8Array): Uint8Array {
  return hash('sha256', bytes, 'buffer')
}

/** Returns a copy of an item's key, so that the key does not keep the whole chunk in memory. */
function copyOf(item: SnapshotItem | undefined): Uint8Array | undefined {
  return item === undefined ? undefined : new Uint8Array(item[0])
}

/** Whether key `a` sorts before `b`. Keys are short, so this loop is faster than a call to `Buffer.compare`. */
function isBelow(a: Uint8Array, b: Uint8Array): boolean {
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i++) if (a[i] !== b[i]) return (a[i] as number) < (b[i] as number)
  return a.length < b.length
}

/** Returns the size of an item in a chunk, in bytes. */
export function recordSize([key, value]: SnapshotItem): number {
  return RECORD_BYTES + key.length + value.length
}

/** Writes an item at offset `at`, and returns the offset after it. */
export function writeRecord(bytes: Buffer, at: number, [key, value]: SnapshotItem): number {
  bytes.writeUInt32BE(key.length, at)
  bytes.writeUInt32BE(value.length, at + 4)
  bytes.set(key, at + RECORD_BYTES)
  bytes.set(value, at + RECORD_BYTES + key.length)
  return at + RECORD_BYTES + key.length + value.length
}

/** Reads the first `limit` items that `writeRecord` has written. Throws `ERR_PROTOCOL`. */
export function readItemRecords(bytes: Uint8Array, limit: number = Infinity): SnapshotItem[] {
  const view = viewOf(bytes)
  const items: SnapshotItem[] = []
  for (let at = 0; at < bytes.length && items.length < limit;) {
    if (at + RECORD_BYTES > bytes.length) throw malformed('chunk: a snapshot item extends past the end of its chunk')
    const valueAt = at + RECORD_BYTES + view.getUint32(at)
    const end = valueAt + view.getUint32(at + 4)
    if (end > bytes.length) throw malformed('chunk: a snapshot item extends past the end of its chunk')
    items.push([bytes.subarray(at + RECORD_BYTES, valueAt), bytes.subarray(valueAt, end)])
    at = end
  }
  return items
}

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length)
}

/** Returns a source whose only item has an empty key. */
export function singleItem(value: Uint8Array): SnapshotSource {
  return { count: 1, items: (from) => (from === undefined || from.length === 0 ? [[new Uint8Array(), value]] : []) }
}
