import { createWatch, type WatchSource } from '../../async/watch.ts'
import { MosaikError } from '../../check/error.ts'
import type { PeerId } from '../../id/types.ts'
import type { Logger } from '../../log/logger.ts'
import type { Counter, Metrics } from '../../metrics/metrics.ts'
import { type Gossip, type GossipTopic, type GossipVerdict, MAX_GOSSIP_BYTES } from '../../net/gossip.ts'
import type { Prng } from '../../random/prng.ts'
import type { Clock } from '../../time/clock.ts'
import type { ConnectionEnd, GossipControl, GossipMessage } from './connection.ts'
import { GossipMesh } from './gossip-mesh.ts'
import { digestBytes } from './trace.ts'

const SEEN_MS = 120_000
const PRUNE_MS = 1000
const MAX_SEEN = 10_000
/** Size of a message's id in `ihave` and `iwant`. */
const MESSAGE_ID_BYTES = 22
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
  readonly mesh: GossipMesh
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
  readonly prng: Prng
  readonly logger: Logger
  readonly metrics: Metrics
}

/** Simulates gossipsub with its duplicates. A node publishes to all its peers in a topic, and forwards to those in its mesh. */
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
    const mesh = new GossipMesh(this.#context.clock, this.#context.prng, (end, control) => sendControl(end, topic, control))
    const subscription: Subscription = {
      receive,
      mesh,
      neighbours: createWatch<ReadonlySet<PeerId>>(new Set()),
      seen: new Map(),
      prunedAt: 0,
    }
    this.#joined.set(topic, subscription)
    for (const [end, topics] of this.#ends) {
      sendControl(end, topic, { kind: 'join' })
      if (topics.has(topic)) mesh.add(end)
    }
    this.#updateNeighbours(topic)
    return {
      neighbours: subscription.neighbours,
      publish: (data) => this.#publish(topic, subscription, data),
      leave: () => this.#leave(topic, subscription),
    }
  }

  onConnected(end: ConnectionEnd): void {
    this.#ends.set(end, new Set())
    for (const topic of this.#joined.keys()) sendControl(end, topic, { kind: 'join' })
  }

  onGone(end: ConnectionEnd): void {
    for (const topic of this.#ends.get(end) ?? []) this.onControl(end, topic, { kind: 'leave' })
    this.#ends.delete(end)
  }

  onControl(end: ConnectionEnd, topic: string, control: GossipControl): void {
    const [topics, subscription] = [this.#ends.get(end), this.#joined.get(topic)]
    if (topics === undefined) return
    switch (control.kind) {
      case 'join':
        if (topics.size >= MAX_TOPICS) return
        topics.add(topic)
        subscription?.mesh.add(end)
        return this.#updateNeighbours(topic)
      case 'leave':
        topics.delete(topic)
        subscription?.mesh.remove(end)
        return this.#updateNeighbours(topic)
      case 'graft':
        return subscription?.mesh.onGraft(end)
      case 'prune':
        return subscription?.mesh.onPrune(end)
      case 'ihave': {
        const messages = control.messages.filter(({ key }) => subscription?.seen.has(key) === false)
        if (messages.length > 0) sendControl(end, topic, { kind: 'iwant', messages })
        return
      }
      case 'iwant':
        for (const message of control.messages) this.#send(end, topic, message)
    }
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
    if (verdict === 'accept') this.#forward(topic, subscription.mesh, message, end)
  }

  close(): void {
    for (const [topic, subscription] of [...this.#joined]) this.#leave(topic, subscription)
  }

  #publish(topic: string, subscription: Subscription, data: Uint8Array): void {
    if (data.length > MAX_GOSSIP_BYTES) {
      throw new MosaikError('ERR_TOO_LARGE', `the gossip message has ${data.length} bytes; the limit is ${MAX_GOSSIP_BYTES}`)
    }
    const message = gossipMessageOf(data)
    if (this.#joined.get(topic) !== subscription || !this.#isNew(subscription, message.key)) return
    for (const [end, topics] of this.#ends) if (topics.has(topic)) this.#send(end, topic, message)
  }

  #leave(topic: string, subscription: Subscription): void {
    if (this.#joined.get(topic) !== subscription) return
    this.#joined.delete(topic)
    subscription.mesh.close()
    subscription.neighbours.close(new MosaikError('ERR_CLOSED', `this node has left the gossip topic ${topic}`))
    for (const end of this.#ends.keys()) sendControl(end, topic, { kind: 'leave' })
  }

  #forward(topic: string, mesh: GossipMesh, message: GossipMessage, origin: ConnectionEnd): void {
    for (const end of mesh.peers) if (end !== origin) this.#send(end, topic, message)
    mesh.offerLater(message)
  }

  #send(end: ConnectionEnd, topic: string, message: GossipMessage): void {
    const { data, digest } = message
    if (end.gossipBytes + data.length > MAX_IN_FLIGHT_BYTES) return this.#context.metrics.counter('mosaik.gossip.dropped').add()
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

function sendControl(end: ConnectionEnd, topic: string, control: GossipControl): void {
  const bytes = 'messages' in control ? new Uint8Array(control.messages.length * MESSAGE_ID_BYTES) : undefined
  end.send({
    kind: control.kind,
    order: end.gossipOrder,
    bytes,
    digest: 0,
    deliver: (far) => far.endpoint.onGossipControl(far, topic, control),
  })
}

function gossipMessageOf(given: Uint8Array): GossipMessage {
  const data = new Uint8Array(given)
  const digest = digestBytes(data)
  return { data, digest, key: `${data.length} ${digest} ${digestBytes(data, SECOND_OFFSET)}` }
}
