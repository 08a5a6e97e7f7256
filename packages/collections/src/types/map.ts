import type { CallOptions } from '@mosaik/raft'
import type { Collection, DisplacingReset, Lagged, Write, Wrote } from './collection.ts'

/** A replicated Map. Keys are equal by value, whatever their type. Iteration is over one state, whatever is written meanwhile. */
export interface MapReader<K, V> extends Collection<ReadonlyMap<K, V>, MapChange<K, V>>, ReadonlyMap<K, V> {}

/**
 * Each write resolves once it has been applied on this node. `undefined` cannot be stored (`ERR_INVALID_DATUM`). `K` and `V` are the outputs
 * of the schemas; the other parameters are their inputs, where those differ.
 */
export interface MapWriter<K, V, KeyInput = never, ValueInput = never> extends MapReader<K, V> {
  /** Returns the value that it replaces. */
  insert(key: K | KeyInput, value: V | ValueInput, options?: CallOptions): Write<V | undefined>
  /** All of them at once; of equal keys the last. Returns how many were given. */
  extend(entries: Iterable<readonly [K | KeyInput, V | ValueInput]>, options?: CallOptions): Write<number>
  /** Returns the removed value. */
  remove(key: K | KeyInput, options?: CallOptions): Write<V | undefined>
  /** Returns how many were there. */
  removeMany(keys: Iterable<K | KeyInput>, options?: CallOptions): Write<number>
  /** Puts `next`, or removes when it is undefined, if the value is `expected` (undefined: if there is none). Answers whether it was. */
  compareExchange(key: K | KeyInput, expected?: V | ValueInput, next?: V | ValueInput, options?: CallOptions): Write<boolean>
  /** Returns how many there were. */
  clear(options?: CallOptions): Write<number>
}

export type MapChange<K, V> =
  | Wrote<'insert', { key: K; value: V }, V | undefined>
  | Wrote<'extend', { entries: readonly (readonly [K, V])[] }, number>
  | Wrote<'remove', { key: K }, V | undefined>
  | Wrote<'removeMany', { keys: readonly K[] }, number>
  | Wrote<'compareExchange', { key: K; expected: V | undefined; next: V | undefined }, boolean>
  | Wrote<'clear', unknown, number>
  | DisplacingReset<K, V>
  | Lagged
