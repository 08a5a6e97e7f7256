import {
  backoff,
  type ByteStream,
  type CloseReason,
  CloseReasons,
  createLink,
  type Link,
  MosaikError,
  networkProof,
  type PeerId,
  type StreamId,
  type UniqueId,
} from '@mosaik/core'
import { commonCapacity, type Capacity, CreditWindow } from '../../logic/credit-window.ts'
import type { Lagging } from '../../types.ts'
import type { EncodedCriteria } from '../../wire/criteria.ts'
import { CAN_RESUME, decodeKept, decodeNotice, decodeStart, encodeCredit, encodeSubscribe, protocolViolation } from '../../wire/messages.ts'
import { HANDSHAKE_TIMEOUT_MS, KEEP_MS, MAX_DATUM_BYTES, StreamCloseReasons, WINDOW_BYTES } from '../../wire/protocol.ts'
import type { StreamsContext } from '../context.ts'
import { REDIAL_PAUSES } from '../redialer.ts'
import type { HandshakeLimiter } from './handshake-limiter.ts'

/** One of the consumers behind a subscription. */
export interface Subscriber {
  /** What its queue still takes of this producer. */
  readonly room: Capacity
  /** The same when it is empty. */
  readonly bufferSize: number
  /** From now on it gets every item; after `onSuspended` those that it has missed first. */
  onStart(): void
  /** The connection was lost, and the producer keeps what comes. `onStart` or `onEnded` follows. */
  onSuspended(): void
  /** An item; the bytes are valid during the call, and must not be changed. The member decides what to do when it has no room. */
  onItem(bytes: Uint8Array, lagging: Lagging): void
  /** Items that the producer dropped here; under `disconnect` those since it cut this subscription off. */
  onDropped(count: number, lagging: Lagging): void
  /** It is over. `lost`: nobody said so. Called once, not after the member has left. */
  onEnded(reason: CloseReason, lost: boolean): void
}

export interface SubscriptionOptions {
  readonly context: StreamsContext
  readonly producer: PeerId
  readonly stream: StreamId
  readonly where: EncodedCriteria | undefined
  readonly handshakes: HandshakeLimiter
  /** Opens a byte stream to the producer. */
  readonly open: (signal: AbortSignal) => Promise<ByteStream>
  readonly onEnded: () => void
}

/** How a connection ended, or an attempt to make one. */
interface Ending {
  readonly reason: CloseReason
  /** Nobody said so. */
  readonly lost: boolean
}

const EMPTY: Uint8Array = new Uint8Array(0)

/**
 * The consumer node's end of one subscription, shared by every consumer that asks for the same. It is one generation:
 * it starts once, ends once, and what comes late for an earlier one has nobody to reach. In between it comes back to a producer that
 * keeps it.
 */
export class Subscription {
  readonly #options: SubscriptionOptions
  /** Replaced, never changed. */
  #subscribers: readonly Subscriber[] = []
  /** The room that counts when all queues are empty. */
  #whole: Capacity = { items: 0, bytes: 0 }
  #window = new CreditWindow()
  /** Undefined while there is none. */
  #link: Link | undefined
  readonly #opening = new AbortController()
  #lagging: Lagging | undefined
  /** The producer has said `start` on this link. */
  #started = false
  /** By what the producer keeps this subscription, if it does. */
  #id: UniqueId | undefined
  /** Items that have arrived. */
  #received = 0
  /** Ends the pause before the next attempt to come back. */
  #wake: () => void = () => {}
  /** Lets the next subscribe to this producer start. */
  #endHandshake: () => void = () => {}
  #over = false
  /** The last message was empty: the next one is a notice. */
  #escaped = false
  /** Somebody has taken something that has not been granted again. */
  #owing = false
  #granting = false

  constructor(options: SubscriptionOptions) {
    this.#options = options
  }

  /** Items that have arrived, in all. */
  get received(): number {
    return this.#received
  }

  get isConnected(): boolean {
    return this.#started && !this.#over
  }

  join(subscriber: Subscriber): void {
    this.#setSubscribers([...this.#subscribers, subscriber])
    if (this.isConnected) {
      subscriber.onStart()
      this.roomChanged()
    }
  }

  /** A member that needs this no longer. The last one ends it, for the producer too. Answers the reason that holds in the end. */
  async leave(subscriber: Subscriber, reason: CloseReason): Promise<CloseReason> {
    this.#setSubscribers(this.#subscribers.filter((other) => other !== subscriber))
    if (this.#subscribers.length > 0 || this.#over) {
      this.roomChanged()
      return reason
    }
    this.#over = true
    this.#wake()
    this.#opening.abort(new MosaikError('ERR_CLOSED', 'the last consumer of this subscription was closed'))
    this.#options.onEnded()
    const link = this.#link
    if (link === undefined) return reason
    await link.close(reason)
    return link.closed
  }

  /** There is a connection to the producer that was not there before. */
  reachable(): void {
    this.#wake()
  }

  /** Connects, and again after a loss as long as the producer may keep it. The members that are there decide the first credit. */
  async run(): Promise<void> {
    const { clock, prng } = this.#options.context
    let loss: Ending | undefined
    let until = 0
    let pauses = backoff(REDIAL_PAUSES, prng)
    for (;;) {
      const ending = await this.#runConnection()
      this.#link = undefined
      if (this.#over) return
      if (this.#started) {
        loss = ending
        until = clock.monotonic() + KEEP_MS
        pauses = backoff(REDIAL_PAUSES, prng)
      }
      const isDecided = !ending.lost && ending.reason.code !== CloseReasons.TooManyRequests.code
      if (isDecided && ending.reason.code !== StreamCloseReasons.NotKept.code) return this.#end(ending)
      if (isDecided || this.#id === undefined || clock.monotonic() >= until) return this.#end(loss ?? ending)
      if (this.#started) this.#suspend()
      await this.#pause(pauses.next().value)
    }
  }

  /** One connection, from opening it to its end. */
  async #runConnection(): Promise<Ending> {
    const { context, producer, handshakes, open } = this.#options
    const { clock, metrics } = context.endpoint
    try {
      this.#endHandshake = await handshakes.acquire(producer, this.#opening.signal)
      const stream = await open(this.#opening.signal)
      if (this.#over) {
        stream.abort()
        throw this.#opening.signal.reason
      }
      // What is under way is bounded by the credit for items, so the link's own need never hold up the producer.
      const limits = { maxMessageBytes: MAX_DATUM_BYTES, windowBytes: WINDOW_BYTES, firstMessageMs: HANDSHAKE_TIMEOUT_MS }
      const link = createLink(stream, { clock, metrics, ...limits })
      this.#link = link
      link.send(this.#subscribe(producer))
      link.onMessage((message) => this.#onMessage(message), { borrow: true })
      const reason = await link.closed
      return { reason, lost: reason.code === CloseReasons.UnexpectedClose.code || reason.code === CloseReasons.Timeout.code }
    } catch (error) {
      return { reason: failure(error), lost: true }
    } finally {
      this.#endHandshake()
    }
  }

  #suspend(): void {
    this.#started = false
    for (const subscriber of this.#subscribers) subscriber.onSuspended()
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#options.context.clock.after(ms, resolve)
      this.#wake = () => {
        cancel()
        resolve()
      }
    })
  }

  /** A member has taken items, or members have changed. What there is room for is granted when this turn is over. */
  roomChanged(): void {
    this.#owing = true
    this.#considerGrant()
  }

  #subscribe(producer: PeerId): Uint8Array {
    const { context, stream, where } = this.#options
    const { endpoint, discovery } = context
    // Whatever the producer's policy turns out to be, nobody gets more than it has room for.
    const credit = commonCapacity(
      this.#subscribers.map(({ room }) => room),
      true,
    )
    this.#window = new CreditWindow()
    this.#window.grant(credit)
    this.#escaped = false
    return encodeSubscribe({
      proof: networkProof(endpoint.networkId, endpoint.id, producer),
      stream,
      version: discovery.me.updatedAt,
      credit,
      criteria: where?.bytes ?? EMPTY,
      ...(this.#id === undefined ? {} : { resume: { id: this.#id, received: this.#received } }),
    })
  }

  #onMessage(message: Uint8Array): void {
    if (this.#over) return
    if (!this.#started) return this.#onStart(decodeStart(message))
    if (this.#escaped) {
      this.#escaped = false
      const id = decodeKept(message)
      if (id !== undefined) return this.#onKept(id)
      const dropped = decodeNotice(message)
      if (dropped === 0) return this.#onItem(EMPTY)
      for (const subscriber of this.#subscribers) subscriber.onDropped(dropped, this.#lagging as Lagging)
      return
    }
    if (message.length === 0) this.#escaped = true
    else this.#onItem(message)
  }

  #onStart(lagging: Lagging): void {
    this.#endHandshake()
    this.#started = true
    this.#lagging = lagging
    this.#setSubscribers(this.#subscribers)
    const { context, producer } = this.#options
    // Nothing is lost on the way within a node.
    if (lagging === 'wait' && this.#id === undefined && producer !== context.endpoint.id) this.#link?.send(encodeCredit(CAN_RESUME))
    for (const subscriber of this.#subscribers) subscriber.onStart()
    this.roomChanged()
  }

  #onKept(id: UniqueId): void {
    if (this.#lagging !== 'wait' || this.#id !== undefined)
      throw protocolViolation('a subscription is named once, by a producer that waits')
    this.#id = id
  }

  #onItem(bytes: Uint8Array): void {
    if (!this.#window.allows(bytes.length)) throw protocolViolation('more items than there was credit for')
    this.#window.spend(bytes.length)
    this.#received += 1
    for (const subscriber of this.#subscribers) subscriber.onItem(bytes, this.#lagging as Lagging)
    if (this.#owing) this.#considerGrant()
  }

  #considerGrant(): void {
    if (this.#granting || !this.isConnected || this.#window.isAmple(this.#whole)) return
    this.#granting = true
    this.#options.context.clock.turn(this.#grant)
  }

  readonly #grant = (): void => {
    this.#granting = false
    if (!this.isConnected) return
    this.#owing = false
    const rooms = this.#subscribers.map(({ room }) => room)
    const missing = this.#window.missing(commonCapacity(rooms, this.#lagging === 'wait'))
    if (missing === undefined) return
    this.#window.grant(missing)
    this.#link?.send(encodeCredit(this.#id === undefined ? missing : { ...missing, received: this.#received }))
  }

  #setSubscribers(subscribers: readonly Subscriber[]): void {
    this.#subscribers = subscribers
    this.#whole = commonCapacity(
      subscribers.map(({ bufferSize }) => ({ items: bufferSize, bytes: WINDOW_BYTES })),
      this.#lagging === 'wait',
    )
  }

  #end({ reason, lost }: Ending): void {
    this.#over = true
    this.#options.onEnded()
    const subscribers = this.#subscribers
    this.#setSubscribers([])
    for (const subscriber of subscribers) subscriber.onEnded(reason, lost)
  }
}

/** What an attempt that reached nobody is called. */
function failure(error: unknown): CloseReason {
  const detail = error instanceof Error ? error.message : String(error)
  if (MosaikError.is(error, 'ERR_DIFFERENT_NETWORK')) return { ...CloseReasons.DifferentNetwork, detail }
  if (MosaikError.is(error, 'ERR_TIMEOUT')) return { ...CloseReasons.Timeout, detail }
  return { ...CloseReasons.UnexpectedClose, detail }
}
