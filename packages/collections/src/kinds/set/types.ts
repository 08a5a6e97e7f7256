import type { CallOptions } from '@mosaik/raft'
import type { Collection, Lagged, Reset, Write, Wrote } from '../../types/collection.ts'

/** The other operand of a set operation. Its elements are compared by value. A larger operand is asked with `has` where that is enough. */
export interface SetLike<T> {
  readonly size: number
  has(value: T): boolean
  keys(): Iterator<T>
}

/** A replicated Set. Elements of any type are compared by value, also in `union` and the other set operations. */
export interface SetReader<T> extends Collection<ReadonlySet<T>, SetChange<T>>, ReadonlySet<T> {}

export interface SetWriter<T, Input = never> extends SetReader<T> {
  /** Adds an element. Returns whether it is new. */
  insert(value: T | Input, options?: CallOptions): Write<boolean>
  /** Adds all elements in one write. Returns the number of new ones. */
  extend(values: Iterable<T | Input>, options?: CallOptions): Write<number>
  /** Removes an element. Returns whether it existed. */
  remove(value: T | Input, options?: CallOptions): Write<boolean>
  /** Removes these elements in one write. Returns the number that existed. */
  removeMany(values: Iterable<T | Input>, options?: CallOptions): Write<number>
  /** Removes all elements. Returns their number. */
  clear(options?: CallOptions): Write<number>
}

export type SetChange<T> =
  | Wrote<'insert' | 'remove', { value: T }, boolean>
  | Wrote<'extend' | 'removeMany', { values: readonly T[] }, number>
  | Wrote<'clear', unknown, number>
  | Reset
  | Lagged
