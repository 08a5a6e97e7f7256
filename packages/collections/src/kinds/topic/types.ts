import type { WaitOptions } from '@mosaik/core'
import type { CallOptions } from '@mosaik/raft'
import type { Change, Collection, CollectionOptions, Write } from '../../types/collection.ts'
import type { Retention, WorkLoop } from '../../types/retention.ts'

/** The options of `defineTopic`. */
export interface TopicOptions extends CollectionOptions {
  /**
   * How much of the topic to keep. If nodes disagree on a limit, that of the last node that appended applies. An omitted
   * limit stays as it is. A new topic keeps 64 MiB, and refuses appends while a cursor is over 48 MiB behind. A limit that is set
   * here does not wait for cursors.
   *
   * @example
   * ```ts
   * const Orders = defineTopic<string>('orders', undefined, { retention: { age: '7d', entries: 100_000 } })
   * ```
   */
  retention?: Retention
}

/** One entry of a topic. */
export interface TopicEntry<T> {
  /** The entry's number. Positions count from 0 without gaps, and all members of a lineage agree on them. */
  readonly position: number
  readonly value: T
  /** Number of requested entries directly before this one that retention has already removed. Normally 0. */
  readonly missed: number
  /** Time of the `append` call by its node's clock, in ms since the epoch. Missing on entries from before the topic's upgrade. */
  readonly appendedAt?: number | undefined
}

/** The options of `consume`. */
export interface TopicConsumeOptions<T> {
  /** Position at which a missing cursor is created. Default: the oldest entry. */
  from?: number
  /**
   * Number of failures after which an entry is skipped, from 1. Default `Infinity`. Each consumer counts for itself.
   * A failure while the consumer closes, or after it has lost its lease, does not count.
   */
  attempts?: number
  /**
   * Called with the thrown value after each failure that counts. With `isFinal`, the entry is skipped once the hook has
   * finished. If the hook throws, the error is logged.
   */
  onFailure?: (entry: TopicEntry<T> & { readonly signal: AbortSignal }, error: unknown, info: { readonly isFinal: boolean }) => unknown
}

/**
 * A replicated log that can be read repeatedly. `snapshot()` returns the values that are kept, oldest first, and
 * `changes()` reports each `append` and `seek`.
 */
export interface TopicReader<T> extends Collection<readonly T[], Change> {
  /** Position of the oldest entry that is kept. Equal to `end` if the topic is empty. */
  readonly start: number
  /** Position of the next entry to be appended. */
  readonly end: number
  /** The stored position of each cursor, which is that of the next entry to consume. */
  readonly cursors: ReadonlyMap<string, number>
  /**
   * Yields the entries from position `from` (default: the oldest entry) up to, but not including, position `to`. It
   * waits for entries that have not been appended yet, so without `to` it continues until the collection is closed.
   *
   * Rejects with `signal.reason`, and with `ERR_SUPERSEDED` if this node's lineage is merged into another one, a backup
   * replaces the entries, or restored volumes lack its last entry, since the same positions may then hold other entries. A `from` beyond the end logs a warning.
   *
   * @example
   * ```ts
   * const orders = network.database('shop').writer(defineTopic<string>('orders'))
   * await orders.append('tea')
   * for await (const { position, value } of orders.read({ to: orders.end })) console.log(position, value) // 0 tea
   * ```
   */
  read(options?: { from?: number; to?: number } & WaitOptions): AsyncIterable<TopicEntry<T>>
}

export interface TopicWriter<T, Input = never> extends TopicReader<T> {
  /**
   * Appends an entry, and returns its position. If the topic still keeps an entry with the same `id` (1 to 1 024
   * characters), it appends nothing and returns that entry's position. Without `retention.bytes`, it rejects with `ERR_FULL` while a
   * cursor is over 48 MiB behind.
   *
   * @example
   * ```ts
   * const orders = network.database('shop').writer(defineTopic<string>('orders'))
   * const { result: position } = await orders.append('tea', { id: 'order-1' }) // safe to repeat, because of the id
   * ```
   */
  append(value: T | Input, options?: CallOptions & { id?: string }): Write<number>
  /**
   * Passes the entries to `handler`, in order and one at a time, starting at the named cursor. If the cursor does not
   * exist, it is created at position `from` (default: the oldest entry). A name has 1 to 1 024 characters.
   *
   * - Of all consumers of one cursor, one is active, under its handle's lease. The others wait to take over.
   * - The cursor is stored within 1 s after an entry was handled, and on `close`. If the lease is lost, the entries
   *   after the stored position are delivered again.
   * - If `handler` throws, the error is logged and the entry is delivered again, up to `attempts` times in all. The
   *   wait doubles from 1 s up to 60 s.
   * - `signal` aborts with `ERR_LEASE_LOST`, or with `ERR_CLOSED` when `close` stops waiting for the handler.
   * - A topic has at most 10 000 cursors. A consumer that needs another one logs a warning and waits until one is removed.
   *
   * @example
   * ```ts
   * const orders = network.database('shop').writer(defineTopic<string>('orders'))
   * orders.consume('billing', ({ position, value }) => console.log('billed', position, value))
   * ```
   */
  consume(
    cursor: string,
    handler: (entry: TopicEntry<T> & { readonly signal: AbortSignal }) => unknown,
    options?: TopicConsumeOptions<T>,
  ): WorkLoop
  /**
   * Moves or creates a cursor, and returns its previous position. An active consumer finishes its current entry and
   * continues at the new position. `undefined` removes the cursor; a consumer that is still running then creates it
   * again. Rejects with `ERR_FULL` if the cursor is new and the topic has 10 000 cursors. A position beyond the end
   * logs a warning.
   */
  seek(cursor: string, position: number | undefined, options?: CallOptions): Write<number | undefined>
}
