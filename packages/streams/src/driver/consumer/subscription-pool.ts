import type { ByteStream, PeerId, StreamId } from '@mosaik/core'
import { localPair } from '@mosaik/core/internal'
import type { EncodedCriteria } from '../../wire/criteria.ts'
import { STREAMS_PROTOCOL } from '../../wire/protocol.ts'
import type { StreamsContext } from '../context.ts'
import { HandshakeLimiter } from './handshake-limiter.ts'
import { type Subscriber, Subscription } from './subscription.ts'

/**
 * The subscriptions that this node holds at producers. Local consumers share a subscription if they have the same
 * producer, stream and `where` filter.
 */
export class SubscriptionPool {
  readonly #context: StreamsContext
  readonly #acceptLocal: (stream: ByteStream) => void
  readonly #handshakes: HandshakeLimiter
  readonly #live = new Map<string, Subscription>()

  /**
   * `acceptLocal` is called when this node subscribes to its own producer. It receives the producer's end of the
   * in-process byte stream.
   */
  constructor(context: StreamsContext, acceptLocal: (stream: ByteStream) => void) {
    this.#context = context
    this.#acceptLocal = acceptLocal
    this.#handshakes = new HandshakeLimiter(context.clock)
  }

  /** Adds the subscriber to the matching subscription, and starts one if none exists. */
  join(subscriber: Subscriber, producer: PeerId, stream: StreamId, where: EncodedCriteria | undefined): Subscription {
    const key = `${producer} ${stream} ${where?.key ?? ''}`
    const live = this.#live.get(key)
    if (live !== undefined) {
      live.join(subscriber)
      return live
    }
    const started: Subscription = new Subscription({
      context: this.#context,
      producer,
      stream,
      where,
      handshakes: this.#handshakes,
      open: (signal) => this.#open(producer, signal),
      onEnded: () => {
        if (this.#live.get(key) === started) this.#live.delete(key)
      },
    })
    this.#live.set(key, started)
    started.join(subscriber)
    void started.run()
    return started
  }

  async #open(producer: PeerId, signal: AbortSignal): Promise<ByteStream> {
    const { endpoint, clock } = this.#context
    if (producer !== endpoint.id) {
      const entry = this.#context.entryOf(producer)
      if (entry !== undefined) endpoint.learn(producer, entry.addresses)
      return endpoint.open(producer, STREAMS_PROTOCOL, { signal })
    }
    const { dialer, acceptor } = localPair(endpoint.id, STREAMS_PROTOCOL, clock)
    this.#acceptLocal(acceptor)
    return dialer
  }
}
