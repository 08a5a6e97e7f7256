import { finished, inSteps, Unfinished } from '@mosaik/core/internal'
import type { Steps } from '@mosaik/raft/internal'
import { invalidDatum } from '../../../logic/invalid.ts'
import { bytesOfKeyText, keyOfText } from '../../../logic/keys/key-text.ts'
import { CHARGED_BYTES, chargedBytes, MapBounds, type MapLimits, UNLIMITED } from '../logic/bounds.ts'
import { BulkRemoval, type Cause, type Contender, MapHistory } from '../logic/history.ts'
import { isWithin, type KeyInterval } from '../logic/key-range.ts'
import { LeasedKeys } from '../logic/leased-keys.ts'
import { Renewals } from '../logic/renewals.ts'
import { REFUSALS } from '../../../logic/refusals.ts'
import { type MapCounter, MAX_SHARES, stampsOf } from '../logic/counter.ts'
import { CONTENT_SESSION, NO_STAMP } from '../../../logic/stamps/stamp-table.ts'
import { Stamper } from '../../../logic/stamps/stamper.ts'
import { eachInSteps, ofOneStep } from '../../../logic/steps.ts'
import { createKeyTree, type KeyTree } from '../../../logic/structures/key-tree.ts'
import { RecordSlab } from '../logic/record-slab.ts'
import { RecordTree } from '../logic/record-tree.ts'
import { type Element, type ElementType, keyElementOf } from '../../../logic/values/element.ts'
import { keyToFind, keyToPut } from '../../../logic/values/lookup.ts'
import { type Stored, type StoredElement, storedElementOf } from '../../../logic/values/stored.ts'
import type { MapEvent } from '../types.ts'
import { encodeNote, NO_NOTE } from './notes.ts'
import { contentNumber } from '../../../machine/merge/records.ts'
import { CHANGES_BACKLOG, CommandScope } from '../../../machine/command-scope.ts'
import { Timekeeper } from '../../../machine/time/timekeeper.ts'
import type { SharedState } from '../../../machine/types.ts'
import { deleteEntries, indexesWithout, type KeySelection } from './removal.ts'
import { TreeMap, within } from './tree-map.ts'

export interface MapTypes<K, V> {
  readonly key?: ElementType<K>
  readonly value?: ElementType<V>
}

/** A lifetime as commands carry it: the `ttl` in ms or 0, and the id of a lease or null. */
export type EntryEnding = readonly [ttl: number, lease: string | null]
export const NEVER: EntryEnding = [0, null]

/**
 * Maximum number of entries that one command evicts beyond making room for its own writes. After a limit was lowered, the excess
 * is thus evicted over several commands.
 */
const EVICTION_STEP = 4_096

/**
 * The state of a Map's replica. Every write goes through its methods, which keep the stamps, counters, lifetimes and
 * history consistent with the entries. They take keys that are encoded by `keyText`, and values in their stored form.
 */
export class MapEntries<K, V> extends TreeMap<K, V, RecordTree<Stored<V>>> {
  /** For the numbers that were incremented, which session has added what. Empty while the state has no stamps. */
  counters: KeyTree<MapCounter> = createKeyTree()
  leased: LeasedKeys = new LeasedKeys()
  /** Undefined while the Map has no limit. */
  bounds: MapBounds | undefined
  readonly history: MapHistory<Stored<V>>
  readonly renewals: Renewals
  readonly stamper: Stamper = new Stamper()
  readonly scope: CommandScope = new CommandScope()
  /** An entry's `ttl` is the timer with the entry's key. */
  readonly time: Timekeeper = new Timekeeper({
    level: 1,
    timerFired: (text) => this.perKey('ttl', () => this.remove(text)),
    leaseEnded: (id) => this.#endLease(id),
  })
  readonly key: Element<K>
  /** The converters of a key that a write may add, and of one that it only looks up. */
  readonly keyToPut: Element<K>
  readonly keyToFind: Element<K>
  readonly value: StoredElement<V>
  /** Called on this member with the number of entries that have expired or were evicted. */
  onExpired: ((cause: Cause, count: number) => void) | undefined
  /** Called on this member for each transaction in the log that has read from the Map. */
  onTransaction: ((contender: Contender, isCommitted: boolean, index: number) => void) | undefined
  /** Called on this member with the keys that a merge has kept, although this member has applied their removal. */
  onRemovalsUndone: ((texts: readonly string[]) => void) | undefined
  /** Called instead of `onTransaction` for a transaction whose `node` is `ANNOUNCER`, with the keys that it lists. */
  onAnnounced: ((keys: readonly { readonly text: string }[]) => void) | undefined
  /** The cause that was passed to the running `perKey` call. */
  #cause: Cause | undefined
  /** A lease that the current command has used, although it has already ended. */
  #endedLease: string | undefined
  /** Upper bounds of what the current command has added to a Map with a limit. */
  #addedEntries = 0
  #addedBytes = 0

  constructor(types: MapTypes<K, V>, shared?: SharedState, id?: string) {
    const [key, value] = [keyElementOf(types.key), storedElementOf(types.value)]
    super(new RecordTree(), key, value)
    this.history = new MapHistory(shared?.history)
    this.renewals = new Renewals(shared?.removals, id)
    this.key = key
    this.keyToPut = keyToPut(key, () => this.tree)
    this.keyToFind = keyToFind(key, () => this.tree)
    this.value = value
  }

  /** Runs `write`, and reports each entry that it changes to `changes()` as an `insert` or a `remove`. */
  perKey<R>(cause: Cause, write: () => R): R {
    this.#cause = cause
    try {
      return write()
    } finally {
      this.#cause = undefined
    }
  }

  /**
   * Stores an entry, and returns the previous value. With an `ending` of null, the entry keeps its lifetime. If both sides of
   * a merge have written the key, a `plain` write of the absorbed lineage may replace the other value. A `conditional` one
   * never does, because it depended on a value that the surviving lineage has changed.
   */
  put(text: string, value: Stored<V>, how: 'plain' | 'conditional', ending: EntryEnding | null): Stored<V> | undefined {
    const previous = this.stamper.set(this.tree, text, value, how === 'plain')
    this.#dropCounter(text)
    if (ending !== null) this.#setEnding(text, ending)
    this.#wrote(text, value)
    this.#record(text, value, previous)
    return previous
  }

  /** Removes an entry, and returns its value. */
  remove(text: string): Stored<V> | undefined {
    if ((this.#cause ?? 'write') === 'write') this.renewals.removed(text, this.stamper.write)
    const previous = this.stamper.delete(this.tree, text)
    if (previous === undefined) return undefined
    this.#dropCounter(text)
    this.#setEnding(text, NEVER)
    this.bounds?.removed(text)
    this.#record(text, undefined, previous)
    return previous
  }

  /** Removes the entries with these keys, and returns their number. */
  removeAll(texts: readonly string[]): number {
    const { size } = this
    for (const text of texts) this.remove(text)
    return size - this.size
  }

  /** Removes the entries of an interval, and returns their number. */
  removeWithin(interval: KeyInterval): number | Unfinished<number> {
    const few = ofOneStep(within(this.tree, interval).map(([text]) => text))
    if (few !== undefined) return this.removeAll(few)
    return inSteps(
      this.#removeInSteps('write', { deleteFrom: (tree) => tree.deleteWithin(interval), keeps: (text) => !isWithin(interval, text) }),
    )
  }

  /** Removes all entries, and returns their number. */
  *clear(): Steps<number> {
    yield* this.coverNotes()
    yield* this.stamper.dropAll(this.tree.columns())
    const removal = new BulkRemoval(this.scope.context.index, 'write', this.tree.asRemoved())
    for (const listener of this.history.listeners) yield* listener.beforeRemoval?.(removal) ?? []
    this.tree = new RecordTree()
    this.counters = createKeyTree()
    this.leased = new LeasedKeys()
    this.time.timers.clearAll()
    this.bounds?.clear()
    if (removal.removed.size > 0) this.history.add(removal)
    return removal.removed.size
  }

  /**
   * Called before all entries are removed. Records that in `renewals`, and marks the increments of all counters as seen, so that
   * neither a renewal nor an increment brings an entry back in a merge.
   */
  *coverNotes(): Steps<void> {
    const { stamper } = this
    this.renewals.removed(undefined, stamper.write)
    yield* eachInSteps(this.counters.values(), (counter) => stampsOf(counter).forEach((stamp) => stamper.dropWrite(stamp)))
  }

  /** Adds to a number, and returns the sum. Only a new entry gets the `ending`. Throws before it changes anything. */
  increment(text: string, by: number, ending: EntryEnding): number {
    const previous = this.tree.get(text)
    const sum = incremented(previous, by)
    const value = this.value.receive(sum)
    this.#count(text, value, by)
    if (previous === undefined) this.#setEnding(text, ending)
    this.#wrote(text, value)
    this.#record(text, value, previous)
    return sum
  }

  /** Replaces the `ttl` of an entry, where 0 stands for none. Returns whether the entry exists. */
  setTtl(text: string, ttl: number): boolean {
    const value = this.tree.get(text)
    if (value === undefined) return this.stamper.refuse()
    // The entry gets a new stamp, so that it outlasts its expiry in another lineage. For a number, an increment by 0
    // has that effect and still lets a merge add the other lineage's increments.
    if (this.numberOf(value) === undefined) this.stamper.set(this.tree, text, value, false)
    else this.#count(text, value, 0)
    const { write, table } = this.stamper
    if (write !== undefined) this.renewals.renewed(text, table.unpack(this.tree.droppedStamp), write, this.tree)
    this.#setEnding(text, [ttl, this.leased.leaseOf(text) ?? null])
    this.#wrote(text, value)
    for (const listener of this.history.listeners) listener.retimed?.(text)
    this.#publish(text, value, value)
    return true
  }

  /** Removes an entry from an excerpt. It is no change of the Map, so nobody learns of it. */
  forget(text: string): void {
    this.tree.delete(text)
    this.#setEnding(text, NEVER)
    this.bounds?.removed(text)
  }

  noteTransaction(contender: Contender, isCommitted: boolean, index: number): void {
    if (contender.reads.length === 0) return
    this.onTransaction?.(contender, isCommitted, index)
    if (this.history.listeners.size > 0) for (const listener of this.history.listeners) listener.contended?.(contender, isCommitted)
  }

  /** Sets the limits that are not null. */
  limit(entries: number | null, bytes: number | null): void {
    const limits: MapLimits = [entries ?? this.limits[0], bytes ?? this.limits[1]]
    this.bounds = limits.every((limit) => limit === Infinity) ? undefined : Object.assign(this.bounds ?? new MapBounds(), { limits })
  }

  get limits(): MapLimits {
    return this.bounds?.limits ?? UNLIMITED
  }

  /** The key that must be evicted next, if any. */
  get excess(): string | undefined {
    return this.bounds?.excess(this.tree, this.time.timers.size)
  }

  /**
   * Removes the entries that the command has stored under a lease that had already ended. Refusing such a write instead would
   * reorder it, since its sender would have to repeat it behind later calls. Then evicts the entries that exceed the limits.
   */
  afterCommand(): void {
    const id = this.#endedLease
    this.#endedLease = undefined
    if (id !== undefined) finished(this.#endLease(id))
    if (this.bounds !== undefined) this.perKey('limit', () => this.#evict())
  }

  /** Whether this member knows that the entry has outlasted a merge only because of `expire`. */
  isRevived(text: string): boolean {
    return this.renewals.isRevived(text, this.stamper.table.unpack(this.tree.stampOf(text)))
  }

  /** Returns a stored value as a finite number, if it is one on every member, whatever types the members have. */
  numberOf(value: Stored<V>): number | undefined {
    return Number.isFinite(value) ? (value as number) : undefined
  }

  /** Returns a key and its values as copies for a reader. */
  copyOf(text: string, value: Stored<V> | undefined, previous?: Stored<V>): MapEvent<K, V>['entries'][number] {
    const copy = (stored: Stored<V> | undefined): V | undefined => (stored === undefined ? undefined : this.value.copy(stored))
    return { key: this.key.valueOf(keyOfText(text)), value: copy(value), previous: copy(previous) }
  }

  #wrote(text: string, value: Stored<V>): void {
    if (this.bounds === undefined) return
    const bytes = RecordSlab.roomFor(text, value)
    this.bounds.wrote(text, bytes, this.time.timers.byKey.has(text))
    this.#addedEntries++
    this.#addedBytes += bytes + CHARGED_BYTES.entry + CHARGED_BYTES.ttl
  }

  #evict(): void {
    const bytes = (): number => chargedBytes(this.tree, this.time.timers.size)
    const [minSize, bytesBefore] = [this.size - this.#addedEntries - EVICTION_STEP, bytes() - this.#addedBytes]
    this.#addedEntries = this.#addedBytes = 0
    for (let text = this.excess; text !== undefined && (this.size > minSize || bytes() > bytesBefore); text = this.excess) this.remove(text)
  }

  /** Stores a number, and adds `by` to the share of the current command's session. */
  #count(text: string, value: Stored<V>, by: number): void {
    const { stamper, tree } = this
    tree.set(text, value, stamper.stamp(false))
    const { write } = stamper
    if (write === undefined) return
    const { droppedStamp } = tree
    let counter = this.counters.get(text) ?? {
      base: droppedStamp === NO_STAMP ? undefined : stamper.table.unpack(droppedStamp),
      shares: [],
    }
    const at = counter.shares.findIndex(({ session }) => session === write.session)
    const old = at === -1 ? undefined : counter.shares[at]
    if (old !== undefined) stamper.dropWrite(old)
    else if (counter.shares.length >= MAX_SHARES) counter = this.#fold(text, counter)
    const share = { session: write.session, number: Math.max(write.number, old?.number ?? 0), sum: (old?.sum ?? 0) + by }
    const shares = old === undefined ? counter.shares.concat(share) : counter.shares.with(at, share)
    this.counters.set(text, { base: counter.base, shares }, NO_STAMP)
  }

  /**
   * Replaces a counter that has `MAX_SHARES` shares by one without any, whose base stands for the value so far. The base's stamp
   * is a hash of the counter and not the command's stamp, because the same command may fold other sums in another lineage.
   */
  #fold(text: string, counter: MapCounter): MapCounter {
    const number = contentNumber(bytesOfKeyText(text), encodeNote({ ...NO_NOTE, counter }) as Uint8Array)
    const base = { session: CONTENT_SESSION, number }
    for (const stamp of [...stampsOf(counter), base]) this.stamper.dropWrite(stamp)
    return { base, shares: [] }
  }

  #dropCounter(text: string): void {
    const counter = this.counters.size === 0 ? undefined : this.counters.delete(text)
    if (counter !== undefined) for (const stamp of stampsOf(counter)) this.stamper.dropWrite(stamp)
  }

  #setEnding(text: string, ending: EntryEnding): void {
    const { timers, leases } = this.time
    const lease = ending[1] ?? undefined
    if (ending[0] === 0) timers.clear(text)
    else timers.set(text, ending[0])
    this.leased.set(text, lease)
    if (lease !== undefined && !leases.has(lease)) this.#endedLease = lease
  }

  #endLease(id: string): Unfinished<void> | void {
    const { leased } = this
    const few = ofOneStep(leased.keysOf(id))
    if (few !== undefined) return void this.perKey('lease', () => this.removeAll(few))
    const steps = this.#removeInSteps('lease', {
      deleteFrom: (tree) => tree.deleteKeys(leased.keysOf(id)),
      keeps: (text) => leased.leaseOf(text) !== id,
      lease: id,
    })
    return new Unfinished(steps).andThen(() => {})
  }

  /** Has the effect of `remove` for each selected entry, and returns their number. Only the last step changes the entries. */
  *#removeInSteps(cause: Cause, selection: KeySelection): Steps<number> {
    const { counters, leased, bounds, time, history, renewals, scope } = this
    const { write } = this.stamper
    const tree = this.tree.clone()
    const removed = yield* deleteEntries(tree, selection, this, cause === 'write' ? (text) => renewals.removed(text, write) : undefined)
    const { timers, ...indexes } = yield* indexesWithout({ counters, timers: time.timers, leased, bounds }, removed, selection)
    const removal = new BulkRemoval(scope.context.index, cause, removed)
    for (const listener of history.listeners) yield* listener.beforeRemoval?.(removal) ?? []
    Object.assign(this, { tree }, indexes)
    time.timers = timers
    history.add(removal)
    if (cause !== 'write') this.onExpired?.(cause, removed.size)
    scope.touch()
    let skipped = Math.max(0, removed.size - CHANGES_BACKLOG)
    for (const [text, previous] of scope.hasReaders ? removed.entries(skipped) : []) {
      this.#publish(text, undefined, previous, skipped)
      skipped = 0
    }
    return removed.size
  }

  #record(text: string, value: Stored<V> | undefined, previous: Stored<V> | undefined): void {
    const cause = this.#cause
    this.history.addChange(this.scope.context.index, cause ?? 'write', text, value, previous)
    if (cause === undefined) return
    if (cause !== 'write') this.onExpired?.(cause, 1)
    if (this.scope.hasReaders) this.#publish(text, value, previous)
    else this.scope.touch()
  }

  #publish(text: string, stored: Stored<V> | undefined, replaced: Stored<V> | undefined, skipped?: number): void {
    this.scope.publish(() => {
      const { key, value, previous: result } = this.copyOf(text, stored, replaced)
      return stored === undefined ? { method: 'remove', key, result } : { method: 'insert', key, value, result }
    }, skipped)
  }
}

/** Adds to a stored number, or to 0 if there is none. Throws `ERR_INVALID_DATUM`. */
export function incremented(stored: unknown, by: number): number {
  if (stored !== undefined && !Number.isFinite(stored)) throw invalidDatum(REFUSALS.noNumber, stored)
  const sum = ((stored ?? 0) as number) + by
  if (!Number.isFinite(sum)) throw invalidDatum(REFUSALS.noSum, sum)
  return sum
}
