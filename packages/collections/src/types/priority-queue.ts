import type { CallOptions } from '@mosaik/raft'
import type { Collection, DisplacingReset, Lagged, Write, Wrote } from './collection.ts'

/** What can be ordered: numbers by value, bigints by value, text by its UTF-8 bytes. Mixed: every bigint before every number, and those before text. */
export type Priority = number | bigint | string

export type PriorityEntry<P, K, V> = readonly [priority: P, key: K, value: V]

/** From `from` up to but without `to`, unless told otherwise; what is left out has no bound. */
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
  /** Undefined: unbounded. */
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
  /** Puts the key there, wherever it was. Above the capacity the lowest entry goes, which may be this one: answers it. */
  insert(
    priority: P | PriorityInput,
    key: K | KeyInput,
    value: V | ValueInput,
    options?: CallOptions,
  ): Write<PriorityEntry<P, K, V> | undefined>
  /** One after the other, in one write. Returns how many were given. */
  extend(entries: Iterable<PriorityEntry<P | PriorityInput, K | KeyInput, V | ValueInput>>, options?: CallOptions): Write<number>
  /** Returns whether the key is there. */
  updatePriority(key: K | KeyInput, priority: P | PriorityInput, options?: CallOptions): Write<boolean>
  /** Returns whether the key is there. */
  updateValue(key: K | KeyInput, value: V | ValueInput, options?: CallOptions): Write<boolean>
  /** Puts `next`, or removes when it is undefined, if the key's value is `expected`. Returns whether it was. */
  compareExchangeValue(key: K | KeyInput, expected: V | ValueInput, next?: V | ValueInput, options?: CallOptions): Write<boolean>
  /** Returns what was removed. */
  remove(key: K | KeyInput, options?: CallOptions): Write<PriorityEntry<P, K, V> | undefined>
  /** Returns how many were there. */
  removeMany(keys: Iterable<K | KeyInput>, options?: CallOptions): Write<number>
  /** Returns how many it removed. */
  removeRange(range: PriorityRange<P | PriorityInput>, options?: CallOptions): Write<number>
  popMin(options?: CallOptions): Write<PriorityEntry<P, K, V> | undefined>
  popMax(options?: CallOptions): Write<PriorityEntry<P, K, V> | undefined>
  /** Returns how many there were. */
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
