import type { CallOptions } from '@mosaik/raft'
import type { Collection, Lagged, Reset, Write, Wrote } from '../../types/collection.ts'

/** A replicated list. Elements are compared by value. */
export interface VecReader<T> extends Collection<readonly T[], VecChange<T>>, Iterable<T> {
  /** Returns the element at `index`, or undefined for an invalid index. */
  get(index: number): T | undefined
  /** Like `Array.prototype.at`: -1 is the last element. */
  at(index: number): T | undefined
  readonly length: number
  readonly isEmpty: boolean
  front(): T | undefined
  back(): T | undefined
  includes(value: T): boolean
  /** Returns the index of the first element that equals `value`, or -1. */
  indexOf(value: T): number
  slice(from?: number, to?: number): T[]
}

/**
 * A replicated list that can be written. A write with an invalid index changes nothing, and its result indicates that.
 * Inserting or removing shifts the indices of later elements, and takes O(log n).
 */
export interface VecWriter<T, Input = never> extends VecReader<T> {
  /** Appends an element. Returns the new length. */
  pushBack(value: T | Input, options?: CallOptions): Write<number>
  /** Prepends an element. Returns the new length. */
  pushFront(value: T | Input, options?: CallOptions): Write<number>
  /** Inserts before the element at `index`, or appends if `index` is the length. Returns false for an invalid index. */
  insert(index: number, value: T | Input, options?: CallOptions): Write<boolean>
  /** Appends all elements in one write. Returns the new length. */
  extend(values: Iterable<T | Input>, options?: CallOptions): Write<number>
  popBack(options?: CallOptions): Write<T | undefined>
  popFront(options?: CallOptions): Write<T | undefined>
  /** Removes the element at `index`, and returns it. */
  remove(index: number, options?: CallOptions): Write<T | undefined>
  /** Replaces the element at `index`. Returns the previous one. */
  set(index: number, value: T | Input, options?: CallOptions): Write<T | undefined>
  swap(i: number, j: number, options?: CallOptions): Write<boolean>
  /** Keeps only the first `length` elements. Returns the number removed. */
  truncate(length: number, options?: CallOptions): Write<number>
  /** Removes all elements. Returns their number. */
  clear(options?: CallOptions): Write<number>
}

export type VecChange<T> =
  | Wrote<'pushBack' | 'pushFront', { value: T }, number>
  | Wrote<'insert', { index: number; value: T }, boolean>
  | Wrote<'extend', { values: readonly T[] }, number>
  | Wrote<'popBack' | 'popFront', unknown, T | undefined>
  | Wrote<'remove', { index: number }, T | undefined>
  | Wrote<'set', { index: number; value: T }, T | undefined>
  | Wrote<'swap', { i: number; j: number }, boolean>
  | Wrote<'truncate', { length: number }, number>
  | Wrote<'clear', unknown, number>
  | Reset
  | Lagged
