import { abortable, type CallSite, type Counter, located, MosaikError } from '@mosaik/core'
import type { CallOptions } from '@mosaik/raft'
import { KeyQueues, type Place } from './key-queues.ts'
import { RightOfWay } from './right-of-way.ts'
import { type Delay, Turns } from './turns.ts'
import { valueDigestOf, type KeyRead } from '../../machines/map/arguments.ts'
import type { MapAttempt } from '../../machines/map/attempt.ts'
import type { Contender, MapEntries } from '../../machines/map/entries.ts'
import type { CollectionCommand } from '../../machines/types.ts'
import type { Committed } from '../../types/index.ts'
import type { Execution } from '../held-writes.ts'
import type { CollectionReplica } from '../replica.ts'

/** Maximum number of unfinished transactions on one replica. Further ones are refused. */
const MAX_PENDING = 65_536
/**
 * Nodes that conflict on a key take turns. The others skip this node after 4 times its last commit latency, within the
 * two bounds below.
 */
const PATIENCE_FACTOR = 4
const MIN_PATIENCE_MS = 25
const MAX_PATIENCE_MS = 2_000
/** Number of conflicts after which a transaction pauses before each retry, for a time that doubles up to the maximum. */
const FREE_RETRIES = 3
const MAX_PAUSE_MS = 100
const NODE_CHARACTERS = 8

/** One call of `transaction`. */
export interface TransactionCall<K, V, R> {
  readonly timeout: number
  readonly signal: AbortSignal | undefined
  readonly site: CallSite | undefined
  /** Runs the body. Throws if the handle is closed. */
  attempt(): MapAttempt<K, V, R>
  /** Sends the `transaction` command. The result is false if a value that was read has changed. */
  commit(
    attempt: MapAttempt<K, V, R>,
    reads: readonly KeyRead[],
    turn: readonly [node: string, patience: number],
    options: CallOptions,
  ): Promise<Committed<boolean>>
}

/** Runs the transactions of all handles of one replica, and keeps them from conflicting where that can be foreseen. */
export class MapTransactions<K, V> {
  readonly rightOfWay: RightOfWay<K, V>
  readonly #replica: CollectionReplica<MapEntries<K, V>>
  readonly #conflicts: Counter
  readonly #node: string
  readonly #queues = new KeyQueues()
  readonly #turns = new Turns()
  /** The options of the commits that follow a conflict. */
  readonly #retries = new WeakSet<CallOptions>()
  #patience = MIN_PATIENCE_MS
  #pending = 0
  #isInBody = false

  constructor(replica: CollectionReplica<MapEntries<K, V>>) {
    this.#replica = replica
    this.#conflicts = replica.metrics.counter('map.conflicts')
    this.#node = replica.peer.slice(-NODE_CHARACTERS)
    this.rightOfWay = new RightOfWay(replica)
  }

  /** Records a transaction of any node that was applied at the log index `index`. */
  applied(contender: Contender, isCommitted: boolean, index: number): void {
    const now = this.#now()
    this.#turns.applied(contender, isCommitted, index, now)
    this.rightOfWay.applied(contender, isCommitted, now)
  }

  /** Sends any write of a handle. A repeated transaction passes the writes that are held back, since they were called after it. */
  execute(command: CollectionCommand, options: CallOptions | undefined): Execution {
    const isRetry = options !== undefined && this.#retries.has(options)
    if (this.#isInBody) this.rightOfWay.release() // a write that a body makes precedes that body's commit
    return isRetry || this.#isInBody ? this.#replica.group.execute(command, options) : this.rightOfWay.execute(command, options)
  }

  async run<R>(call: TransactionCall<K, V, R>): Promise<Committed<R>> {
    if (this.#pending >= MAX_PENDING)
      throw new MosaikError('ERR_OFFLINE', `${MAX_PENDING} transactions are already pending; await some of them before starting more`)
    const progress: Progress = { deadline: this.#now() + call.timeout, conflicts: 0, isConfirmed: false, hasWaited: false, arrival: 0 }
    this.#pending++
    try {
      for (let attempt = this.#attempt(call); ;) {
        if (attempt.writes.size > 0) {
          const next = await this.#write(call, attempt, progress)
          if ('version' in next) return next
          attempt = next
        }
        if (!progress.isConfirmed) {
          await this.#replica.group.query(null, this.#limits(call, progress))
          progress.isConfirmed = true
          if (!attempt.isValid) attempt = this.#attempt(call)
        }
        if (attempt.writes.size === 0) return { version: this.#replica.version, result: attempt.result() }
      }
    } catch (error) {
      throw located(error, call.site)
    } finally {
      this.#pending--
    }
  }

  #attempt<R>(call: TransactionCall<K, V, R>): MapAttempt<K, V, R> {
    this.#isInBody = true
    try {
      return call.attempt()
    } finally {
      this.#isInBody = false
    }
  }

  /** Retries until the transaction has committed, or until a run of its body writes nothing. Returns that run then. */
  async #write<R>(
    call: TransactionCall<K, V, R>,
    first: MapAttempt<K, V, R>,
    progress: Progress,
  ): Promise<Committed<R> | MapAttempt<K, V, R>> {
    let attempt = first
    const place: Place = this.#queues.enter(attempt.reads.keys(), attempt.writes.keys())
    try {
      if (place.ready !== undefined) await this.#wait({ ms: Infinity, event: place.ready }, call, progress)
      progress.arrival = this.#replica.group.position.value.index
      for (;;) {
        if (!attempt.isValid) attempt = this.#attempt(call)
        if (attempt.writes.size === 0) return attempt
        const delay = this.#turns.delay(this.#node, progress.arrival, attempt.reads.keys(), attempt.writes.keys(), this.#now())
        if (delay !== undefined) {
          await this.#wait(delay, call, progress)
          continue
        }
        const { version, result: isCommitted } = await this.#commit(call, attempt, progress)
        if (isCommitted) return { version, result: attempt.result() }
        this.#conflicts.add()
        // The replica has applied an entry that was appended during this call, so its state is as good as a strong read.
        Object.assign(progress, { conflicts: progress.conflicts + 1, isConfirmed: true, hasWaited: true, arrival: version.index })
        attempt = this.#attempt(call)
        if (attempt.writes.size === 0) return attempt
        this.#assertTimeLeft(call, progress)
        if (progress.conflicts > FREE_RETRIES)
          await this.#wait({ ms: Math.min(MAX_PAUSE_MS, 2 ** (progress.conflicts - FREE_RETRIES)) }, call, progress)
      }
    } finally {
      place.leave()
    }
  }

  async #commit<R>(call: TransactionCall<K, V, R>, attempt: MapAttempt<K, V, R>, progress: Progress): Promise<Committed<boolean>> {
    const { value: element } = this.#replica.machine.state
    const reads = Array.from(attempt.reads, ([text, value]) => ({
      text,
      digest: valueDigestOf(element, value),
      isWanted: this.#queues.isWanted(text),
    }))
    const began = this.#now()
    const limits = this.#limits(call, progress)
    if (progress.conflicts > 0) this.#retries.add(limits)
    // Further conflicts show that the others have not waited long enough, for example because the body is slow.
    const patience = Math.min(MAX_PATIENCE_MS, this.#patience * 2 ** Math.max(0, progress.conflicts - FREE_RETRIES))
    const outcome = await call.commit(attempt, reads, [this.#node, patience], limits)
    this.#patience = Math.min(MAX_PATIENCE_MS, Math.max(MIN_PATIENCE_MS, Math.ceil(PATIENCE_FACTOR * (this.#now() - began))))
    return outcome
  }

  /**
   * Returns the limits of the next request. After a wait, the request gets enough time to finish even if that passes the
   * deadline, because a request that times out leaves the caller with an unknown outcome.
   */
  #limits<R>({ signal }: TransactionCall<K, V, R>, { deadline, hasWaited }: Progress): CallOptions {
    return { timeout: Math.max(deadline - this.#now(), hasWaited ? this.#patience : 0), ...(signal !== undefined && { signal }) }
  }

  async #wait<R>({ ms, event }: Delay, call: TransactionCall<K, V, R>, progress: Progress): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<unknown>()
    const left = progress.deadline - this.#now()
    // A timer may fire slightly early, so the deadline counts as passed when its timer fires.
    const cancel = this.#replica.clock.after(Math.ceil(Math.max(0, Math.min(ms, left))), () => resolve(ms >= left))
    void event?.then(() => resolve(false))
    try {
      if ((await abortable(promise, call.signal)) === true) progress.deadline = -Infinity
    } finally {
      cancel()
    }
    Object.assign(progress, { isConfirmed: false, hasWaited: true })
    this.#assertTimeLeft(call, progress)
  }

  #assertTimeLeft<R>({ timeout }: TransactionCall<K, V, R>, { deadline, conflicts }: Progress): void {
    if (this.#now() < deadline) return
    const { group, name } = this.#replica
    if (!group.isOnline)
      throw new MosaikError('ERR_OFFLINE', `the transaction has written nothing: ${group.status().missing ?? 'no leader is known'}`)
    throw new MosaikError(
      'ERR_CONFLICT',
      `a transaction on the collection ${name} has written nothing, because other writes to its keys came first for ${timeout} ms (${conflicts} failed attempts); raise its timeout, spread the writes over more keys, or use increment()`,
    )
  }

  #now(): number {
    return this.#replica.clock.monotonic()
  }
}

interface Progress {
  /** Monotonic time at which the call gives up. */
  deadline: number
  conflicts: number
  /** Whether the replica is known to include every write that was acknowledged before the call. */
  isConfirmed: boolean
  /** Whether the call has lost time to other writes. */
  hasWaited: boolean
  /** Log index at which the call was ready to be sent, or had its latest conflict. */
  arrival: number
}
