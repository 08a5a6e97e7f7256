import { type Clock, type CloseReason, CloseReasons, type Codec, MosaikError } from '@mosaik/core'
import { closedError, createSlabAllocator, unwatchAbort, watchAbort } from '@mosaik/core/internal'
import { isLossless } from '../../logic/lagging.ts'
import type { Lagging, Sent } from '../../types.ts'
import { MAX_DATUM_BYTES, StreamCloseReasons } from '../../wire/protocol.ts'
import { Backpressure } from './backpressure.ts'
import type { Downstream } from './downstream.ts'
import type { LossReport } from './loss-report.ts'
import type { MissedItems } from './missed-items.ts'
import type { Watchers } from './watchers.ts'

/** With `lagging: 'disconnect'`, consumers that block a `send` for this many ms, and confirm no item, are disconnected. */
const STALL_MS = 10_000

/** Maximum number of sends that may be waiting for consumers or for queue space. Further sends are rejected. */
export const MAX_WAITING = 65_536
/**
 * Maximum total size of the waiting sends, in encoded bytes. A send that would exceed it is rejected, unless no other
 * send is waiting.
 */
const MAX_WAITING_BYTES = 256 * 1024 * 1024

const GIVEN_UP: CloseReason = { ...CloseReasons.UnexpectedClose, detail: 'its items go to undelivered while it is disconnected' }

export interface FanoutOptions {
  readonly what: string
  readonly codec: Codec<unknown>
  readonly lagging: Lagging
  /** Whether a datum is accepted even if all queues are full. */
  readonly neverWaits: boolean
  /** Whether a datum that matches only disconnected consumers ends their subscriptions, so that it goes to `undelivered` instead. */
  readonly givesUpAbsent: boolean
  readonly clock: Clock
  readonly missedItems: MissedItems
  readonly losses: LossReport
  readonly watchers: Watchers
  readonly isOnline: () => boolean
  /** Called under `backpressure` with a consumer that has blocked the sends for 10 s. */
  readonly onBlocked: (consumer: Downstream) => void
  /** Called with the number of subscriptions that have missed a datum. */
  readonly onDropped: (count: number) => void
  /** Called with each datum that matched no consumer. Must not throw. */
  readonly undelivered: (datum: unknown) => void
}

/** A `send` that is waiting for consumers to connect, or for space in their queues. */
interface Waiting {
  readonly datum: unknown
  readonly bytes: Uint8Array
  readonly promise: Promise<void>
  readonly resolve: () => void
  readonly reject: (reason: unknown) => void
}

/** The promise that `send` returns for a datum that was accepted at once. */
export const TAKEN: Promise<void> = Promise.resolve()
const OK: Sent<never> = Object.freeze({ ok: true })

/**
 * Distributes each sent datum to a producer's subscriptions. A datum is encoded once, and handed to all matching
 * subscriptions in one step. If that is not yet possible, the send waits, and later sends queue behind it.
 */
export class Fanout {
  datums = 0
  bytes = 0
  readonly #options: FanoutOptions
  /** The current subscriptions. The array is replaced on each change, so running loops are not affected. */
  #downstreams: readonly Downstream[] = []
  /** Whether any subscription has a `where` filter. */
  #selective = false
  readonly #waiting = new Set<Waiting>()
  readonly #slabs = createSlabAllocator()
  readonly #backpressure: Backpressure
  #waitingBytes = 0
  #cancelStall: (() => void) | undefined
  #isHeld = false
  #settling = false
  #closed = false

  constructor(options: FanoutOptions) {
    this.#options = options
    const { clock, onBlocked } = options
    this.#backpressure = new Backpressure({ clock, onBlocked, consumers: () => this.#downstreams, retry: () => this.settle() })
  }

  get downstreams(): readonly Downstream[] {
    return this.#downstreams
  }

  add(downstream: Downstream): void {
    this.#setDownstreams([...this.#downstreams, downstream])
  }

  remove(downstream: Downstream): void {
    this.#setDownstreams(this.#downstreams.filter((other) => other !== downstream))
  }

  send(datum: unknown, signal: AbortSignal | undefined): Promise<void> {
    if (signal?.aborted === true) return Promise.reject(signal.reason)
    if (this.#closed) return Promise.reject(this.#refusal(datum))
    try {
      const bytes = this.#encode(datum)
      // Check both conditions again. Encoding has run the application's codec, which may have closed the producer or
      // aborted the signal.
      if (this.#closed) throw this.#refusal(datum)
      signal?.throwIfAborted()
      // A hold must not collect more than the queues can take at its end.
      if (this.#isHeld && (this.#waiting.size >= MAX_WAITING || this.#waitingBytes >= MAX_DATUM_BYTES)) this.hold(false)
      if (this.#waiting.size === 0 && !this.#isHeld && this.#options.isOnline() && this.#take(datum, bytes, true)) return TAKEN
      return this.#wait(datum, bytes, signal)
    } catch (error) {
      return Promise.reject(error)
    }
  }

  trySend(datum: unknown): Sent<unknown> {
    if (this.#closed) return { ok: false, reason: 'closed', datum }
    const bytes = this.#encode(datum)
    if (this.#closed) return { ok: false, reason: 'closed', datum }
    if (!this.#options.isOnline()) {
      this.#options.watchers.show(datum, bytes)
      return { ok: false, reason: 'offline', datum }
    }
    return this.#waiting.size === 0 && this.#take(datum, bytes, false) ? OK : { ok: false, reason: 'full', datum }
  }

  /** Makes `send` wait even while the producer is online, until this is called with false. `trySend` is not held. */
  hold(isHeld: boolean): void {
    this.#isHeld = isHeld
    this.settle()
  }

  /**
   * Completes as many waiting `send` calls as possible. Called when the set of consumers has changed, or the free space
   * in their queues.
   */
  settle(): void {
    if (this.#settling || this.#closed || this.#isHeld) return
    this.#settling = true
    for (const waiting of this.#waiting) {
      if (!this.#options.isOnline() || !this.#take(waiting.datum, waiting.bytes, true)) break
      this.#stopStall()
      this.#forget(waiting)
      waiting.resolve()
    }
    this.#settling = false
    this.#watchStall()
  }

  get isWaiting(): boolean {
    return this.#waiting.size > 0
  }

  /** Resolves when the sends that wait now have been accepted or rejected. */
  async sendsSettled(): Promise<void> {
    await Promise.allSettled(Array.from(this.#waiting, ({ promise }) => promise))
  }

  /** Returns the reason why sends are waiting, as text for errors and warnings. */
  describeBlocker(): string {
    const { what, isOnline } = this.#options
    if (this.#isHeld && isOnline()) return `the ${what} is new, and its consumers are still subscribing`
    return `the ${what} ${isOnline() ? 'has consumers whose queues are full' : 'has too few consumers'}`
  }

  /** Rejects the waiting sends and all later ones. */
  close(): void {
    if (this.#closed) return
    this.#closed = true
    this.#backpressure.close()
    this.#stopStall()
    for (const { datum, reject } of this.#waiting) reject(this.#refusal(datum))
    this.#waiting.clear()
    this.#waitingBytes = 0
  }

  /**
   * Hands a datum to all subscriptions whose filter matches it. The `lagging` option decides what happens to those with
   * a full queue. Returns false if the send must wait.
   */
  #take(datum: unknown, bytes: Uint8Array, canWait: boolean): boolean {
    const downstreams = this.#downstreams
    const matching = this.#selective ? downstreams.filter((downstream) => downstream.matches?.(datum) ?? true) : downstreams
    if (!allHaveRoom(matching) && !this.#mayPass(matching, canWait)) return false
    this.#options.watchers.show(datum, bytes)
    if (matching.length === 0 || (this.#options.givesUpAbsent && !matching.some(isConnected))) {
      for (const absent of matching) absent.endIfSuspended(GIVEN_UP)
      this.#countMissed(datum)
      this.#options.undelivered(datum)
      return true
    }
    // A subscription that can be resumed keeps the item in memory until its consumer acknowledges it. Store the
    // item compactly in a pooled buffer here, so that all subscriptions share one copy instead of making their own.
    const item = isLossless(this.#options.lagging) ? this.#slabs.adopt(bytes) : bytes
    for (const downstream of matching) if (!downstream.push(item)) this.#lag(downstream)
    // Count the datum as missed by the absent consumers. This must come after the loop above,
    // which may just have disconnected more of them.
    this.#countMissed(datum)
    this.datums += 1
    this.bytes += bytes.length
    return true
  }

  /** Whether a datum is accepted although some of its consumers have no room. */
  #mayPass(matching: readonly Downstream[], canWait: boolean): boolean {
    const { lagging, neverWaits } = this.#options
    if (neverWaits) return true
    if (lagging === 'backpressure') return this.#backpressure.mayPass(matching, canWait)
    return mayTake(lagging, matching) && !(canWait && matching.length > 1 && this.#waitsInGrace(matching))
  }

  /**
   * Whether a send should wait briefly, because some consumers have a full queue while others still have room. The wait
   * gives the slow consumers time to catch up. Each consumer's `GracePeriod` limits how long sends wait for it.
   *
   * With `lagging: 'drop'`, the send does not wait at all if at least one consumer on another node has room.
   */
  #waitsInGrace(matching: readonly Downstream[]): boolean {
    let waits = false
    for (const downstream of matching) {
      if (downstream.hasRoom) continue
      if (this.#options.lagging === 'drop' && matching.some(({ hasRoom, isLocal }) => hasRoom && !isLocal)) return false
      if (downstream.grace.wait()) waits = true
    }
    return waits
  }

  #countMissed(datum: unknown): void {
    const count = this.#options.missedItems.count(datum)
    if (count > 0) this.#options.onDropped(count)
  }

  #setDownstreams(downstreams: readonly Downstream[]): void {
    this.#downstreams = downstreams
    this.#selective = downstreams.some((downstream) => downstream.matches !== undefined)
  }

  #lag(downstream: Downstream): void {
    if (this.#options.lagging === 'drop') {
      this.#options.onDropped(1)
      this.#options.losses.add(downstream.channel.peerId, 1)
      return downstream.miss()
    }
    void downstream.end({ ...StreamCloseReasons.TooSlow, detail: 'the queue for this consumer was full when a datum was sent' })
  }

  #wait(datum: unknown, bytes: Uint8Array, signal: AbortSignal | undefined): Promise<void> {
    const isFull = this.#waiting.size >= MAX_WAITING || (this.#waiting.size > 0 && this.#waitingBytes + bytes.length > MAX_WAITING_BYTES)
    if (isFull) throw this.#overflow(datum)
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const stop = (): void => unwatchAbort(signal, onAbort)
    const waiting: Waiting = {
      datum,
      bytes: this.#slabs.adopt(bytes),
      promise,
      resolve: () => (stop(), resolve()),
      reject: (reason) => (stop(), reject(reason)),
    }
    const onAbort = (): void => {
      this.#forget(waiting)
      waiting.reject(signal?.reason)
      this.settle()
    }
    watchAbort(signal, onAbort)
    this.#waiting.add(waiting)
    this.#waitingBytes += bytes.length
    this.#watchStall()
    return promise
  }

  #forget(waiting: Waiting): void {
    if (this.#waiting.delete(waiting)) this.#waitingBytes -= waiting.bytes.length
  }

  /**
   * Starts or stops the timer that keeps stalled consumers from blocking the producer forever.
   *
   * The timer runs while a send is waiting for queue space, and only with `lagging: 'disconnect'`. After `STALL_MS`, it
   * disconnects the consumers whose full queues block the send, unless they still confirm items. A slow link frees room only in lumps.
   */
  #watchStall(ms: number = STALL_MS): void {
    const blocked = this.#options.lagging === 'disconnect' && this.#waiting.size > 0 && this.#options.isOnline()
    if (!blocked) return this.#stopStall()
    this.#cancelStall ??= this.#options.clock.after(ms, () => {
      this.#cancelStall = undefined
      this.#cutStalled()
    })
  }

  #stopStall(): void {
    this.#cancelStall?.()
    this.#cancelStall = undefined
  }

  #cutStalled(): void {
    const [first] = this.#waiting
    const now = this.#options.clock.monotonic()
    const reason = {
      ...StreamCloseReasons.TooSlow,
      detail: `the queue for this consumer stayed full for ${STALL_MS / 1000} s while a send waited`,
    }
    const full = this.#downstreams.filter((downstream) => !downstream.hasRoom && (downstream.matches?.(first?.datum) ?? true))
    const spared = full.filter(({ confirmedAt }) => confirmedAt + STALL_MS > now)
    // The timer must be set first, because the end of a subscription would start a whole one.
    if (spared.length > 0) this.#watchStall(Math.min(...spared.map(({ confirmedAt }) => confirmedAt)) + STALL_MS - now)
    for (const downstream of full) if (!spared.includes(downstream)) void downstream.end(reason)
    this.settle()
  }

  #encode(datum: unknown): Uint8Array {
    const bytes = this.#options.codec.encode(datum)
    if (bytes.length <= MAX_DATUM_BYTES) return bytes
    throw new MosaikError('ERR_TOO_LARGE', `the encoded item has ${bytes.length} bytes; at most ${MAX_DATUM_BYTES} can be sent`, { datum })
  }

  #overflow(datum: unknown): MosaikError {
    const message = `${this.#waiting.size} sends are already waiting: ${this.describeBlocker()}; await each send, or use trySend`
    return new MosaikError('ERR_OFFLINE', message, { datum })
  }

  #refusal(datum: unknown): MosaikError {
    return closedError(`the ${this.#options.what}`, { datum })
  }
}

function isConnected(consumer: Downstream): boolean {
  return consumer.connected
}

function allHaveRoom(consumers: readonly Downstream[]): boolean {
  for (const consumer of consumers) if (!consumer.hasRoom) return false
  return true
}

/** The only property of a subscription that `mayTake` needs: whether its queue has room. */
export interface HasRoom {
  readonly hasRoom: boolean
}

/**
 * Whether a datum can be accepted now. `matching` holds the consumers that should receive it. If there are none, the
 * datum is always accepted.
 *
 * - With `lagging: 'wait'`, every consumer's queue must have room.
 * - Otherwise it is enough that one queue has room. The consumers whose queues are full then miss the datum or are
 *   disconnected.
 */
export function mayTake(lagging: Exclude<Lagging, 'backpressure'>, matching: readonly HasRoom[]): boolean {
  const needsAll = lagging === 'wait'
  for (const consumer of matching) {
    if (consumer.hasRoom !== needsAll) return !needsAll
  }
  return needsAll || matching.length === 0
}
