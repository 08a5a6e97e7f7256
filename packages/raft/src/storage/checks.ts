import { MosaikError } from '@mosaik/core'
import { abortable, check, type OptionNames, type SlabAllocator, warnUnknownOptions } from '@mosaik/core/internal'
import { systemLogger } from '@mosaik/core/system'
import type { Cursor, Index } from '../logic/types.ts'
import { pruned, rejectArgument } from './errors.ts'
import { MAX_STORED_CHUNK_BYTES, MAX_ENTRY_BYTES, MAX_STATE_BYTES, MAX_LOG_WRITE_BYTES } from './limits.ts'
import type { LogEntry, LogWrite, NewSnapshot, NextHistory, OpenOptions } from './types.ts'

/** The index range that the log will have once all accepted writes have completed. */
export interface Extent {
  /** Index just before the first entry. */
  readonly before: Index
  readonly last: Index
}

/**
 * Validates a write, and throws if it is invalid. `now` is the log's index range before the write. Returns the index
 * range after the write, and the write's size in bytes.
 */
export function checkWrite({ reset, truncateFrom, entries = [], hardState }: LogWrite, now: Extent): Extent & { readonly bytes: number } {
  let { before, last } = now
  if (reset !== undefined) {
    checkCursor('reset', reset)
    before = last = reset.index
  }
  if (truncateFrom !== undefined) {
    check.integer('truncateFrom', truncateFrom, { min: 1 })
    if (truncateFrom <= before) throw pruned(`entry ${truncateFrom} cannot be truncated`, before + 1)
    last = Math.min(last, truncateFrom - 1)
  }
  const bytes = checkEntries(entries, last) + (hardState === undefined ? 0 : checkState('hardState', hardState))
  if (bytes > MAX_LOG_WRITE_BYTES)
    throw new MosaikError('ERR_TOO_LARGE', `the log write has ${bytes} bytes; the limit is ${MAX_LOG_WRITE_BYTES}`)
  return { before, last: last + entries.length, bytes }
}

function checkCursor(name: string, { index, term }: Cursor): void {
  check.integer(`${name}.index`, index, { min: 0 })
  check.integer(`${name}.term`, term, { min: 0 })
}

function checkState(name: string, bytes: Uint8Array): number {
  if (!(bytes instanceof Uint8Array)) rejectArgument(`${name} is not a Uint8Array`)
  if (bytes.length <= MAX_STATE_BYTES) return bytes.length
  throw new MosaikError('ERR_TOO_LARGE', `${name} has ${bytes.length} bytes; the limit is ${MAX_STATE_BYTES}`)
}

/**
 * Validates a range to read, and returns false if it is empty. Throws if part of the range is pruned or beyond the last
 * entry.
 */
export function checkRange(from: Index, to: Index, { before, last }: Extent): boolean {
  check.integer('from', from, { min: 1 })
  check.integer('to', to, { min: 0 })
  if (to < from) return false
  if (from <= before) throw pruned(`entries ${from} to ${to} cannot be read`, before + 1)
  if (to > last) rejectArgument(`cannot read past the end of the log: to is ${to}; the last entry is ${last}`)
  return true
}

/** Validates a prune request, and returns true if it would remove any entries. */
export function checkPrune(upTo: Index, { before, last }: Extent): boolean {
  check.integer('upTo', upTo, { min: 0 })
  if (upTo > last) rejectArgument(`cannot prune past the end of the log: upTo is ${upTo}; the last entry is ${last}`)
  return upTo > before
}

function checkEntries(entries: readonly LogEntry[], last: Index): number {
  let sum = 0
  let expected = last
  for (const { index, term, bytes } of entries) {
    expected += 1
    if (index !== expected) rejectArgument(`log entries must be consecutive, but an entry has index ${index}; expected index ${expected}`)
    if (!Number.isSafeInteger(term) || term < 0)
      rejectArgument(`log entry ${index} has the term ${term}; it must be an integer of at least 0`)
    if (!(bytes instanceof Uint8Array)) rejectArgument(`the bytes of log entry ${index} are not a Uint8Array`)
    if (bytes.length > MAX_ENTRY_BYTES) {
      throw new MosaikError('ERR_TOO_LARGE', `log entry ${index} has ${bytes.length} bytes; the limit is ${MAX_ENTRY_BYTES}`)
    }
    sum += bytes.length
  }
  return sum
}

export function checkNewSnapshot({ at, meta }: NewSnapshot): void {
  checkCursor('at', at)
  if (meta !== undefined) checkState('meta', meta)
}

const NAME = /^[\w-]{1,100}$/

export function checkNextHistory({ hardState, name }: NextHistory): void {
  checkState('hardState', hardState)
  if (typeof name !== 'string' || !NAME.test(name)) {
    rejectArgument(`name is ${JSON.stringify(name)}; it must be 1 to 100 letters, digits, "-" and "_"`)
  }
}

export function checkChunk(chunk: Uint8Array, number: number): Uint8Array {
  if (!(chunk instanceof Uint8Array)) rejectArgument(`snapshot chunk ${number} is not a Uint8Array`)
  if (chunk.length <= MAX_STORED_CHUNK_BYTES) return chunk
  throw new MosaikError('ERR_TOO_LARGE', `snapshot chunk ${number} has ${chunk.length} bytes; the limit is ${MAX_STORED_CHUNK_BYTES}`)
}

/**
 * Yields a snapshot's chunks. Throws as soon as the signal aborts, without waiting for the next chunk, because that
 * chunk may never come.
 */
export async function* chunksUntilAborted(chunks: NewSnapshot['chunks'], signal: AbortSignal): AsyncGenerator<Uint8Array, void, undefined> {
  const iterator = Symbol.asyncIterator in chunks ? chunks[Symbol.asyncIterator]() : chunks[Symbol.iterator]()
  try {
    for (;;) {
      const next = await abortable(Promise.resolve(iterator.next()), signal)
      if (next.done === true) return
      yield next.value
    }
  } finally {
    // Close the chunk iterator, but do not wait for that: its `return()` may hang, just like its `next()`.
    Promise.resolve(iterator.return?.()).catch(() => {})
  }
}

/**
 * Returns a deep copy of a write, so that the caller may reuse its buffers immediately. This function does not
 * validate. If a byte field has the wrong type, it is passed on unchanged, and `checkWrite` rejects it later.
 */
export function copyWrite({ reset, truncateFrom, entries, hardState, isImmutable }: LogWrite, slabs: SlabAllocator): LogWrite {
  return {
    ...(reset !== undefined && { reset: { ...reset } }),
    ...(truncateFrom !== undefined && { truncateFrom }),
    ...(entries !== undefined && {
      entries:
        isImmutable === true
          ? entries
          : entries.map(({ index, term, bytes }) => ({ index, term, bytes: bytes instanceof Uint8Array ? slabs.copy(bytes) : bytes })),
    }),
    ...(hardState !== undefined && { hardState: hardState instanceof Uint8Array ? new Uint8Array(hardState) : hardState }),
  }
}

/**
 * Warns about unknown options of a store. A store is created before its node, so the warning is deferred until `open`
 * provides a logger.
 */
export function warnUnknownStoreOptions(names: OptionNames, given: unknown, { logger = systemLogger }: OpenOptions): void {
  warnUnknownOptions(logger, names, given)
}
