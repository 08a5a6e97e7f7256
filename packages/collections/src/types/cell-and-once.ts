import type { WaitOptions } from '@mosaik/core'
import type { CallOptions } from '@mosaik/raft'
import type { Collection, DisplacingReset, Lagged, Write, Wrote } from './collection.ts'

/** One replicated value, or none. */
export interface CellReader<T> extends Collection<T | undefined, CellChange<T>> {
  get(): T | undefined
  /** The same as `get`. */
  read(): T | undefined
  readonly isEmpty: boolean
}

export interface CellWriter<T, Input = never> extends CellReader<T> {
  /** Returns the value that it replaces. */
  write(value: T | Input, options?: CallOptions): Write<T | undefined>
  /** The same as `write`. */
  set(value: T | Input, options?: CallOptions): Write<T | undefined>
  /** Puts `next`, or clears when it is undefined, if the value is `expected` (undefined: if there is none). Answers whether it was. */
  compareExchange(expected?: T | Input, next?: T | Input, options?: CallOptions): Write<boolean>
  /** Returns the value that was there. */
  clear(options?: CallOptions): Write<T | undefined>
}

/** One replicated value that never changes once it is there. */
export interface OnceReader<T> extends Collection<T | undefined, OnceChange<T>> {
  get(): T | undefined
  /** The same as `get`. */
  read(): T | undefined
  readonly isEmpty: boolean
  /** Waits until there is one. */
  value(options?: WaitOptions): Promise<T>
}

export interface OnceWriter<T, Input = never> extends OnceReader<T> {
  /** The first one holds, the others change nothing. Returns whether it was this one. */
  write(value: T | Input, options?: CallOptions): Write<boolean>
  /** The same as `write`. */
  set(value: T | Input, options?: CallOptions): Write<boolean>
}

export type CellChange<T> =
  | Wrote<'write', { value: T }, T | undefined>
  | Wrote<'compareExchange', { expected: T | undefined; next: T | undefined }, boolean>
  | Wrote<'clear', unknown, T | undefined>
  | DisplacingReset<undefined, T>
  | Lagged

export type OnceChange<T> = Wrote<'write', { value: T }, boolean> | DisplacingReset<undefined, T> | Lagged
