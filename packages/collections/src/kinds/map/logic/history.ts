import { createFifo, type Fifo } from '@mosaik/core/internal'
import type { Steps } from '@mosaik/raft/internal'
import { StoredBytes, storedSizeOf } from '../../../logic/values/stored.ts'
import { RecordSlab } from './record-slab.ts'
import type { RemovedEntries } from './removed-entries.ts'

/** Limits of a Map's history, and of the writes that wait for one reader of `watch`. */
const MAX_WRITES = 4_096
const MAX_BYTES = 8 * 1024 * 1024
/** Memory that one `EntryChange` takes, without its key and values. */
const CHANGE_BYTES = 80
/** Number of cells for each change of a `PackedChanges`. */
const CELLS = 5

/** Why an entry has changed: by a write, because its `ttl` or lease has ended, or because the Map has exceeded a limit. */
export type Cause = 'write' | 'ttl' | 'lease' | 'limit'

/**
 * What the log entry at `index` did to one key. It refers to the stored values, which are never modified, so recording
 * a change neither copies nor encodes anything.
 */
export class EntryChange<V> {
  readonly index: number
  readonly cause: Cause
  /** The key, encoded by `keyText`. */
  readonly text: string
  readonly value: V | undefined
  readonly previous: V | undefined
  /** Approximate memory that the change keeps alive. */
  readonly bytes: number
  next: Kept<V> | undefined

  constructor(index: number, cause: Cause, text: string, value: V | undefined, previous: V | undefined) {
    this.index = index
    this.cause = cause
    this.text = text
    this.value = value
    this.previous = previous
    this.bytes = bytesOf(text, value, previous)
  }
}

/** A value that is later overwritten appears in two changes, so a change counts only as the larger of its values. */
function bytesOf(text: string, value: unknown, previous: unknown): number {
  return CHANGE_BYTES + text.length + Math.max(storedSizeOf(value), storedSizeOf(previous))
}

/**
 * Stands for consecutive `EntryChange`s of one write. It keeps the location of each value, and no object for it. A history of
 * batches outlasts the young generation, so the garbage collector would copy each such object twice.
 */
class PackedChanges<V> {
  readonly index: number
  readonly cause: Cause
  bytes = 0
  next: Kept<V> | undefined
  /** For each change its key, and the slab and offset of both values. A value outside a slab takes the place of the slab. */
  readonly #cells: unknown[] = []

  constructor(index: number, cause: Cause) {
    this.index = index
    this.cause = cause
  }

  /** Adds a change, and returns its `bytes`. */
  push(text: string, value: V | undefined, previous: V | undefined): number {
    const bytes = bytesOf(text, value, previous)
    this.#cells.push(text, slabOf(value), offsetOf(value), slabOf(previous), offsetOf(previous))
    this.bytes += bytes
    return bytes
  }

  *changes(): Generator<EntryChange<V>, undefined> {
    const cells = this.#cells
    for (let at = 0; at < cells.length; at += CELLS)
      yield new EntryChange(this.index, this.cause, cells[at] as string, this.#valueAt(at + 1), this.#valueAt(at + 3))
  }

  #valueAt(at: number): V | undefined {
    const slab = this.#cells[at]
    return (slab instanceof RecordSlab ? slab.valueAt(this.#cells[at + 1] as number) : slab) as V | undefined
  }
}

function slabOf(value: unknown): unknown {
  return value instanceof StoredBytes ? (value.home ?? value) : value
}

function offsetOf(value: unknown): number {
  return value instanceof StoredBytes ? value.at : 0
}

/** Stands for one `EntryChange` for each entry that a command has removed, without an object per entry. */
export class BulkRemoval<V> {
  readonly index: number
  readonly cause: Cause
  readonly removed: RemovedEntries<V>
  readonly bytes: number
  next: Kept<V> | undefined

  constructor(index: number, cause: Cause, removed: RemovedEntries<V>) {
    this.index = index
    this.cause = cause
    this.removed = removed
    this.bytes = CHANGE_BYTES * removed.size + removed.bytes
  }

  *changes(): Generator<EntryChange<V>, undefined> {
    for (const [text, previous] of this.removed.entries()) yield new EntryChange(this.index, this.cause, text, undefined, previous)
  }
}

export type HistoryItem<V> = EntryChange<V> | BulkRemoval<V>
/** A node of a `MapHistory`. Its `next` is the following one, while the history keeps both. */
type Kept<V> = HistoryItem<V> | PackedChanges<V>

/** A queue of changes in log order. All changes with the same index count as one write. */
export class ChangeQueue<V> {
  readonly #changes = createFifo<HistoryItem<V>>()
  #writes = 0
  #bytes = 0
  #lastIndex = 0
  /** What the queue may hold beyond its limits, until it is empty again. */
  #spareWrites = 0
  #spareBytes = 0

  get writes(): number {
    return this.#writes
  }

  get isOverfull(): boolean {
    return this.#writes > MAX_WRITES + this.#spareWrites || this.#bytes > MAX_BYTES + this.#spareBytes
  }

  /**
   * Raises the limits by the size of a large event, for the writes that arrive while it is built. Those writes would otherwise
   * cause a `reset`, which takes as long to build and causes the next one.
   */
  allow(writes: number, bytes: number): void {
    this.#spareWrites = Math.max(this.#spareWrites, writes)
    this.#spareBytes = Math.max(this.#spareBytes, bytes)
  }

  push(change: HistoryItem<V>): void {
    if (this.#writes === 0 || change.index !== this.#lastIndex) this.#writes++
    this.#lastIndex = change.index
    this.#bytes += change.bytes
    this.#changes.push(change)
  }

  /** Removes the oldest write, adds its changes to `taken`, and returns its index. The queue must not be empty. */
  shift(taken: HistoryItem<V>[]): number {
    const changes = this.#changes
    const { index } = changes.first as HistoryItem<V>
    for (let change = changes.first; change !== undefined && change.index === index; change = changes.first) {
      changes.shift()
      this.#bytes -= change.bytes
      taken.push(change)
    }
    if (--this.#writes === 0) this.#spareWrites = this.#spareBytes = 0
    return index
  }
}

/** The part of a transaction from which conflicting nodes decide who retries next, so that none starves. It has no effect on the state. */
export interface Contender {
  /** The end of the sender's peer id. */
  readonly node: string
  /** Time in ms that other nodes wait for the sender once its turn has come. */
  readonly patience: number
  /** The keys that the transaction has read. `isWanted`: another transaction on the sender waits for the key. */
  readonly reads: readonly { readonly text: string; readonly isWanted: boolean }[]
  /** The first of these keys whose value has changed. */
  readonly changed: string | undefined
}

/** Receives the changes of a Map's entries synchronously. Its methods must not throw. */
export interface HistoryListener<V> {
  changed(change: HistoryItem<V>): void
  /** A command is about to remove these entries. The returned steps are part of that command. */
  beforeRemoval?(removal: BulkRemoval<V>): Steps<void>
  /** An entry has kept its value, but got another `ttl`. */
  retimed?(text: string): void
  /** A transaction that has read from the Map has been applied or refused. See `MapEntries.onTransaction`. */
  contended?(contender: Contender, isCommitted: boolean): void
  /** A database is about to drop the Map, with the log entry at `index`. The returned steps are part of that entry. */
  dropping?(index: number): Steps<void>
  /** A merge has changed the entries with the keys `texts`, or a snapshot has replaced all entries. */
  replaced(texts?: readonly string[]): void
}

/** Applies the limits to the sum of several histories. The oldest write among them is forgotten first. */
export class HistoryBudget {
  /** For each write that is kept, its history. */
  readonly writes: Fifo<{ forgetOldest(): void }> = createFifo()
  /** Number of writes that have ever been added. */
  added = 0
  bytes = 0
  /** Whether a Map may have had entries before its history was created, because of a drop or a snapshot. */
  hasGaps = false
}

/** The latest changes of one replica of a Map. They are not part of the replicated state. */
export class MapHistory<V> {
  readonly listeners: Set<HistoryListener<V>> = new Set()
  readonly budget: HistoryBudget
  /** The ends of a linked list. A write touches fewer objects in it than in a `ChangeQueue`. */
  #oldest: Kept<V> | undefined
  #newest: Kept<V> | undefined
  /** The log index after which the history has every change. Undefined until the index of a replaced state is known. */
  #start: number | undefined
  /** Number of writes that `replace` has forgotten, and that the budget still lists. */
  #replaced = 0

  constructor(budget: HistoryBudget = new HistoryBudget()) {
    this.budget = budget
    this.#start = budget.hasGaps ? undefined : 0
  }

  /** Adds an `EntryChange` with these fields. Most writes have one change, so only the further ones are packed. */
  addChange(index: number, cause: Cause, text: string, value: V | undefined, previous: V | undefined): void {
    const newest = this.#newest
    if (newest === undefined || newest.index !== index || newest.cause !== cause)
      return this.add(new EntryChange(index, cause, text, value, previous))
    if (this.listeners.size > 0) this.#announce(new EntryChange(index, cause, text, value, previous))
    const packed = newest instanceof PackedChanges ? newest : (this.#newest = newest.next = new PackedChanges<V>(index, cause))
    this.#charge(packed.push(text, value, previous))
  }

  add(change: HistoryItem<V>): void {
    if (this.listeners.size > 0) this.#announce(change)
    this.#start ??= change.index - 1
    if (change.index <= this.#start) return // an earlier part of this write has exceeded the limit
    if (this.#newest === undefined || this.#newest.index !== change.index) {
      this.budget.writes.push(this)
      this.budget.added++
    }
    if (this.#newest === undefined) this.#oldest = change
    else this.#newest.next = change
    this.#newest = change
    this.#charge(change.bytes)
  }

  forgetOldest(): void {
    if (this.#replaced > 0) this.#replaced--
    else this.#start = this.#shift()
  }

  /** Forgets all changes, because the state has changed in another way than by a write. See `HistoryListener`. */
  replace(texts?: readonly string[]): void {
    for (; this.#oldest !== undefined; this.#replaced++) this.#shift()
    this.#start = undefined
    for (const listener of this.listeners) listener.replaced(texts)
  }

  /** Notes that the replica's state is that of the log index `index`. */
  reached(index: number): void {
    this.#start ??= index
  }

  /** Returns the changes after the log index `index`, or undefined if some of them are no longer kept. */
  after(index: number): HistoryItem<V>[] | undefined {
    if (this.#start === undefined || index < this.#start) return undefined
    const changes: HistoryItem<V>[] = []
    for (let kept = this.#oldest; kept !== undefined; kept = kept.next) {
      if (kept.index > index) for (const change of kept instanceof PackedChanges ? kept.changes() : [kept]) changes.push(change)
    }
    return changes
  }

  #announce(change: HistoryItem<V>): void {
    for (const listener of this.listeners) listener.changed(change)
  }

  #charge(bytes: number): void {
    const { budget } = this
    budget.bytes += bytes
    while (budget.writes.length > (budget.bytes > MAX_BYTES ? 0 : MAX_WRITES)) budget.writes.shift()?.forgetOldest()
  }

  /** Removes the oldest write, and returns its index. The history must not be empty. */
  #shift(): number {
    const { index } = this.#oldest as Kept<V>
    for (let change = this.#oldest; change !== undefined && change.index === index; change = this.#oldest) {
      this.#oldest = change.next
      change.next = undefined // a reader that holds the change must not hold all later ones
      this.budget.bytes -= change.bytes
    }
    if (this.#oldest === undefined) this.#newest = undefined
    return index
  }
}
