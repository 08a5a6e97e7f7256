import type { CallOptions } from '@mosaik/raft'
import type { Collection, DisplacingReset, Lagged, Write, Wrote } from '../../types/collection.ts'

/**
 * A priority. Numbers and bigints are ordered by value, and text by its UTF-8 bytes. If types are mixed, all bigints
 * come first, then numbers, then text.
 */
export type Priority = number | bigint | string

export type PriorityEntry<P, K, V> = readonly [priority: P, key: K, value: V]

/** A range of priorities. By default it includes `from` and excludes `to`. A missing bound leaves that side open. */
export interface PriorityRange<P> {
  from?: P
  to?: P
  fromExclusive?: boolean
  toInclusive?: boolean
}

/** Replicated entries, one for each key, ordered by priority. Iterates in ascending order. */
export interface PriorityQueueReader<P, K, V>
  extends Collection<readonly PriorityEntry<P, K, V>[], PriorityQueueChange<P, K, V>>, Iterable<PriorityEntry<P, K, V>> {
  readonly size: number
  /**
   * Maximum number of entries; beyond it, those with the lowest priority are evicted. Undefined if there is no limit.
   */
  readonly capacity: number | undefined
  has(key: K): boolean
  get(key: K): V | undefined
  priorityOf(key: K): P | undefined
  min(): PriorityEntry<P, K, V> | undefined
  max(): PriorityEntry<P, K, V> | undefined
  minPriority(): P | undefined
  maxPriority(): P | undefined
  ascending(): Iterable<PriorityEntry<P, K, V>>
  descending(): Iterable<PriorityEntry<P, K, V>>
}

export interface PriorityQueueWriter<P, K, V, PriorityInput = never, KeyInput = never, ValueInput = never> extends PriorityQueueReader<
  P,
  K,
  V
> {
  /**
   * Adds an entry, or replaces the one with the same key. If that exceeds the capacity, evicts and returns the entry
   * with the lowest priority, which may be the new one.
   */
  insert(
    priority: P | PriorityInput,
    key: K | KeyInput,
    value: V | ValueInput,
    options?: CallOptions,
  ): Write<PriorityEntry<P, K, V> | undefined>
  /** Inserts the entries in order, in one write. Returns the number of entries passed. */
  extend(entries: Iterable<PriorityEntry<P | PriorityInput, K | KeyInput, V | ValueInput>>, options?: CallOptions): Write<number>
  /** Changes a key's priority. Returns whether the key exists. */
  updatePriority(key: K | KeyInput, priority: P | PriorityInput, options?: CallOptions): Write<boolean>
  /** Changes a key's value. Returns whether the key exists. */
  updateValue(key: K | KeyInput, value: V | ValueInput, options?: CallOptions): Write<boolean>
  /**
   * If the key's value equals `expected`, replaces it with `next`, or removes the entry if `next` is undefined. Returns
   * whether the value matched.
   */
  compareExchangeValue(key: K | KeyInput, expected: V | ValueInput, next?: V | ValueInput, options?: CallOptions): Write<boolean>
  /** Removes a key. Returns its entry. */
  remove(key: K | KeyInput, options?: CallOptions): Write<PriorityEntry<P, K, V> | undefined>
  /** Removes these keys in one write. Returns the number that existed. */
  removeMany(keys: Iterable<K | KeyInput>, options?: CallOptions): Write<number>
  /** Removes the entries whose priority is in the range. Returns their number. */
  removeRange(range: PriorityRange<P | PriorityInput>, options?: CallOptions): Write<number>
  popMin(options?: CallOptions): Write<PriorityEntry<P, K, V> | undefined>
  popMax(options?: CallOptions): Write<PriorityEntry<P, K, V> | undefined>
  /** Removes all entries. Returns their number. */
  clear(options?: CallOptions): Write<number>
}

export type PriorityQueueChange<P, K, V> =
  | Wrote<'insert', { priority: P; key: K; value: V }, PriorityEntry<P, K, V> | undefined>
  | Wrote<'extend', { entries: readonly PriorityEntry<P, K, V>[] }, number>
  | Wrote<'updatePriority', { key: K; priority: P }, boolean>
  | Wrote<'updateValue', { key: K; value: V }, boolean>
  | Wrote<'compareExchangeValue', { key: K; expected: V; next: V | undefined }, boolean>
  | Wrote<'remove', { key: K }, PriorityEntry<P, K, V> | undefined>
  | Wrote<'removeMany', { keys: readonly K[] }, number>
  | Wrote<'removeRange', { range: PriorityRange<P> }, number>
  | Wrote<'popMin' | 'popMax', unknown, PriorityEntry<P, K, V> | undefined>
  | Wrote<'clear', unknown, number>
  | DisplacingReset<K, PriorityEntry<P, K, V>>
  | Lagged
