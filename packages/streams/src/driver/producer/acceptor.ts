import { CloseReasons, createLink, MosaikError, networkProof } from '@mosaik/core'
import type { ByteStream, CloseReason, Link, PeerId } from '@mosaik/core'
import { createInboundGate } from '@mosaik/core/internal'
import type { PeerEntry } from '@mosaik/discovery'
import type { PeerRequirements } from '@mosaik/discovery/internal'
import { readWhere } from '../../wire/criteria.ts'
import { decodeSubscribe, type Subscribe } from '../../wire/messages.ts'
import { MAX_SUBSCRIBE_BYTES, PENDING_HANDSHAKES, StreamCloseReasons, TOO_MANY_FILTERS } from '../../wire/protocol.ts'
import type { StreamsContext } from '../context.ts'
import { type StreamProducer, subscriptionKey } from './producer.ts'

/** Thrown during admission to refuse the subscription with a close reason. */
class Refusal extends Error {
  readonly reason: CloseReason
  readonly producer: StreamProducer | undefined

  constructor(reason: CloseReason, detail?: string, producer?: StreamProducer) {
    super(detail ?? reason.name)
    this.reason = detail === undefined ? reason : { ...reason, detail }
    this.producer = producer
  }
}

/**
 * Checks incoming subscribe requests, and hands the accepted ones to the stream's producer. A limited number of
 * requests are checked concurrently; further ones are refused.
 */
export class SubscriptionAcceptor {
  readonly #context: StreamsContext
  readonly #producerOf: (subscribe: Subscribe) => StreamProducer | undefined
  readonly #pending = createInboundGate(PENDING_HANDSHAKES)

  constructor(context: StreamsContext, producerOf: (subscribe: Subscribe) => StreamProducer | undefined) {
    this.#context = context
    this.#producerOf = producerOf
  }

  /** Accepts an inbound stream. Never throws: the stream becomes a subscription, or is closed with a reason. */
  accept(stream: ByteStream): void {
    const { clock, endpoint } = this.#context
    const link = createLink(stream, { clock, maxMessageBytes: MAX_SUBSCRIBE_BYTES, metrics: endpoint.metrics })
    const leave = this.#pending.enter(link.peerId)
    if (leave === undefined) {
      this.#context.metrics.rejected.add()
      void link.close({ ...CloseReasons.TooManyRequests, detail: 'this node is already checking its maximum number of subscribe requests' })
      return
    }
    void this.#admit(link)
      .catch((error: unknown) => this.#refuse(link, error))
      .finally(leave)
  }

  async #admit(link: Link): Promise<void> {
    const subscribe = decodeSubscribe(await link.receive())
    const matches = readWhere(subscribe.criteria)
    const { endpoint } = this.#context
    if (subscribe.proof !== networkProof(endpoint.networkId, link.peerId, endpoint.id)) throw new Refusal(CloseReasons.DifferentNetwork)
    if (this.#context.entryOf(link.peerId) === undefined) await this.#context.sync(link.peerId)
    this.#known(link.peerId)
    const producer = this.#offered(link, subscribe)
    const { rules } = producer.settings
    await this.#context.measured(rules, link.peerId)
    if (this.#isOutdated(link.peerId, subscribe, rules)) await this.#context.sync(link.peerId)
    // There is no `await` below, so the peer's catalog entry cannot change between checking it and adding the
    // subscription.
    if (link.ended !== undefined) return
    const entry = this.#known(link.peerId)
    const decision = this.#context.checkPeer(rules, entry)
    if (this.#offered(link, subscribe) !== producer)
      throw new Refusal(StreamCloseReasons.StreamNotFound, 'the producer was closed while the request was being checked')
    if (!decision.allowed) {
      producer.dismiss(entry, subscribe, decision.reason)
      throw new Refusal(decision.reason, undefined, producer)
    }
    const admitted = producer.admit({ link, entry, subscribe, matches, until: decision.until })
    if (!admitted) throw new Refusal(StreamCloseReasons.NotKept, undefined, producer)
    this.#context.metrics.accepted.add()
  }

  /** Returns the catalog entry of the subscribing peer. Throws a `Refusal` if the peer is not in the catalog. */
  #known(peerId: PeerId): PeerEntry {
    const entry = this.#context.entryOf(peerId)
    if (entry === undefined)
      throw new Refusal(CloseReasons.UnknownPeer, 'the subscribing peer is not in the catalog, even after a catalog sync with it')
    return entry
  }

  /**
   * Returns the producer of the requested stream. Throws a `Refusal` if there is none, or if it cannot take another
   * subscription.
   */
  #offered(link: Link, subscribe: Subscribe): StreamProducer {
    const producer = this.#producerOf(subscribe)
    if (producer === undefined) throw new Refusal(StreamCloseReasons.StreamNotFound)
    const capacity = producer.hasCapacity(this.#known(link.peerId), subscriptionKey(link.peerId, subscribe))
    if (capacity === 'no')
      throw new Refusal(
        StreamCloseReasons.NoCapacity,
        `the producer has reached maxConsumers (${producer.settings.maxConsumers})`,
        producer,
      )
    if (capacity === 'yes') return producer
    throw new Refusal(CloseReasons.TooManyRequests, TOO_MANY_FILTERS, producer)
  }

  /**
   * Whether a catalog sync might get a refused peer admitted. That is the case if both of these hold:
   * - This node's copy of the peer's catalog entry fails the `require` rules or the ticket checks.
   * - The peer's request shows that a newer version of that entry exists.
   */
  #isOutdated(peerId: PeerId, { version }: Subscribe, rules: PeerRequirements): boolean {
    const entry = this.#known(peerId)
    return peerId !== this.#context.endpoint.id && entry.updatedAt < version && !this.#context.allows(rules, entry)
  }

  #refuse(link: Link, error: unknown): void {
    const reason = reasonOf(error)
    if (error instanceof Refusal && error.producer !== undefined) error.producer.rejected()
    if (link.ended === undefined) {
      this.#context.metrics.rejected.add()
      this.#context.logger.debug('refused a subscription from %s: %s %s', link.peerId, reason.name, reason.detail ?? '')
    }
    void link.close(reason)
  }
}

function reasonOf(error: unknown): CloseReason {
  if (error instanceof Refusal) return error.reason
  if (MosaikError.is(error, 'ERR_CLOSED')) return CloseReasons.Cancelled // the link closed during the checks
  return { ...CloseReasons.ProtocolViolation, detail: error instanceof Error ? error.message : String(error) }
}
