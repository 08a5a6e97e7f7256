import { type CloseReason, CloseReasons, idFromBytes, type Link, type Logger, type UniqueId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import { Backlog } from '../../logic/backlog.ts'
import type { Countable } from '../../logic/condition.ts'
import { type Capacity, CreditWindow } from '../../logic/credit-window.ts'
import type { Matcher } from '../../logic/criteria.ts'
import { STABLE_CONNECTION_MS } from '../../logic/retry.ts'
import type { Lagging, PeerView } from '../../types.ts'
import {
  type Credit,
  decodeCredit,
  encodeKept,
  encodeNotice,
  encodeStart,
  ESCAPE,
  type Resume,
  protocolViolation,
} from '../../wire/messages.ts'
import { KEEP_MS, MAX_CREDIT_ITEMS, WINDOW_BYTES } from '../../wire/protocol.ts'
import { Channel } from '../channel.ts'
import type { StreamsContext } from '../context.ts'
import { type ProducerMetrics, BatchedCounter } from '../metrics.ts'
import type { HasRoom } from './fanout.ts'
import { GracePeriod } from './grace-period.ts'

/** Whoever fills outlets. */
export interface DownstreamHost {
  /** A waiting send may be taken now: there is room, or the grace is spent. */
  onRoom(): void
  /** Its connection was lost; it waits for its consumer node. */
  onSuspended(): void
  /** It is over; `unsent` items were still queued. Called once. */
  onEnded(downstream: Downstream, reason: CloseReason, unsent: number): void
}

/** Items that wait for a consumer node that is away, besides `WINDOW_BYTES`; then sends wait. */
const SUSPENDED_ITEMS = 65_536

export interface DownstreamOptions {
  readonly context: StreamsContext
  readonly host: DownstreamHost
  readonly metrics: ProducerMetrics
  readonly link: Link
  readonly entry: PeerEntry
  /** Which subscription of its peer this is: one of the same key takes its place. */
  readonly key: string
  readonly matches: Matcher | undefined
  readonly credit: Capacity
  readonly bufferSize: number
  readonly lagging: Lagging
  /** Items that this consumer has missed since it was cut off for being slow. */
  readonly missed: number
}

/**
 * The producer's end of one subscription: a queue of encoded items that leaves as fast as the consumer gives credit
 * and the link takes it. Every matching item has a number; where numbers are missing the consumer is told how many.
 *
 * Where the producer waits for its consumers, it outlives its link: it keeps what the consumer node has not confirmed, and for
 * `KEEP_MS` after a loss the node can resume it.
 */
export class Downstream implements HasRoom, Countable {
  readonly channel: Channel
  readonly key: string
  readonly matches: Matcher | undefined
  /** Whether the consumer is on the producer's node. */
  readonly isLocal: boolean
  readonly grace: GracePeriod
  /** Cancels the expiry timer of its tickets. */
  cancelExpiry: () => void = () => {}
  /** The round trip that `require` has seen. */
  seenRtt: number | undefined
  readonly #host: DownstreamHost
  readonly #metrics: ProducerMetrics
  readonly #logger: Logger
  readonly #sentCounter: BatchedCounter
  readonly #context: StreamsContext
  readonly #lagging: Lagging
  readonly #bufferSize: number
  readonly #backlog: Backlog
  /** Undefined while its consumer node is away. */
  #link: Link | undefined
  #window = new CreditWindow()
  /** What the consumer node can resume it by, once it has said that it can. */
  #id: UniqueId | undefined
  #stopWaiting: () => void = () => {}
  /** The number of the next item that matches. */
  #next = 0
  /** The number of the next item that the consumer expects. */
  #expected = 0
  #linkReady = true
  #over = false
  readonly #drainWaits: (() => void)[] = []

  constructor(options: DownstreamOptions) {
    const { context, link, entry } = options
    this.#context = context
    this.#host = options.host
    this.#metrics = options.metrics
    this.#logger = context.logger
    this.#sentCounter = new BatchedCounter(context.endpoint, this.#metrics.items, this.#metrics.bytes)
    this.#lagging = options.lagging
    this.#backlog = new Backlog(options.lagging === 'wait', options.lagging === 'wait' && options.matches === undefined)
    this.#bufferSize = options.bufferSize
    this.key = options.key
    this.matches = options.matches
    this.seenRtt = context.rttOf(entry.peerId)
    this.channel = new Channel(context, entry)
    this.channel.queued = () => this.#backlog.waiting
    this.isLocal = entry.peerId === context.endpoint.id
    this.grace = new GracePeriod({
      clock: context.clock,
      sent: this.channel,
      // A consumer that was cut off must not delay the others each time it returns.
      from: context.clock.monotonic() + (options.missed > 0 ? STABLE_CONNECTION_MS : 0),
      rtt: () => context.rttOf(entry.peerId),
      onSpent: () => this.#host.onRoom(),
    })
    this.#next = options.missed
    this.#attach(link, options.credit)
    this.#pump()
  }

  /** While its consumer node is away there is more: a process that was killed does not come back, and must not hold up the others. */
  get hasRoom(): boolean {
    const { waiting, bytes } = this.#backlog
    return waiting < this.#bufferSize || (this.#link === undefined && waiting < SUSPENDED_ITEMS && bytes < WINDOW_BYTES)
  }

  /** Not while its consumer node is away: the process may have been killed, and then another consumer should get what is sent. */
  get connected(): boolean {
    return !this.#over && this.#link !== undefined
  }

  get peer(): PeerView {
    return this.channel.peer
  }

  get isOver(): boolean {
    return this.#over
  }

  /** Passes an item on, at once or through the queue; its bytes must not change. False: there is no room. */
  push(bytes: Uint8Array): boolean {
    if (this.#backlog.waiting === 0 && this.#linkReady && this.#window.allows(bytes.length)) {
      this.#backlog.pushSent(bytes, this.#next)
      this.#write(bytes, this.#next++)
    } else if (this.hasRoom) this.#backlog.push(bytes, this.#next++)
    else return false
    return true
  }

  /** Its consumer node can resume it by this. */
  isKeptAs(id: UniqueId): boolean {
    return !this.#over && id === this.#id
  }

  /** Its consumer node is back on another link. False: this is not the subscription that it means. */
  resume(link: Link, { id, received }: Resume, credit: Credit): boolean {
    const oldest = this.#backlog.size > 0 ? this.#backlog.firstNumber() : this.#next
    if (!this.isKeptAs(id) || received < oldest || received > this.#expected) return false
    const replaced = this.#link
    this.#link = undefined
    replaced?.abort(SUPERSEDED)
    this.#stopWaiting()
    this.#backlog.confirm(received)
    this.#backlog.rewind()
    this.#expected = received
    this.#window = new CreditWindow()
    this.#logger.info('%s is back; %d items wait for it', this.channel.peerId, this.#backlog.waiting)
    this.#attach(link, credit)
    this.#pump()
    return true
  }

  /** Ends it if its consumer node is away. */
  endIfSuspended(reason: CloseReason): void {
    if (this.#link === undefined) this.#end(reason)
  }

  /** A matching item that this consumer does not get. It will be told. */
  miss(): void {
    this.#next += 1
    this.channel.dropped += 1
    this.#metrics.dropped.add()
  }

  /** Resolves when nothing waits here any more, or it is over. While its consumer node is away, what is not confirmed waits, too. */
  async drained(): Promise<void> {
    if (this.#over || (this.#link === undefined ? this.#backlog.size : this.#backlog.waiting) === 0) return
    await new Promise<void>((resolve) => this.#drainWaits.push(resolve))
  }

  /** Ends the subscription; what the link has been given is sent first. Resolves when the other side has hung up. */
  async end(reason: CloseReason, timeoutMs?: number): Promise<void> {
    const link = this.#link
    if (link === undefined) return this.#end(reason)
    const closing = link.close(reason, timeoutMs)
    this.#end(reason, link.closed)
    await closing
  }

  #attach(link: Link, credit: Credit): void {
    this.#link = link
    this.#linkReady = true
    this.#grant(credit)
    link.send(encodeStart(this.#lagging))
    this.channel.connect()
    link.onReady = () => {
      this.#linkReady = true
      this.#pump()
    }
    link.onMessage((message) => {
      this.#onCredit(decodeCredit(message))
      this.#pump()
    })
    void link.closed.then((reason) => {
      if (link !== this.#link) return // its consumer node has resumed on another one
      if (this.#id !== undefined && reason.code === CloseReasons.UnexpectedClose.code) this.#wait(reason)
      else this.#end(reason)
    })
  }

  /** The connection was lost: its consumer node has some time to come back, and is looked for. */
  #wait(reason: CloseReason): void {
    if (this.#over) return
    const { channel } = this
    this.#link = undefined
    this.#linkReady = false
    channel.suspend()
    this.#logger.info('lost %s (%s); its subscription is kept for %d s', channel.peerId, reason.detail ?? reason.name, KEEP_MS / 1000)
    const stopRedialing = this.#context.redialer.start(channel.peerId)
    const cancelEnd = this.#context.clock.after(KEEP_MS, () => this.#end(reason))
    this.#stopWaiting = () => {
      stopRedialing()
      cancelEnd()
    }
    this.#host.onSuspended()
  }

  /** `closed`: the reason that holds in the end, where the other side has a say. */
  #end(reason: CloseReason, closed: CloseReason | Promise<CloseReason> = reason): void {
    if (this.#over) return
    this.#over = true
    this.cancelExpiry()
    this.grace.stop()
    this.#stopWaiting()
    const { waiting } = this.#backlog
    if (waiting > 0) this.#logger.info('%d items for %s were still queued and are lost', waiting, this.channel.peerId)
    this.#backlog.clear()
    this.channel.terminate(closed)
    for (const resolve of this.#drainWaits) resolve()
    this.#host.onEnded(this, reason, waiting)
  }

  #onCredit(credit: Credit): void {
    const { items, bytes, received } = credit
    if (received !== undefined) {
      if (this.#id === undefined || received > this.#expected) throw protocolViolation(`a credit that confirms ${received} items`)
      this.#backlog.confirm(received)
    } else if (this.#backlog.keeps && this.#id === undefined) {
      if (items === 0 && bytes === 0) this.#keep()
      else this.#backlog.stopKeeping() // a node of the first release
    }
    this.#grant(credit)
  }

  /** The consumer node can come back. */
  #keep(): void {
    this.#id = idFromBytes(this.#context.prng.bytes(32))
    this.#send(ESCAPE)
    this.#send(encodeKept(this.#id))
  }

  #grant(credit: Capacity): void {
    const { sent, sentBytes } = this.#backlog
    this.#window.grant(credit)
    const { items, bytes } = this.#window
    if (items > MAX_CREDIT_ITEMS || bytes > WINDOW_BYTES) throw protocolViolation('more credit than anyone may give')
    // An honest node may owe one confirmation, while it does not know yet that it is to confirm.
    if (items + sent > 2 * MAX_CREDIT_ITEMS || bytes + sentBytes > 2 * WINDOW_BYTES) throw protocolViolation('credit without confirmation')
  }

  #pump(): void {
    if (this.#over) return
    const before = this.#backlog.waiting
    while (this.#backlog.waiting > 0 && this.#linkReady && this.#window.allows(this.#backlog.next().length)) {
      const number = this.#backlog.nextNumber()
      this.#write(this.#backlog.shift(), number)
    }
    if (this.#backlog.waiting === 0) {
      if (this.#expected !== this.#next) this.#reportDrops(this.#next)
      for (const resolve of this.#drainWaits.splice(0)) resolve()
    }
    if (this.hasRoom) this.grace.stop()
    if (this.#backlog.waiting < before) this.#host.onRoom()
  }

  #write(bytes: Uint8Array, number: number): void {
    if (number !== this.#expected) this.#reportDrops(number)
    this.#expected = number + 1
    this.#window.spend(bytes.length)
    if (bytes.length > 0) this.#send(bytes)
    else {
      this.#send(ESCAPE)
      this.#send(encodeNotice(0))
    }
    this.channel.datums += 1
    this.channel.bytes += bytes.length
    this.#sentCounter.add(bytes.length)
  }

  #reportDrops(next: number): void {
    this.#send(ESCAPE)
    this.#send(encodeNotice(next - this.#expected))
    this.#expected = next
  }

  #send(message: Uint8Array): void {
    if (this.#link?.send(message) !== true) this.#linkReady = false
  }
}

/** A newer subscription of the same peer for the same items takes the place of this one. */
export const SUPERSEDED: CloseReason = { ...CloseReasons.Cancelled, detail: 'the peer has subscribed again' }
