import { cbor, type Codec, createWatch, MosaikError, type PeerId, type WatchSource } from '@mosaik/core'
import { bindContext, check, closedError, createClosing, renderError, timeSlice } from '@mosaik/core/internal'
import type { PubSubHooks } from '../config.ts'
import { refuseRestrictions } from '../define.ts'
import { subjectTokens, SubjectTree } from '../logic/subjects.ts'
import type { ChannelInfo, Consumer, ConsumerOptions, ProducerOptions, PubSub } from '../types.ts'
import { MAX_DATUM_BYTES } from '../wire/protocol.ts'
import { STORE_THEM } from './advice.ts'
import type { StreamsContext } from './context.ts'
import type { StreamProducer } from './producer/producer.ts'

/** Number of messages that wait for one node, on each side of the connection. */
const BUFFER_SIZE = 262_144
/** The rest of a stream's item is for the subject. */
const MAX_VALUE_BYTES = MAX_DATUM_BYTES - 16 * 1024
/** Number of publishers whose last message is remembered. Beyond it, a loss from the least recent one is not counted. */
const MAX_PUBLISHERS = 4_096
/** Amount that may be published before `backpressure` looks at the queues again. */
const BURST = { messages: 4_096, bytes: 1024 * 1024 }

/** An item of the stream. `publisher` is random, and `number` counts its messages. */
type Envelope = readonly [subject: string, value: Uint8Array, publisher: number, number: number]

export const ENVELOPE: Codec<Envelope> & { readonly zeroCopy: true } = {
  zeroCopy: true,
  encode: (envelope) => cbor().encode(envelope),
  decode: (bytes) => {
    const envelope = cbor<Envelope>().decode(bytes)
    if (typeof envelope[0] === 'string' && envelope[1] instanceof Uint8Array && Number.isSafeInteger(envelope[3])) return envelope
    throw new MosaikError('ERR_INVALID_DATUM', 'the item is not a published message')
  },
}

interface SubjectListener {
  /** Undefined once the subscription has ended. */
  call: ((value: unknown, subject: string) => unknown) | undefined
}

export interface PubSubParts {
  readonly context: StreamsContext
  readonly name: string
  readonly codec: Codec<unknown>
  produce(options: ProducerOptions<unknown>, hooks: PubSubHooks): StreamProducer
  consume(options: ConsumerOptions<unknown>, hooks: PubSubHooks): Consumer<unknown>
  onClose(): void
}

/** Implements `PubSub`. Every node produces and consumes one stream, and matches the subjects on receipt. */
export class StreamPubSub implements PubSub<unknown> {
  readonly peers: WatchSource<ReadonlySet<PeerId>> = createWatch<ReadonlySet<PeerId>>(new Set())
  readonly #parts: PubSubParts
  readonly #producer: StreamProducer
  readonly #consumer: Consumer<unknown>
  readonly #listeners = new SubjectTree<SubjectListener>()
  readonly #publisher: number
  readonly #lastNumbers = new Map<number, number>()
  readonly #counts = { published: 0, received: 0, dropped: 0, missed: 0, invalid: 0 }
  #burst = { messages: 0, bytes: 0 }
  #lastSend: Promise<void> | undefined
  #pause: Promise<void> | undefined
  readonly #closing = createClosing()

  constructor(parts: PubSubParts) {
    const { prng, endpoint } = parts.context
    const hooks = { onPeers: () => queueMicrotask(() => this.#updatePeers()) }
    this.#parts = parts
    this.#publisher = prng.uint32() * 2 ** 20 + (prng.uint32() >>> 12)
    // The first messages wait until this node hears itself.
    const onlineWhen = { where: ({ peerId }: { peerId: PeerId }) => peerId === endpoint.id }
    this.#producer = parts.produce({ lagging: 'drop', bufferSize: BUFFER_SIZE, onlineWhen }, hooks)
    this.#consumer = parts.consume({ includeLocal: true, bufferSize: BUFFER_SIZE, backoff: { initial: 100, max: '5s' } }, hooks)
    void this.#dispatch()
  }

  get stats(): PubSub<unknown>['stats'] {
    const { published, received, dropped, missed, invalid } = this.#counts
    // A gap shows only at the next message, whereas the stream reports at once.
    return {
      published,
      received,
      dropped: dropped + this.#producer.stats.dropped,
      missed: Math.max(missed, this.#consumer.stats.dropped),
      invalid,
    }
  }

  publish(subject: string, value: unknown): void {
    this.#assertOpen()
    subjectTokens('subject', subject)
    const bytes = this.#parts.codec.encode(value)
    if (bytes.length > MAX_VALUE_BYTES)
      throw new MosaikError('ERR_TOO_LARGE', `the value has ${bytes.length} bytes; at most ${MAX_VALUE_BYTES} can be published`, {
        datum: value,
      })
    this.#burst.messages += 1
    this.#burst.bytes += bytes.length
    this.#lastSend = this.#producer
      .send([subject, bytes, this.#publisher, this.#counts.published++])
      .catch((error: unknown) => this.#count('dropped', 1, () => `messages were not sent. Cause: ${renderError(error).message}`))
  }

  backpressure(): Promise<void> | undefined {
    if (this.#burst.messages >= BURST.messages || this.#burst.bytes >= BURST.bytes)
      this.#pause ??= this.#catchUp().then(() => (this.#pause = undefined))
    return this.#pause
  }

  subscribe(pattern: string, call: (value: unknown, subject: string) => unknown, options?: unknown): Disposable {
    this.#assertOpen()
    refuseRestrictions('pubSub.subscribe', options)
    const tokens = subjectTokens('pattern', pattern)
    check.callback('listener', call ?? null)
    const listener: SubjectListener = { call: bindContext(call) }
    this.#listeners.add(tokens, listener)
    return {
      [Symbol.dispose]: () => {
        listener.call = undefined
        this.#listeners.delete(tokens, listener)
      },
    }
  }

  /** Resolves when the first messages, which wait for the other nodes to subscribe, have left. Undefined if none waits. */
  heldMessages(): Promise<void> | undefined {
    return this.#producer.sendsSettled()
  }

  close(): Promise<void> {
    return this.#closing.run(async () => {
      this.peers.close()
      const held = this.heldMessages()
      if (held !== undefined) await held
      this.#parts.onClose()
      await Promise.all([this.#consumer.close(), this.#producer.close()])
    })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #catchUp(): Promise<void> {
    this.#burst = { messages: 0, bytes: 0 }
    await this.#lastSend
    const slice = timeSlice(this.#parts.context.clock)
    if (slice.isOver) await slice.next()
    await this.#producer.caughtUp()
  }

  async #dispatch(): Promise<void> {
    const slice = timeSlice(this.#parts.context.clock)
    for await (const item of this.#consumer) {
      const [subject, bytes, publisher, number] = item as Envelope
      this.#follow(publisher, number)
      const listeners = this.#listeners.match(subject.split('.'))
      const decoded = listeners.length === 0 ? undefined : this.#decode(bytes)
      if (decoded === undefined) continue
      for (const [i, listener] of listeners.entries()) {
        if (i > 0 && slice.isOver) await slice.next()
        if (!this.#closing.hasBegun) void this.#call(listener, decoded.value, subject)
      }
    }
  }

  async #call({ call }: SubjectListener, value: unknown, subject: string): Promise<void> {
    try {
      await call?.(value, subject)
    } catch (error) {
      this.#parts.context.logger.error('a listener of %s failed on the subject %j: %o', this.#parts.name, subject, error)
    }
  }

  #decode(bytes: Uint8Array): { readonly value: unknown } | undefined {
    try {
      return { value: this.#parts.codec.decode(bytes) }
    } catch (error) {
      this.#count(
        'invalid',
        1,
        () => `messages did not match its type; use the same definition on all nodes\nCause: ${renderError(error).message}`,
      )
      return undefined
    }
  }

  #follow(publisher: number, number: number): void {
    const last = this.#lastNumbers
    const gap = number - 1 - (last.get(publisher) ?? number)
    last.delete(publisher)
    if (last.set(publisher, number).size > MAX_PUBLISHERS) last.delete(last.keys().next().value as number)
    this.#counts.received++
    if (gap > 0) this.#count('missed', gap, () => `messages were missed while this node was cut off or too slow; ${STORE_THEM}`)
  }

  /** Adds to a count of losses, and warns whenever it reaches another power of ten. */
  #count(name: 'dropped' | 'missed' | 'invalid', by: number, what: () => string): void {
    const before = this.#counts[name]
    const after = (this.#counts[name] += by)
    if (before === 0 || String(after).length > String(before).length)
      this.#parts.context.logger.warn('%s: %d %s', this.#parts.name, after, what())
  }

  #updatePeers(): void {
    if (this.#closing.hasBegun) return
    const peers = connectedPeersOf(this.#producer.consumers).intersection(connectedPeersOf(this.#consumer.producers))
    peers.delete(this.#parts.context.endpoint.id)
    if (peers.symmetricDifference(this.peers.value).size > 0) this.peers.set(peers)
  }

  #assertOpen(): void {
    if (this.#closing.hasBegun) throw closedError(this.#parts.name)
  }
}

function connectedPeersOf(channels: readonly ChannelInfo[]): Set<PeerId> {
  return new Set(channels.filter(({ state }) => state === 'connected').map(({ peerId }) => peerId))
}
