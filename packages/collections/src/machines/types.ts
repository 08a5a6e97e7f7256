import type { Datum, StoreId } from '@mosaik/core'
import type { ApplyContext, MergingStateMachine } from '@mosaik/raft'
import type { ReportMisfit } from '../logic/values/element.ts'
import type { Displaced } from '../types/collection.ts'

/** One write as it travels, and as a `superseded` event of the group hands it back: the method and the arguments of the writer. */
export interface CollectionCommand {
  readonly method: string
  readonly args: readonly unknown[]
}

/** `refused`: it is no command of this collection, whatever the schemas, so nothing has changed on any member. Says why. */
export type WriteOutcome = { readonly result: unknown } | { readonly refused: string }

/** The outcome of a command; a result that is no object stands for itself: groups keep that as it is, and objects as bytes. */
export type CollectionReply = WriteOutcome | null | boolean | number | bigint | string | undefined

/** What a write did: its method, its arguments by name, and its result as the writer gets it. */
export interface AppliedWrite {
  readonly method: string
  readonly result: unknown
  readonly [argument: string]: unknown
}

/** Is told synchronously, once the state has changed. Must not throw. */
export interface MachineObserver {
  /**
   * Also of writes that change nothing, but not of refused ones. Several may have the same index: then they came as one batch. `write` returns
   * what was written, in an object that shares nothing with the state or with that of another call.
   */
  applied?: ((write: () => AppliedWrite, context: ApplyContext) => void) | undefined
  /**
   * A value has come that the schema of this member does not take. It is held as it came, as by everyone else. Told once for each value of
   * a write that was applied, and of each item of a state that is built aside.
   */
  readonly misfit?: ReportMisfit
  /** Another state begins to be built aside. */
  replacing?(): void
  /**
   * A snapshot or a merge has replaced the state. `dropped` counts the malformed items that were left out. A merge also passes what it
   * displaced; each function returns a copy.
   */
  replaced(dropped: number, displaced?: readonly (() => Displaced)[]): void
}

export type CollectionKind = 'map' | 'vec' | 'set' | 'cell' | 'once' | 'priority-queue'

/**
 * One replica. Its command codec throws `ERR_INVALID_DATUM` for arguments that do not fit, before anything is sent; what arrives and is
 * no command is replied to with `refused`. Nothing that arrives makes it throw, and no schema decides what is applied.
 */
export interface CollectionMachine<State> extends MergingStateMachine<CollectionCommand, unknown, unknown, CollectionReply> {
  readonly kind: CollectionKind
  /** Reads of what has been applied here; always the same object. */
  readonly state: State
  /** Items, for a gauge. */
  readonly size: number
  /** The result of a decoded reply as the caller of `method` gets it: a stored value looks as it does in a read. */
  resultOf(method: string, result: unknown): unknown
  /** At most one; undefined ends it. */
  observe(observer: MachineObserver | undefined): void
}

/** What every machine is made of. Part of the group's id, with the kind. */
export interface MachineOptions {
  readonly id: StoreId
  readonly version?: number | undefined
}

export interface MapTypes<K, V> {
  readonly key?: Datum<K> | undefined
  readonly value?: Datum<V> | undefined
}

export interface PriorityQueueTypes<P, K, V> extends MapTypes<K, V> {
  readonly priority?: Datum<P> | undefined
}

/**
 * Methods: `insert(key, value)`, `extend(entries)`, `remove(key)`, `removeMany(keys)`, `compareExchange(key, expected, next)`, `clear()`.
 * Iteration is in the order of the keys' bytes: text by UTF-8, numbers by value.
 */
export interface MapState<K, V> extends ReadonlyMap<K, V> {
  /** The state as it is now, for good. O(1). */
  snapshot(): ReadonlyMap<K, V>
}

/** Methods: `insert(value)`, `extend(values)`, `remove(value)`, `removeMany(values)`, `clear()`. */
export interface SetState<T> extends ReadonlySet<T> {
  snapshot(): ReadonlySet<T>
}

/**
 * Methods: `pushBack(value)`, `pushFront(value)`, `insert(index, value)`, `extend(values)`, `popBack()`, `popFront()`, `remove(index)`,
 * `set(index, value)`, `swap(i, j)`, `truncate(length)`, `clear()`.
 */
export interface VecState<T> extends Iterable<T> {
  readonly length: number
  readonly isEmpty: boolean
  /** Undefined for an invalid index. */
  get(index: number): T | undefined
  /** As of arrays: -1 is the last. */
  at(index: number): T | undefined
  front(): T | undefined
  back(): T | undefined
  /** By value. */
  includes(value: T): boolean
  /** The first that is equal by value, or -1. */
  indexOf(value: T): number
  slice(from?: number, to?: number): T[]
  /** An array of its own. O(1); its first use copies the elements. */
  snapshot(): readonly T[]
}

/** Methods of a cell: `write(value)`, `compareExchange(expected, next)`, `clear()`; of a once: `write(value)`. */
export interface CellState<T> {
  readonly isEmpty: boolean
  get(): T | undefined
  snapshot(): T | undefined
}

export type QueueEntry<P, K, V> = readonly [priority: P, key: K, value: V]

export interface RangeArgument<P> {
  readonly from?: P | undefined
  readonly to?: P | undefined
  readonly fromExclusive?: boolean | undefined
  readonly toInclusive?: boolean | undefined
}

/**
 * Methods: `insert(priority, key, value)`, `extend(entries)`, `updatePriority(key, priority)`, `updateValue(key, value)`,
 * `compareExchangeValue(key, expected, next)`, `remove(key)`, `removeMany(keys)`, `removeRange(range)`, `popMin()`, `popMax()`, `clear()`.
 * Entries of one priority are in the order of their keys.
 */
export interface PriorityQueueState<P, K, V> extends Iterable<QueueEntry<P, K, V>> {
  readonly size: number
  readonly capacity: number | undefined
  has(key: K): boolean
  get(key: K): V | undefined
  priorityOf(key: K): P | undefined
  min(): QueueEntry<P, K, V> | undefined
  max(): QueueEntry<P, K, V> | undefined
  ascending(): IterableIterator<QueueEntry<P, K, V>>
  descending(): IterableIterator<QueueEntry<P, K, V>>
  /** Ascending. O(1); its first use copies the entries. */
  snapshot(): readonly QueueEntry<P, K, V>[]
}
