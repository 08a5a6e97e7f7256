import type { CallOptions } from '@mosaik/raft'
import type { Collection, Lagged, Reset, Write, Wrote } from './collection.ts'

/** A replicated list. Elements are equal by value. */
export interface VecReader<T> extends Collection<readonly T[], VecChange<T>>, Iterable<T> {
  /** Undefined for an invalid index. */
  get(index: number): T | undefined
  /** As of arrays: -1 is the last. */
  at(index: number): T | undefined
  readonly length: number
  readonly isEmpty: boolean
  front(): T | undefined
  back(): T | undefined
  includes(value: T): boolean
  /** The first that is equal, or -1. */
  indexOf(value: T): number
  slice(from?: number, to?: number): T[]
}

/** A write with an invalid index has no effect, which its result shows. Inserting and removing in the middle moves what is behind: O(n). */
export interface VecWriter<T, Input = never> extends VecReader<T> {
  /** Returns the new length. */
  pushBack(value: T | Input, options?: CallOptions): Write<number>
  /** Returns the new length. */
  pushFront(value: T | Input, options?: CallOptions): Write<number>
  /** Before what is there; at the length it appends. False past the end. */
  insert(index: number, value: T | Input, options?: CallOptions): Write<boolean>
  /** Appends all of them at once. Returns the new length. */
  extend(values: Iterable<T | Input>, options?: CallOptions): Write<number>
  popBack(options?: CallOptions): Write<T | undefined>
  popFront(options?: CallOptions): Write<T | undefined>
  /** Returns what was there. */
  remove(index: number, options?: CallOptions): Write<T | undefined>
  /** Replaces, and answers what was there. */
  set(index: number, value: T | Input, options?: CallOptions): Write<T | undefined>
  swap(i: number, j: number, options?: CallOptions): Write<boolean>
  /** Keeps the first `length`. Returns how many it removed. */
  truncate(length: number, options?: CallOptions): Write<number>
  /** Returns how many there were. */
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
