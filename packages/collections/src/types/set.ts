import type { CallOptions } from '@mosaik/raft'
import type { Collection, Lagged, Reset, Write, Wrote } from './collection.ts'

/** What a set is compared with: read through `keys()`, compared by value. */
export interface SetLike<T> {
  readonly size: number
  has(value: T): boolean
  keys(): Iterator<T>
}

/** A replicated Set. Elements are equal by value, whatever their type, also in `union` and its siblings. */
export interface SetReader<T> extends Collection<ReadonlySet<T>, SetChange<T>>, ReadonlySet<T> {}

export interface SetWriter<T, Input = never> extends SetReader<T> {
  /** Returns whether it is new. */
  insert(value: T | Input, options?: CallOptions): Write<boolean>
  /** All of them at once. Returns how many are new. */
  extend(values: Iterable<T | Input>, options?: CallOptions): Write<number>
  /** Returns whether it was there. */
  remove(value: T | Input, options?: CallOptions): Write<boolean>
  /** Returns how many were there. */
  removeMany(values: Iterable<T | Input>, options?: CallOptions): Write<number>
  /** Returns how many there were. */
  clear(options?: CallOptions): Write<number>
}

export type SetChange<T> =
  | Wrote<'insert' | 'remove', { value: T }, boolean>
  | Wrote<'extend' | 'removeMany', { values: readonly T[] }, number>
  | Wrote<'clear', unknown, number>
  | Reset
  | Lagged
