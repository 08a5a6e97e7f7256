import type { CallOptions } from '@mosaik/raft'
import type { Collection, DisplacingReset, Lagged, Write, Wrote } from './collection.ts'

/**
 * A replicated Map. Keys of any type are compared by value. An iteration sees one state, regardless of later writes.
 */
export interface MapReader<K, V> extends Collection<ReadonlyMap<K, V>, MapChange<K, V>>, ReadonlyMap<K, V> {}

/**
 * A replicated Map that can be written. Each write resolves once it has been applied on this node. Writing `undefined`
 * fails with `ERR_INVALID_DATUM`.
 *
 * A schema may accept one type and output another, for example accept a string and output a Date. `K` and `V` are the
 * output types of the key and value schemas. `KeyInput` and `ValueInput` are their input types. Writes accept both.
 */
export interface MapWriter<K, V, KeyInput = never, ValueInput = never> extends MapReader<K, V> {
  /** Sets a key's value. Returns the previous one. */
  insert(key: K | KeyInput, value: V | ValueInput, options?: CallOptions): Write<V | undefined>
  /** Inserts all entries in one write; among equal keys, the last wins. Returns the number of entries given. */
  extend(entries: Iterable<readonly [K | KeyInput, V | ValueInput]>, options?: CallOptions): Write<number>
  /** Removes a key. Returns its value. */
  remove(key: K | KeyInput, options?: CallOptions): Write<V | undefined>
  /** Removes these keys in one write. Returns the number that existed. */
  removeMany(keys: Iterable<K | KeyInput>, options?: CallOptions): Write<number>
  /**
   * If the key's value equals `expected`, replaces it with `next`. For both arguments, undefined stands for a missing
   * key. Returns whether the value matched.
   */
  compareExchange(key: K | KeyInput, expected?: V | ValueInput, next?: V | ValueInput, options?: CallOptions): Write<boolean>
  /** Removes all entries. Returns their number. */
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
