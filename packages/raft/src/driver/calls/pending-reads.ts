import { type Clock, MosaikError } from '@mosaik/core'
import { AbortTracker, explained, timeSlice, type Waiter } from '@mosaik/core/internal'
import type { DriverContext } from '../context.ts'
import type { CallLimits } from './call.ts'

/** Maximum number of pending strong queries (linearizable reads) on one member. Further queries are refused. */
const MAX_READS = 65_536

/**
 * Settles a member's abandoned calls before its later strong reads. A read index covers only committed entries, so a read
 * could miss a call that commits a moment later.
 *
 * The *barrier* is an entry without effect: the end of a session that was never opened. A member's proposals reach the log in
 * their order, and a leader refuses those of earlier terms. So once the barrier is applied, each call that was abandoned
 * before it has been applied, or never will be.
 */
class ReadBarrier {
  /** Number of calls that were sent and then abandoned. */
  abandoned = 0
  #settled = 0
  #pending: { readonly session: string; readonly covers: number; term: number; retryAt: number } | undefined
  readonly #context: DriverContext

  constructor(context: DriverContext) {
    this.#context = context
  }

  /** Returns whether the first `count` abandoned calls are settled. If not, it proposes a barrier, unless one is on its way. */
  settle(count: number): boolean {
    if (count <= this.#settled) return true
    const { env, incarnation, state } = this.#context
    const barrier = (this.#pending ??= { session: `${this.#context.newId()}.fence`, covers: this.abandoned, term: 0, retryAt: 0 })
    const now = env.clock.monotonic()
    if (state === undefined || (barrier.term === state.term && now < barrier.retryAt)) return false
    barrier.term = state.term
    barrier.retryAt = now + env.settings.timing.heartbeatInterval + 2 * state.roundTrip
    incarnation?.runner.propose([{ id: 0, again: true, data: { kind: 'session-expire', session: barrier.session } }])
    return false
  }

  /** Called when the end of a session is applied. Returns whether that was the barrier. */
  expired(session: string): boolean {
    if (session !== this.#pending?.session) return false
    this.#settled = this.#pending.covers
    this.#pending = undefined
    return true
  }
}

interface Read extends Waiter<Read> {
  readonly batch: Batch
  readonly query: () => unknown
  readonly resolve: (result: never) => void
  readonly reject: (error: unknown) => void
  readonly signal: AbortSignal | undefined
  readonly deadline: number
  isOver: boolean
}

/**
 * A group of strong (linearizable) queries that share one ReadIndex request.
 *
 * A read index is valid only for queries that were made before it was requested. So a batch first collects queries, and
 * takes no more once its request is submitted to the Raft core. That usually happens once per event-loop iteration.
 */
interface Batch {
  readonly id: number
  reads: Read[]
  /** Number of `reads` that have not finished. */
  waiting: number
  /** Number of this member's abandoned calls that must be settled first. */
  abandoned: number
  /**
   * Whether the batch's ReadIndex request has been submitted to the Raft core. If false, the batch waits for a leader.
   */
  isAsked: boolean
  /** Whether the read index is applied, so that the remaining reads only wait for a time slice. */
  isConfirmed: boolean
}

/**
 * Tracks linearizable reads until their read index is confirmed and applied. Reads are safe to repeat, so a refused
 * read is retried until its deadline.
 */
export class PendingReads {
  readonly barrier: ReadBarrier
  readonly #context: DriverContext
  readonly #clock: Clock
  readonly #batches = new Map<number, Batch>()
  readonly #aborts: AbortTracker<Read>
  /** The batch that new reads join. It has not been submitted to the core yet. */
  #open: Batch | undefined
  #isFlushDue = false
  #size = 0
  #next = 1
  #hasLeader = false

  constructor(context: DriverContext) {
    this.barrier = new ReadBarrier(context)
    this.#context = context
    this.#clock = context.env.clock
    this.#aborts = new AbortTracker(this.#clock, (read, reason) => this.#fail(read, reason))
  }

  get size(): number {
    return this.#size
  }

  /**
   * Runs `query` as a linearizable read. It waits until this member's state includes every write that was acknowledged
   * before this call, and until the calls that this member has abandoned are settled.
   */
  read<R>(query: () => R, { timeout, signal }: CallLimits): Promise<R> {
    return new Promise<R>((resolve, reject) => {
      if (signal?.aborted === true) return reject(signal.reason)
      const refusal = this.#refusal()
      if (refusal !== undefined) {
        this.#context.env.metrics.failed('query', refusal)
        return reject(refusal)
      }
      const batch = (this.#open ??= this.#begin())
      const read: Read = {
        batch,
        query,
        resolve,
        reject,
        signal,
        deadline: this.#clock.monotonic() + timeout,
        isOver: false,
        earlier: undefined,
        later: undefined,
      }
      if (signal !== undefined) this.#aborts.add(signal, read)
      batch.reads.push(read)
      batch.waiting++
      batch.abandoned = this.barrier.abandoned
      if (this.#size++ === 0) this.#context.wake()
    })
  }

  /** Returns the error with which a new query must be refused, if any. */
  #refusal(): Error | undefined {
    if (this.#context.refusal !== undefined || this.#size < MAX_READS) return this.#context.refusal
    return new MosaikError(
      'ERR_OFFLINE',
      `${MAX_READS} strong queries to this group are already pending; await some of them before making more`,
    )
  }

  #begin(): Batch {
    const batch: Batch = { id: this.#next++, reads: [], waiting: 0, abandoned: 0, isAsked: false, isConfirmed: false }
    this.#batches.set(batch.id, batch)
    this.#context.env.metrics.reads.begin(batch.id)
    if (!this.#isFlushDue) this.#context.env.afterCalls(this.flush)
    this.#isFlushDue = true
    return batch
  }

  /** Submits the reads that were made since the last flush. */
  readonly flush = (): void => {
    const batch = this.#open
    this.#isFlushDue = false
    this.#open = undefined
    if (batch === undefined) return
    if (batch.waiting === 0) this.#batches.delete(batch.id)
    else if (this.#hasLeader) this.#ask(batch)
  }

  leaderChanged(hasLeader: boolean): void {
    this.#hasLeader = hasLeader
    if (hasLeader) for (const batch of this.#batches.values()) if (!batch.isAsked) this.#ask(batch)
  }

  ready(id: number): void {
    const batch = this.#batches.get(id)
    if (batch === undefined) return
    batch.isConfirmed = true
    this.#context.env.metrics.reads.completed(id)
    if (batch.waiting > 1) this.#context.env.metrics.count('raft.reads.gathered', batch.waiting)
    this.#run(batch)
  }

  /** Runs the queries of a confirmed batch. All groups of the node share one time slice, so a burst causes no election. */
  #run(batch: Batch): void {
    const slice = timeSlice(this.#clock)
    // A collection's strong read runs no query, and its result must not arrive after that of a later write.
    const { isOwn } = this.#context.env.machine.profile
    let done = 0
    for (const read of batch.reads) {
      if ((isOwn && slice.isOver) || !batch.isConfirmed) break
      done++
      if (!read.isOver && read.signal?.aborted === true) this.#fail(read, read.signal.reason)
      if (read.isOver) continue
      this.#end(read)
      try {
        read.resolve(read.query() as never)
      } catch (error) {
        read.reject(error)
      }
    }
    // An old internal hash table of `#batches` may still refer to a deleted batch, which must not keep its reads alive.
    batch.reads.splice(0, done)
    if (batch.waiting === 0) this.#batches.delete(batch.id)
    else void slice.next().then(() => this.#resume(batch))
  }

  /** A batch needs a new read index if the state may have been dropped while it waited. */
  #resume(batch: Batch): void {
    if (!batch.isConfirmed) return
    if (this.#context.state?.installing === undefined) this.#run(batch)
    else batch.isAsked = batch.isConfirmed = false
  }

  refused(id: number): void {
    const batch = this.#batches.get(id)
    if (batch !== undefined) batch.isAsked = false
  }

  tick(): void {
    if (this.#size === 0) return
    const now = this.#clock.monotonic()
    for (const batch of this.#batches.values()) {
      for (const read of batch.reads) {
        if (read.isOver || now < read.deadline) continue
        this.#fail(read, new MosaikError('ERR_OFFLINE', `the query timed out: ${this.#context.missing()}`))
      }
      if (batch.waiting < batch.reads.length) batch.reads = batch.reads.filter(({ isOver }) => !isOver)
      if (batch.waiting > 0 && !batch.isAsked && this.#hasLeader) this.#ask(batch)
    }
  }

  fail(error: Error): void {
    for (const { reads } of this.#batches.values()) for (const read of reads) if (!read.isOver) this.#fail(read, error)
  }

  /**
   * Marks all batches of reads as not submitted, so that they are submitted again. Called when the leader is lost or
   * the Raft core has been replaced.
   */
  restart(): void {
    this.#hasLeader = false
    for (const batch of this.#batches.values()) batch.isAsked = batch.isConfirmed = false
  }

  #ask(batch: Batch): void {
    if (this.#context.isHandingOver || !this.barrier.settle(batch.abandoned)) return
    if (this.#open === batch) this.#open = undefined
    batch.isAsked = true
    this.#context.incarnation?.runner.submit({ type: 'read', id: batch.id })
  }

  #end(read: Read): void {
    read.isOver = true
    read.batch.waiting--
    this.#size--
    if (read.signal !== undefined) this.#aborts.release(read.signal, read)
  }

  #fail(read: Read, cause: unknown): void {
    const { batch, signal } = read
    const error: unknown = signal?.aborted === true ? signal.reason : cause
    this.#end(read)
    if (batch.waiting === 0) {
      if (this.#open === batch) this.#open = undefined
      this.#batches.delete(batch.id)
      this.#context.incarnation?.runner.submit({ type: 'cancel-read', id: batch.id })
    }
    this.#context.env.metrics.failed('query', error)
    const missing = (): string => `waited for the result of a query; ${this.#context.missing()}`
    read.resolve(explained(Promise.reject(error as Error), signal, missing) as never)
  }
}
