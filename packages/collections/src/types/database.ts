import type { Endpoint, WaitOptions } from '@mosaik/core'
import type { CallOptions, SyncOptions } from '@mosaik/raft'
import type { CollectionGroup, CollectionOptions, Version, Write } from './collection.ts'
import type { CollectionDescription, Collections, OpenOptions } from './collections.ts'
import type { Definition } from './definition.ts'
import type { HeldLock } from '../kinds/locks/types.ts'
import type { Lifetime, MapReader, MapTransaction, MapWriter } from '../kinds/map/types.ts'
import type { TopicWriter } from '../kinds/topic/types.ts'
import type { AddOptions, RunningJob, WorkQueueWriter } from '../kinds/work-queue/types.ts'
import type {
  MapReaderWithoutCopy,
  MapWriterWithoutCopy,
  TopicWriterWithoutCopy,
  WithoutCopy,
  WorkQueueWriterWithoutCopy,
} from './without-copy.ts'

/**
 * The options of a database. Only its name, `secret` and `requireTicket` are part of its id, so a rolling release may
 * change all others. The default `preference` is `normal`.
 */
export interface DatabaseOptions
  extends Omit<CollectionOptions, 'version' | 'sync' | 'consensus'>, Pick<OpenOptions, 'preference' | 'retention'> {
  /**
   * Whether this node uses the database as a *client*: it stays outside the group, holds only the collections that it opens, and
   * may exit at any moment. Only `secret` and `requireTicket` then apply. Default: the network's option `client`.
   *
   * @example
   * ```ts
   * const db = network.database('shop', { client: true })
   * ```
   */
  client?: boolean
  /** Consensus settings, as in `groups.join`. */
  consensus?: NonNullable<CollectionOptions['consensus']>
  /** Settings for how a member that has fallen behind catches up. */
  sync?: Omit<SyncOptions, 'fetchBatchSize'>
}

/** One collection of a database. */
export interface CollectionInfo {
  readonly name: string
  /** The `version` of its definition. */
  readonly version: number | undefined
  readonly kind: CollectionDescription['kind']
  readonly entries: number
  /** The memory that the entries take. */
  readonly bytes: number
}

/**
 * Any number of collections on one log. Every member holds all of them, so opening a handle is local, and `reader` only
 * makes it read-only. A node that sees a write sees every earlier write to any collection.
 */
export interface Database extends Collections {
  readonly name: string
  /** The version of the state that reads on this node currently return. */
  readonly version: Version
  /** True if writes can reach a leader, and this replica has caught up. */
  readonly isOnline: boolean
  readonly group: CollectionGroup
  /** This node's id, clock, randomness and logger, for libraries that get only a database. In a simulated world they are simulated. */
  readonly endpoint: Endpoint
  /**
   * Opens a read-only handle. On a client, the handle's collection is copied to this node, unless `copy` is false. A Map, a
   * WorkQueue and a Topic take that option. Their handle then has no synchronous read, on a replica as on a client.
   */
  reader<R, W, Copy extends boolean = true>(
    definition: Definition<R, W>,
    options?: OpenOptions & { copy?: Copy },
  ): false extends Copy ? WithoutCopy<R> : R
  /**
   * Opens a collection of this database for reading and writing. With `copy: false`, a client does not hold a copy of it, and the
   * handle has no synchronous reads.
   *
   * @example
   * ```ts
   * const db = network.database('shop')
   * const flags = db.writer(defineMap<string, boolean>('flags')) // read it with get
   * const logins = db.writer(defineMap<string, string>('logins'), { copy: false }) // read it with fetch
   * ```
   */
  writer<R, W, Copy extends boolean = true>(
    definition: Definition<R, W>,
    options?: OpenOptions & { copy?: Copy },
  ): false extends Copy ? WithoutCopy<W> : W
  /** Resolves when `isOnline` is true. Rejects with `ERR_CLOSED`, the error that has ended the group, or a dropped copy's `ERR_FULL`. */
  ready(options?: WaitOptions): Promise<void>
  /**
   * Returns the collections of which this node has a copy, by name. A collection exists from its first write, worker or consumer.
   * On a replica, it throws `ERR_OFFLINE` when a collection's local reads do.
   */
  list(): readonly CollectionInfo[]
  /** Resolves with all collections, after a strong read. */
  fetchList(options?: CallOptions): Promise<readonly CollectionInfo[]>
  /**
   * Removes a collection, and returns whether it existed. A name stands for the collection without a `version`. Open handles
   * see it become empty. Rejects with `ERR_CONFLICT` while a lock is held, or a worker or consumer is registered.
   */
  drop(collection: Definition<unknown, unknown> | CollectionInfo | string, options?: CallOptions): Write<boolean>
  /**
   * Runs `body` as a transaction, which applies all its writes or none, and returns its result. The body must be synchronous, and
   * runs again if a value that it has read has changed, or after it has waited for other transactions. A transaction without
   * writes is a strong read. The handles' own reads, such as `range`, show the body the same state as `tx`, without its writes,
   * but are not checked. Rejects like the `transaction` of a Map, and with `ERR_FULL` if a queue is at its capacity.
   *
   * @example
   * ```ts
   * const db = network.database('shop')
   * const stock = db.writer(defineMap<string, number>('stock'))
   * const parcels = db.writer(defineWorkQueue<string>('parcels'))
   * const { result: isSold } = await db.transaction((tx) => {
   *   const left = tx.in(stock).get('tea') ?? 0
   *   if (left === 0) return false
   *   tx.in(stock).set('tea', left - 1)
   *   tx.in(parcels).add('tea')
   *   return true
   * })
   * ```
   */
  transaction<R>(body: (tx: Transaction) => R & (R extends PromiseLike<unknown> ? never : unknown), options?: CallOptions): Write<R>
  /**
   * Calls `task` when the database or its network begins to close. Everything stays open until the task's promise settles, or
   * the time for running handlers is over. Returns a function that removes the task.
   */
  beforeClose(task: () => unknown): () => void
  /** @internal For an adapter that hands out jobs through a procedure, and whose renewals must not wait for copies. */
  readonly procedures: {
    /** Returns the options for a call that resolves before this node's copies include what its handler has seen. */
    aheadOfCopies(timeout: number): CallOptions
    /**
     * Resolves with true when the copies that are open now have arrived, and have caught up with those calls. Resolves with false if
     * `signal` aborts or the database ends first. With `ms`, it also does so after that time, and at once if a copy is dropped.
     */
    arrival(signal: AbortSignal, ms?: number): Promise<boolean>
  }
  /** Closes every handle, as `Collections.close` does, and leaves the group. Idempotent. */
  close(): Promise<void>
}

/** What the body of a database's transaction works on. The methods throw `ERR_INVALID_OPTION` for anything of another database. */
export interface Transaction {
  /**
   * Returns the methods with which this transaction reads and writes a Map, a WorkQueue or a Topic of its database.
   *
   * @example
   * ```ts
   * const db = network.database('shop')
   * const stock = db.writer(defineMap<string, number>('stock'))
   * const log = db.writer(defineTopic<string>('log'))
   * await db.transaction((tx) => {
   *   tx.in(stock).set('tea', 5)
   *   tx.in(log).append('tea has arrived')
   * })
   * ```
   */
  in<K, V, KeyInput, ValueInput>(map: MapWriter<K, V, KeyInput, ValueInput>): TransactionMap<K, V, KeyInput, ValueInput>
  in<K, V>(map: MapReader<K, V>): Pick<TransactionMap<K, V>, 'get'>
  in<T, R, Input>(queue: WorkQueueWriter<T, R, Input>): TransactionQueue<T | Input>
  in<T, Input>(topic: TopicWriter<T, Input>): TransactionTopic<T | Input>
  in<K, V, KeyInput, ValueInput>(map: MapWriterWithoutCopy<K, V, KeyInput, ValueInput>): TransactionMap<K, V, KeyInput, ValueInput>
  in<K, V>(map: MapReaderWithoutCopy<K, V>): Pick<TransactionMap<K, V>, 'get'>
  in<T, R, Input>(queue: WorkQueueWriterWithoutCopy<T, R, Input>): TransactionQueue<T | Input>
  in<T, Input>(topic: TopicWriterWithoutCopy<T, Input>): TransactionTopic<T | Input>
  /** Makes the transaction reject with `ERR_LEASE_LOST` unless the lock is still held when it commits. */
  holds(lock: HeldLock): void
  /**
   * Completes a job together with the transaction's writes, so that those happen exactly once unless the database forks. If this
   * attempt is no longer the active one, the transaction rejects with `ERR_LEASE_LOST`. After the commit, what the handler returns
   * or throws is ignored. If the transaction rejects after this call, the attempt fails even if the handler returns, unless
   * another transaction completes the job.
   *
   * @example
   * ```ts
   * const db = network.database('shop')
   * const stock = db.writer(defineMap<string, number>('stock'))
   * const deliveries = db.writer(defineWorkQueue<string>('deliveries'))
   * deliveries.work(async (job) => {
   *   await db.transaction((tx) => {
   *     tx.complete(job)
   *     tx.in(stock).increment(job.data, 10)
   *   })
   * })
   * ```
   */
  complete<R>(job: RunningJob<unknown, R>, result?: NoInfer<R>): void
  /**
   * Declares that the transaction works off a backlog, as one with `complete` does. It then commits even while writes that add
   * data reject with `ERR_FULL`, so it must not bring new work.
   */
  drains(): void
}

export interface TransactionMap<K, V, KeyInput = never, ValueInput = never> extends MapTransaction<K, V, KeyInput, ValueInput> {
  /**
   * Adds `by` (default 1) to a key's number. It does not read the key, so it never conflicts. It still waits for transactions that
   * came first and use the key in another way. Only a new entry gets the `lifetime`.
   *
   * @example
   * ```ts
   * const db = network.database('shop')
   * const stock = db.writer(defineMap<string, number>('stock'))
   * await db.transaction((tx) => {
   *   tx.in(stock).increment('tea in the store', -5)
   *   tx.in(stock).increment('tea on the shelf', 5)
   * })
   * ```
   */
  increment(key: number extends V ? K | KeyInput : never, by?: number, lifetime?: Lifetime): void
}

export interface TransactionQueue<T> {
  /**
   * Adds a job if the transaction commits, and returns the job's id. If a job with that `id` exists, nothing is added, and the
   * transaction still commits.
   *
   * @example
   * ```ts
   * const db = network.database('shop')
   * const mails = db.writer(defineWorkQueue<{ to: string }>('mails'))
   * const { result: id } = await db.transaction((tx) => tx.in(mails).add({ to: 'kim' }))
   * ```
   */
  add(data: T, options?: Omit<AddOptions, keyof CallOptions>): string
}

export interface TransactionTopic<T> {
  /** The appends of one transaction get consecutive positions. */
  append(value: T, options?: { id?: string }): void
}
