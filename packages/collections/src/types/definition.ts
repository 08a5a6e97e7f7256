import type { StoreId } from '@mosaik/core'

/**
 * A collection's name and types, which every node must share. Created by `defineMap` and the other `define…` functions.
 */
export interface Definition<Reader, Writer> {
  readonly id: StoreId
  readonly name: string
  readonly '~reader'?: Reader
  readonly '~writer'?: Writer
}

/** The type of the handle that `reader(definition)` returns. */
export type ReaderOf<D> = D extends Definition<infer R, unknown> ? R : never

/** The type of the handle that `writer(definition)` returns. */
export type WriterOf<D> = D extends Definition<unknown, infer W> ? W : never
