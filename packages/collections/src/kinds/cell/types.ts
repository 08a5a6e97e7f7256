import type { WaitOptions } from '@mosaik/core'
import type { CallOptions } from '@mosaik/raft'
import type { Collection, DisplacingReset, Lagged, Write, Wrote } from '../../types/collection.ts'

/** A single replicated value, which may be empty. */
export interface CellReader<T> extends Collection<T | undefined, CellChange<T>> {
  get(): T | undefined
  /** The same as `get`. */
  read(): T | undefined
  readonly isEmpty: boolean
}

export interface CellWriter<T, Input = never> extends CellReader<T> {
  /** Sets the value. Returns the previous one. */
  write(value: T | Input, options?: CallOptions): Write<T | undefined>
  /** The same as `write`. */
  set(value: T | Input, options?: CallOptions): Write<T | undefined>
  /**
   * If the current value equals `expected`, replaces it with `next`. For both arguments, undefined stands for an empty
   * Cell. Returns whether the value matched.
   */
  compareExchange(expected?: T | Input, next?: T | Input, options?: CallOptions): Write<boolean>
  /** Empties the Cell. Returns the previous value. */
  clear(options?: CallOptions): Write<T | undefined>
}

/** A replicated value that can be written only once. */
export interface OnceReader<T> extends Collection<T | undefined, OnceChange<T>> {
  get(): T | undefined
  /** The same as `get`. */
  read(): T | undefined
  readonly isEmpty: boolean
  /** Resolves to the value as soon as it has been written. */
  value(options?: WaitOptions): Promise<T>
}

export interface OnceWriter<T, Input = never> extends OnceReader<T> {
  /** Sets the value unless it is already set. Returns whether this write set it. */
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
