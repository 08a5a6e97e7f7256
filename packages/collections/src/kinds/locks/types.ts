import type { PeerId, Watch } from '@mosaik/core'
import type { CallOptions } from '@mosaik/raft'
import type { Collection } from '../../types/collection.ts'

/** One holder of a lock. */
export interface LockHolder {
  readonly peer: PeerId
  readonly mode: 'exclusive' | 'shared'
  /**
   * The fencing token, a safe integer. It is greater than the token of every earlier grant in this lineage. Tokens of
   * different lineages are ordered as well as their nodes' wall clocks agree. Send it with each write that the lock
   * protects, to a store that refuses older tokens.
   */
  readonly token: number
}

/** A lock that this node has acquired. `await using` releases it. */
export interface HeldLock extends LockHolder, AsyncDisposable {
  /**
   * Aborts with `ERR_LEASE_LOST` when the lock is lost, and with `ERR_CLOSED` when it is released or its handle is
   * closed. Reading this property checks the clock, so read it again after a pause.
   */
  readonly signal: AbortSignal
  /**
   * Releases the lock. It never rejects, and never affects a later holder. Without a leader it returns within
   * `leaseTimeout`, and the lock is freed later. Idempotent.
   */
  release(): Promise<void>
}

export interface AcquireOptions extends CallOptions {
  /** A lock has either one `exclusive` holder or any number of `shared` holders. Default `exclusive`. */
  mode?: 'exclusive' | 'shared'
}

/**
 * A set of named locks. `snapshot()` maps the name of each lock that is held to its holders. `changes()` reports a
 * `grant` or `release` as its `method`, with the lock's `name` and its `holder`.
 */
export interface LocksReader extends Collection<ReadonlyMap<string, readonly LockHolder[]>> {
  /**
   * Returns the holders of a lock in the order of their grants, as this node's replica knows them. If the lock elects a
   * leader, `value[0]` is that leader.
   */
  holders(name: string): Watch<readonly LockHolder[]>
}

export interface LocksWriter extends LocksReader {
  /**
   * Waits until this handle holds the lock. A name has 1 to 1 024 characters.
   *
   * - Requests are granted in the order in which they reached the leader. A lock is not reentrant: a second call on the
   *   same handle waits too.
   * - There is no deadline by default. With `timeout`, the call rejects with `ERR_TIMEOUT`. A request that times out or
   *   is aborted is withdrawn.
   * - If the handle loses its lease meanwhile, the request joins the end of the queue again.
   * - Rejects with `ERR_FULL` if 65 536 requests already hold or wait in this collection.
   *
   * @example
   * ```ts
   * const locks = network.database('shop').writer(defineLocks('locks'))
   * await using lock = await locks.acquire('printer', { timeout: '1m' }) // released at the end of the block
   * console.log('printing with token', lock.token)
   * ```
   */
  acquire(name: string, options?: AcquireOptions): Promise<HeldLock>
  /**
   * Like `acquire`, but returns undefined instead of waiting for another holder or an earlier request. It does wait for a
   * leader, by default for 15 s, and then rejects with `ERR_OFFLINE`. It also waits for the leases of another lineage,
   * which extends the default to 40 s. If the time passes although there is a leader, it rejects with `ERR_TIMEOUT`.
   */
  tryAcquire(name: string, options?: AcquireOptions): Promise<HeldLock | undefined>
}
