import type { CanonicalValue } from '@mosaik/core'
import { canonicalInto, Encoded } from '@mosaik/core/internal'
import type { PackedStamp } from '../../../logic/stamps/stamp-table.ts'
import { type Columns, LazyColumns } from '../../../logic/structures/cursor.ts'
import { Sequence } from '../../../logic/structures/sequence.ts'
import { SortedTree } from '../../../logic/structures/sorted-tree.ts'

/** A new chunk's buffer is as large as the log, within these limits, unless a single value needs more. */
const CHUNK_BYTES = { min: 1_024, max: 64 * 1_024 }
const CHUNK_ENTRIES = 1_024
const ENTRY_BYTES = 32

/** Consecutive entries of a log. A chunk only grows, so the entries that a clone of the log shares never change. */
class Chunk {
  /** Position of the chunk's first entry. */
  readonly first: number
  /** Size of all values that the log had taken before this chunk, including those that it has removed. */
  readonly bytesBefore: number
  /** The encoded values, back to back. */
  data: Uint8Array
  /** For each entry, the offset in `data` at which its value starts, followed by the end of the last value. */
  readonly offsets: number[] = [0]
  readonly stamps: PackedStamp[] = []
  /** The ids of the entries that have one, by index, as results of `keyText`. */
  readonly ids: (string | undefined)[] = []
  /** The times of the entries that have one, by index, in ms since the epoch. */
  readonly times: number[] = []

  constructor(first: number, bytesBefore: number, bytes: number) {
    this.first = first
    this.bytesBefore = bytesBefore
    this.data = Buffer.allocUnsafeSlow(bytes)
  }

  get used(): number {
    return this.offsets[this.stamps.length] as number
  }

  valueAt(index: number): Uint8Array {
    return this.data.subarray(this.offsets[index], this.offsets[index + 1])
  }

  /** Returns the entries with the indexes from `from` to `to - 1`. Their ids and values are listed on first use. */
  columns(from: number, to: number): Columns<Uint8Array> {
    const isWhole = from === 0 && to === CHUNK_ENTRIES
    const list = <T>(at: (index: number) => T): T[] => Array.from({ length: to - from }, (_, i) => at(from + i))
    const [listKeys, listValues] = [() => list((index) => this.ids[index] as string), () => list((index) => this.valueAt(index))]
    return new LazyColumns(isWhole ? this.stamps : this.stamps.slice(from, to), listKeys, listValues)
  }

  /** Frees the unused part of the buffer. No entry may be added afterwards. */
  shrink(): void {
    if (this.used < this.data.length * 0.9) this.data = new Uint8Array(this.data.subarray(0, this.used))
  }
}

/**
 * The entries of a topic: a list that grows at its end and shrinks at its start. It holds the values as encoded bytes
 * in large buffers, so the garbage collector sees no object per entry. Positions passed to its methods must be from
 * `start` to `end - 1`.
 */
export class EntryLog {
  #start: number
  #end: number
  #bytes = 0
  /** Size of all values that the log has taken, including those that it has removed. */
  #pushedBytes = 0
  #chunks = new Sequence<Chunk>()
  /** The position of each entry that has an id. */
  #positions = new SortedTree<number>()
  /** The chunk to which entries are added. A clone starts a chunk of its own, so two logs never add to the same one. */
  #tail: Chunk | undefined
  /** The chunk that was read last, and the position up to which it was known to hold this log's entries. */
  #found: Chunk | undefined
  #foundEnd = 0

  constructor(start: number = 0) {
    this.#start = start
    this.#end = start
  }

  get start(): number {
    return this.#start
  }

  get end(): number {
    return this.#end
  }

  get size(): number {
    return this.#end - this.#start
  }

  /** Total size of the encoded values. */
  get bytes(): number {
    return this.#bytes
  }

  get heapBytes(): number {
    return ENTRY_BYTES * this.size + this.#positions.heapBytes
  }

  /** Returns an independent copy in O(1). */
  clone(): EntryLog {
    const clone = new EntryLog(this.#start)
    clone.#end = this.#end
    clone.#bytes = this.#bytes
    clone.#pushedBytes = this.#pushedBytes
    clone.#chunks = this.#chunks
    clone.#positions = this.#positions.clone()
    return clone
  }

  /** Appends an entry. `id` must be a result of `keyText` that no entry of the log has. */
  push(value: CanonicalValue, id: string | undefined, stamp: PackedStamp, time?: number): void {
    let tail = this.#tail !== undefined && this.#tail.stamps.length < CHUNK_ENTRIES ? this.#tail : this.#addChunk(0)
    const { used } = tail
    const length = canonicalInto(value, tail.data, used) - used
    if (used + length > tail.data.length) {
      tail = this.#addChunk(length)
      canonicalInto(value, tail.data, 0)
    }
    tail.offsets.push(tail.used + length)
    if (id !== undefined) {
      tail.ids[tail.stamps.length] = id
      this.#positions.set(id, this.#end)
    }
    if (time !== undefined) tail.times[tail.stamps.length] = time
    tail.stamps.push(stamp)
    this.#bytes += length
    this.#pushedBytes += length
    this.#end++
  }

  /** Removes the oldest entry, and returns its stamp. */
  shift(): PackedStamp {
    const { first, offsets, ids, stamps } = this.#chunkOf(this.#start)
    const index = this.#start++ - first
    this.#bytes -= (offsets[index + 1] as number) - (offsets[index] as number)
    const id = ids[index]
    if (id !== undefined) this.#positions.delete(id)
    if (this.#start === this.#foundEnd) this.#freeChunks()
    if (this.#isOversized()) this.#repack()
    return stamps[index] as PackedStamp
  }

  /** Returns an entry's encoded value, as a view that must not be modified. */
  valueAt(position: number): Uint8Array {
    const chunk = this.#chunkOf(position)
    return chunk.valueAt(position - chunk.first)
  }

  /** Returns the size of the encoded values from `position` to the end. */
  bytesFrom(position: number): number {
    const { first, bytesBefore, offsets } = this.#chunkOf(position)
    return this.#pushedBytes - bytesBefore - (offsets[position - first] as number)
  }

  idAt(position: number): string | undefined {
    const { first, ids } = this.#chunkOf(position)
    return ids[position - first]
  }

  timeAt(position: number): number | undefined {
    const { first, times } = this.#chunkOf(position)
    return times[position - first]
  }

  positionOf(id: string): number | undefined {
    return this.#positions.get(id)
  }

  /** Yields the entries a chunk at a time, without the first `skipped`. The log must not change meanwhile. */
  *columns(skipped: number = 0): Generator<Columns<Uint8Array>, undefined> {
    for (let position = this.#start + skipped; position < this.#end;) {
      const chunk = this.#chunkOf(position)
      const end = this.#foundEnd
      yield chunk.columns(position - chunk.first, end - chunk.first)
      position = end
    }
  }

  #freeChunks(): void {
    this.#found = undefined
    if (this.size === 0) [this.#chunks, this.#tail] = [new Sequence(), undefined]
    while ((this.#chunks.get(1)?.first ?? Infinity) <= this.#start) this.#chunks = this.#chunks.remove(0)
  }

  /** Whether the log has shrunk far below its first or last buffer. A database may have thousands of such logs. */
  #isOversized(): boolean {
    const allowed = 4 * Math.max(CHUNK_BYTES.min, this.#bytes)
    if (allowed >= CHUNK_BYTES.max || this.size === 0) return false
    return [this.#start, this.#end - 1].some((position) => this.#chunkOf(position).data.length > allowed)
  }

  #repack(): void {
    const packed = new EntryLog(this.#start)
    for (let position = this.#start; position < this.#end; position++) {
      const chunk = this.#chunkOf(position)
      const index = position - chunk.first
      const value = Buffer.from(chunk.valueAt(index))
      packed.push(
        new Encoded(value, 0, value.length) as unknown as CanonicalValue,
        chunk.ids[index],
        chunk.stamps[index] as PackedStamp,
        chunk.times[index],
      )
    }
    this.#chunks = packed.#chunks
    this.#tail = packed.#tail
    this.#pushedBytes = packed.#pushedBytes
    this.#found = undefined
  }

  #addChunk(bytes: number): Chunk {
    this.#tail?.shrink()
    this.#tail = new Chunk(this.#end, this.#pushedBytes, Math.max(bytes, CHUNK_BYTES.min, Math.min(CHUNK_BYTES.max, this.#bytes)))
    this.#chunks = this.#chunks.insert(this.#chunks.length, this.#tail)
    return this.#tail
  }

  #chunkOf(position: number): Chunk {
    if (this.#found !== undefined && position >= this.#found.first && position < this.#foundEnd) return this.#found
    let [low, high] = [0, this.#chunks.length - 1]
    while (low < high) {
      const middle = (low + high + 1) >>> 1
      if ((this.#chunks.get(middle) as Chunk).first <= position) low = middle
      else high = middle - 1
    }
    this.#foundEnd = this.#chunks.get(low + 1)?.first ?? this.#end
    return (this.#found = this.#chunks.get(low) as Chunk)
  }
}
