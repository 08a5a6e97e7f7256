import { hash } from 'node:crypto'
import { canonical, type CanonicalValue, decodeCanonical } from '@mosaik/core'
import { isBytes } from '@mosaik/core/internal'
import { invalidDatum } from '../../logic/invalid.ts'
import { bytesOfKeyText, keyTextAt } from '../../logic/keys/key-text.ts'
import { MAX_OFFSET, type EntryStamp, type WriteId } from '../../logic/stamps/stamp-table.ts'
import { asArray } from '../../logic/values/argument.ts'

// A merge record carries a batch of entries, each with its stamp (the id of the write that stored it). It is encoded as
// the canonical CBOR list [sessions, integers, bytes]; docs/protocol/collections.md has the layout. Snapshots store
// stamps in the same format, without keys and values. A record whose entries have notes has them as a fourth element.

const PLAIN = 1
const HAS_OFFSET = 2
const HAS_SWAP = 4
const HAS_KEY = 8
const HAS_VALUE = 16
/** An entry's first integer packs two fields: `sessionIndex * FLAG_RANGE + flags`. */
const FLAG_RANGE = 32
/** Upper bound on the size of an encoded integer, in bytes. */
const INTEGER_BYTES = 9

export interface RecordEntry {
  readonly stamp: EntryStamp
  /** The id of the last `swap` write that moved this element of a Vec, if any. */
  readonly swap: WriteId | undefined
  /** The entry's key, encoded as a string by `keyText`. Undefined in a Vec. */
  readonly key: string | undefined
  /**
   * The entry's value, in the same encoding as in a snapshot. Undefined if the sender left the value out because the
   * receiving lineage already has this entry.
   */
  readonly value: Uint8Array | undefined
  /** Further facts about the entry, in a format that the kind of collection defines. Most entries have none. */
  readonly note?: Uint8Array | undefined
}

export class RecordWriter {
  readonly #sessions = new Map<string, number>()
  readonly #integers: number[] = []
  readonly #parts: Uint8Array[] = []
  readonly #notes: [position: number, note: Uint8Array][] = []
  #bytes = 0
  #count = 0

  /** Number of entries added so far. */
  get count(): number {
    return this.#count
  }

  /** Upper estimate of the record's size in bytes. */
  get size(): number {
    return this.#bytes + this.#integers.length * INTEGER_BYTES
  }

  add({ stamp, swap, key, value, note }: RecordEntry): void {
    const stampFlags = (stamp.isPlain ? PLAIN : 0) | (stamp.offset > 0 ? HAS_OFFSET : 0) | (swap === undefined ? 0 : HAS_SWAP)
    const flags = stampFlags | (key === undefined ? 0 : HAS_KEY) | (value === undefined ? 0 : HAS_VALUE)
    this.#integers.push(this.#indexOf(stamp.session) * FLAG_RANGE + flags, stamp.number)
    if (stamp.offset > 0) this.#integers.push(stamp.offset)
    if (swap !== undefined) this.#integers.push(this.#indexOf(swap.session), swap.number)
    if (key !== undefined) this.#addBytes(bytesOfKeyText(key))
    if (value !== undefined) this.#addBytes(value)
    if (note !== undefined) {
      this.#notes.push([this.#count, note])
      this.#bytes += INTEGER_BYTES + note.length
    }
    this.#count++
  }

  finish(): Uint8Array {
    const record = [[...this.#sessions.keys()], this.#integers, Buffer.concat(this.#parts)]
    return canonical(this.#notes.length === 0 ? record : [...record, this.#notes])
  }

  #indexOf(session: string): number {
    const known = this.#sessions.get(session)
    if (known !== undefined) return known
    this.#sessions.set(session, this.#sessions.size)
    this.#bytes += Buffer.byteLength(session) + 2
    return this.#sessions.size - 1
  }

  #addBytes(bytes: Uint8Array): void {
    this.#integers.push(bytes.length)
    this.#parts.push(bytes)
    this.#bytes += bytes.length
  }
}

/** Decodes a record. Returns undefined if it is malformed. */
export function readMergeRecord(record: Uint8Array): RecordEntry[] | undefined {
  try {
    return new RecordReader(record).entries()
  } catch {
    return undefined
  }
}

class RecordReader {
  readonly #sessions: readonly unknown[]
  readonly #integers: readonly unknown[]
  readonly #bytes: Uint8Array
  readonly #buffer: Buffer
  readonly #notes: readonly CanonicalValue[]
  #integersRead = 0
  #bytesRead = 0

  constructor(record: Uint8Array) {
    const [sessions = null, integers = null, bytes, notes = []] = asArray(decodeCanonical(record), 'record', 3, 4)
    if (!isBytes(bytes)) throw invalidDatum('merge record: the third element must be a byte string', bytes)
    this.#sessions = asArray(sessions, 'sessions')
    this.#integers = asArray(integers, 'integers')
    this.#notes = asArray(notes, 'notes')
    this.#bytes = bytes
    this.#buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  }

  entries(): RecordEntry[] {
    const entries: RecordEntry[] = []
    while (this.#integersRead < this.#integers.length) entries.push(this.#entry())
    if (this.#bytesRead < this.#bytes.length) throw invalidDatum('merge record: unused bytes follow the last entry', this.#bytes)
    for (const pair of this.#notes) {
      const [position, note] = asArray(pair, 'note', 2, 2)
      const entry = typeof position === 'number' ? entries[position] : undefined
      if (entry === undefined || !isBytes(note)) throw invalidDatum('merge record: a note needs the position of an entry, and bytes', pair)
      entries[position as number] = { ...entry, note }
    }
    return entries
  }

  #entry(): RecordEntry {
    const head = this.#integer()
    const session = this.#session(Math.floor(head / FLAG_RANGE))
    const number = this.#integer()
    const offset = head & HAS_OFFSET ? this.#integer(MAX_OFFSET) : 0
    return {
      stamp: { session, number, offset, isPlain: (head & PLAIN) !== 0 },
      swap: head & HAS_SWAP ? { session: this.#session(this.#integer()), number: this.#integer() } : undefined,
      key: head & HAS_KEY ? keyTextAt(this.#buffer, this.#bytesRead, this.#skipBytes()) : undefined,
      value: head & HAS_VALUE ? this.#bytes.subarray(this.#bytesRead, this.#skipBytes()) : undefined,
    }
  }

  /**
   * Advances past the next key or value, and returns the position after it.
   *
   * A record stores all keys and values back to back in one byte string, and their lengths in a separate list of
   * integers. So this method reads the next integer from that list, and skips that many bytes.
   */
  #skipBytes(): number {
    return (this.#bytesRead += this.#integer(this.#bytes.length - this.#bytesRead))
  }

  #integer(max: number = Number.MAX_SAFE_INTEGER): number {
    const value = this.#integers[this.#integersRead++]
    if (typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= max) return value
    throw invalidDatum(`merge record: expected an integer from 0 to ${max}`, value)
  }

  #session(index: number): string {
    const session = this.#sessions[index]
    if (typeof session === 'string') return session
    throw invalidDatum(`merge record: an entry refers to client session ${index}, which the record does not list`, session)
  }
}

/**
 * Computes a *content stamp*: a number that identifies a collection entry by its key and value. An entry is normally
 * identified by the write that stored it; this number is used when that write is unknown.
 *
 * The number is the first 53 bits of the SHA-256 of the key's length (u32), the key and the value.
 */
export function contentNumber(key: Uint8Array, value: Uint8Array): number {
  const bytes = Buffer.allocUnsafe(4 + key.length + value.length)
  bytes.writeUInt32BE(key.length)
  bytes.set(key, 4)
  bytes.set(value, 4 + key.length)
  const hex = hash('sha256', bytes)
  return Number.parseInt(hex.slice(0, 13), 16) * 2 + (Number.parseInt(hex.charAt(13), 16) >> 3)
}
