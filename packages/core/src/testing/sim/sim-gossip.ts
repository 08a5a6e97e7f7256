import { createWatch, type WatchSource } from '../../async/watch.ts'
import { MosaikError } from '../../check/error.ts'
import type { PeerId } from '../../id/types.ts'
import type { Logger } from '../../log/logger.ts'
import type { Counter, Metrics } from '../../metrics/metrics.ts'
import { type Gossip, type GossipTopic, type GossipVerdict, MAX_GOSSIP_BYTES } from '../../net/gossip.ts'
import type { Clock } from '../../time/clock.ts'
import type { ConnectionEnd, GossipMessage } from './connection.ts'
import { digestBytes } from './trace.ts'

const SEEN_MS = 120_000
const PRUNE_MS = 1000
const MAX_SEEN = 10_000
const SECOND_OFFSET = 0x9747b28c
/** Maximum number of topics tracked per connected peer. Further topics are ignored. */
const MAX_TOPICS = 1000
/**
 * Maximum number of gossip bytes in flight to one peer. Messages above the limit are dropped, and counted in the metric
 * `mosaik.gossip.dropped`.
 */
const MAX_IN_FLIGHT_BYTES = 4 * 1024 * 1024

interface Subscription {
  readonly receive: (data: Uint8Array, from: PeerId) => GossipVerdict
  readonly neighbours: WatchSource<ReadonlySet<PeerId>>
  /**
   * The gossip messages already received, oldest first. Maps each message's deduplication key to the time when it was
   * seen.
   */
  readonly seen: Map<string, number>
  /** Time at which expired keys were last removed from `seen`. */
  prunedAt: number
}

export interface GossipContext {
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
}

/** Simulates gossip by flooding: each message is forwarded once to every connected peer that has joined its topic. */
export class SimGossip implements Gossip {
  readonly #context: GossipContext
  readonly #joined = new Map<string, Subscription>()
  /** The topics that each connected peer has joined. */
  readonly #ends = new Map<ConnectionEnd, Set<string>>()
  readonly #received: Readonly<Record<GossipVerdict, Counter>>

  constructor(context: GossipContext) {
    this.#context = context
    const received = (verdict: GossipVerdict): Counter => context.metrics.counter('mosaik.gossip.received', { verdict })
    this.#received = { accept: received('accept'), ignore: received('ignore'), reject: received('reject') }
  }

  join(topic: string, receive: Subscription['receive']): GossipTopic {
    if (this.#joined.has(topic)) throw new MosaikError('ERR_ALREADY_EXISTS', `the gossip topic ${topic} has already been joined`)
    const subscription: Subscription = { receive, neighbours: createWatch<ReadonlySet<PeerId>>(new Set()), seen: new Map(), prunedAt: 0 }
    this.#joined.set(topic, subscription)
    for (const end of this.#ends.keys()) this.#sendTopic(end, topic, true)
    this.#updateNeighbours(topic)
    return {
      neighbours: subscription.neighbours,
      publish: (data) => this.#publish(topic, subscription, data),
      leave: () => this.#leave(topic, subscription),
    }
  }

  onConnected(end: ConnectionEnd): void {
    this.#ends.set(end, new Set())
    for (const topic of this.#joined.keys()) this.#sendTopic(end, topic, true)
  }

  onGone(end: ConnectionEnd): void {
    const topics = this.#ends.get(end)
    this.#ends.delete(end)
    for (const topic of topics ?? []) this.#updateNeighbours(topic)
  }

  onTopic(end: ConnectionEnd, topic: string, joined: boolean): void {
    const topics = this.#ends.get(end)
    if (topics === undefined) return
    if (!joined) topics.delete(topic)
    else if (topics.size < MAX_TOPICS) topics.add(topic)
    this.#updateNeighbours(topic)
  }

  hasSeen(topic: string, { key }: GossipMessage): boolean {
    return this.#joined.get(topic)?.seen.has(key) === true
  }

  onGossip(end: ConnectionEnd, topic: string, message: GossipMessage): void {
    const subscription = this.#joined.get(topic)
    if (subscription === undefined || !this.#isNew(subscription, message.key)) return
    let verdict: GossipVerdict = 'ignore'
    try {
      verdict = subscription.receive(message.data.slice(), end.remotePeer)
    } catch (error) {
      this.#context.logger.error('the receiver of the gossip topic %s threw: %o', topic, error)
    }
    this.#received[verdict].add()
    if (verdict === 'accept') this.#spread(topic, message, end)
  }

  close(): void {
    for (const [topic, subscription] of [...this.#joined]) this.#leave(topic, subscription)
  }

  #publish(topic: string, subscription: Subscription, data: Uint8Array): void {
    if (data.length > MAX_GOSSIP_BYTES) {
      throw new MosaikError('ERR_TOO_LARGE', `the gossip message has ${data.length} bytes; the limit is ${MAX_GOSSIP_BYTES}`)
    }
    const message = gossipMessageOf(data)
    if (this.#joined.get(topic) === subscription && this.#isNew(subscription, message.key)) this.#spread(topic, message, undefined)
  }

  #leave(topic: string, subscription: Subscription): void {
    if (this.#joined.get(topic) !== subscription) return
    this.#joined.delete(topic)
    subscription.neighbours.close(new MosaikError('ERR_CLOSED', `this node has left the gossip topic ${topic}`))
    for (const end of this.#ends.keys()) this.#sendTopic(end, topic, false)
  }

  #spread(topic: string, message: GossipMessage, origin: ConnectionEnd | undefined): void {
    const { data, digest } = message
    for (const [end, topics] of this.#ends) {
      // Skip peers that have already seen the message. In a large network, most simulation events would otherwise be
      // such duplicates.
      if (end === origin || !topics.has(topic) || end.other.endpoint.hasSeen(topic, message)) continue
      if (end.gossipBytes + data.length > MAX_IN_FLIGHT_BYTES) {
        this.#context.metrics.counter('mosaik.gossip.dropped').add()
        continue
      }
      end.gossipBytes += data.length
      end.send({
        kind: 'gossip',
        order: end.gossipOrder,
        bytes: data,
        digest,
        deliver: (far) => {
          end.gossipBytes -= data.length
          far.endpoint.onGossip(far, topic, message)
        },
      })
    }
  }

  #sendTopic(end: ConnectionEnd, topic: string, joined: boolean): void {
    end.send({ kind: joined ? 'join' : 'leave', order: end.gossipOrder, deliver: (far) => far.endpoint.onTopic(far, topic, joined) })
  }

  /** Returns true if the message has not been seen in the last two minutes, and marks it as seen. */
  #isNew(subscription: Subscription, content: string): boolean {
    const { seen } = subscription
    const now = this.#context.clock.monotonic()
    if (seen.size >= MAX_SEEN || now - subscription.prunedAt >= PRUNE_MS) {
      subscription.prunedAt = now
      for (const [key, at] of seen) {
        if (now - at < SEEN_MS && seen.size < MAX_SEEN) break
        seen.delete(key)
      }
    }
    if (seen.has(content)) return false
    seen.set(content, now)
    return true
  }

  #updateNeighbours(topic: string): void {
    const subscription = this.#joined.get(topic)
    if (subscription === undefined) return
    const peers = new Set<PeerId>()
    for (const [end, topics] of this.#ends) if (topics.has(topic)) peers.add(end.remotePeer)
    const before = subscription.neighbours.value
    if (peers.size !== before.size || [...peers].some((peer) => !before.has(peer))) subscription.neighbours.set(peers)
  }
}

function gossipMessageOf(given: Uint8Array): GossipMessage {
  const data = new Uint8Array(given)
  const digest = digestBytes(data)
  return { data, digest, key: `${data.length} ${digest} ${digestBytes(data, SECOND_OFFSET)}` }
}
