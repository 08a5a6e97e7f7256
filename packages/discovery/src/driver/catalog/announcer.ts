import { type Endpoint, type GossipTopic, type GossipVerdict, MosaikError, type PeerId, sleep } from '@mosaik/core'
import { type Head, keyOf, type Statement } from '../../logic/catalog/statement.ts'
import { ringPosition } from '../../logic/ring-neighbours.ts'
import { jittered, nextRenewalSlot, renewAfter } from '../../logic/schedule.ts'
import { MAX_ANNOUNCED_BYTES } from '../../wire/limits.ts'
import { announceTopic } from '../../wire/protocols.ts'
import { decodeAnnouncement, encodeAnnouncement, isOf, type WireStatement } from '../../wire/statement.ts'
import { forEachValue, type DiscoveryContext } from '../context.ts'

/** Lower bound on the announce interval after jitter has been applied, in ms. */
const MIN_TICK_MS = 5
/**
 * Shortest time between two announcements of this node's entry, ms. It keeps a program that toggles a tag in a loop
 * from flooding the gossip topic.
 */
const GAP_MS = 100

/**
 * Publishes and receives announcements on the network's gossip topic. With an announcement, a node publishes a new
 * version of its catalog entry, or says that it is leaving.
 *
 * An announcement always carries a small signed part, called the head. The entry's content (its details) is included
 * only if it is short and has changed. If it is not included, receivers that lack it fetch it separately.
 */
export class Announcer {
  /**
   * Called when this node still has to fetch the content of an announced entry. `head` is the entry's signed part,
   * already verified. `from` is the peer that delivered the announcement.
   */
  onUnfetched: (head: Head, from: PeerId) => void = () => {}
  /** Called when this node gains a gossip neighbour after having had none. */
  onFirstNeighbour: () => void = () => {}
  onNeighbour: (peer: PeerId) => void = () => {}
  onNeighbours: (neighbours: ReadonlySet<PeerId>) => void = () => {}
  /** Called once per announce interval. */
  onTick: () => void = () => {}
  readonly #node: DiscoveryContext
  readonly #topic: GossipTopic
  #known: ReadonlySet<PeerId> = new Set()
  /**
   * Monotonic time at which this node's entry was last announced. If an announcement is scheduled, this is the future
   * time at which it will be sent.
   */
  #ownAt = Number.NEGATIVE_INFINITY
  readonly #position: number
  #cancelRenewal = (): void => {}
  /** Digest of the entry content that was last announced. While it is unchanged, announcements omit the content. */
  #announcedDetails: string | undefined

  constructor(node: DiscoveryContext) {
    const { endpoint } = node
    this.#node = node
    this.#position = ringPosition(keyOf(endpoint.id))
    this.#topic = join(endpoint, (data, from) => this.#receive(data, from))
    node.scope.add(() => this.#topic.leave())
    node.scope.add(() => this.#cancelRenewal())
  }

  get neighbours(): ReadonlySet<PeerId> {
    return this.#topic.neighbours.value
  }

  start(): void {
    const { scope } = this.#node
    scope.spawn((signal) => forEachValue(this.#topic.neighbours, signal, (neighbours) => this.#updateNeighbours(neighbours)))
    scope.spawn((signal) => this.#tick(signal))
  }

  /**
   * Announces this node's changed entry. The rate limit may delay the announcement, which then carries the entry's
   * latest version.
   */
  announceOwn(): void {
    const { config, endpoint, state, scope } = this.#node
    if (config.hidden) return
    const now = endpoint.clock.monotonic()
    if (this.#ownAt > now) return
    const wait = Math.max(0, this.#ownAt + GAP_MS - now)
    this.#ownAt = now + wait
    if (wait === 0) return this.announce(state.statement())
    const cancel = endpoint.clock.after(wait, () => {
      forget()
      this.announce(state.statement())
    })
    const forget = scope.add(cancel)
  }

  announce({ head, details }: Statement): void {
    this.#node.metrics.announced.add()
    const isNew = details !== undefined && details.id !== this.#announcedDetails && details.bytes.length <= MAX_ANNOUNCED_BYTES
    this.#topic.publish(encodeAnnouncement(head, isNew ? details : undefined))
    if (isNew) this.#announcedDetails = details.id
  }

  #receive(data: Uint8Array, from: PeerId): GossipVerdict {
    let wire: WireStatement
    try {
      wire = decodeAnnouncement(data)
    } catch (error) {
      this.#node.metrics.refused('malformed').add()
      this.#node.log.debug('refused an announcement from %s: %s', from, MosaikError.is(error) ? error.message : error)
      return 'reject'
    }
    const [bytes, signature, details] = wire
    const { outcome, head } = this.#node.ingress.receive([bytes, signature], details)
    switch (outcome) {
      case 'unfetched':
        this.onUnfetched(head as Head, from)
        return 'accept'
      case 'taken':
      // This node already has this version of the entry; accept it anyway, so that gossip forwards it to peers that may
      // lack it.
      case 'same':
        return details === null || isOf(head as Head, details) ? 'accept' : this.#rejectDetails()
      case 'invalid':
        return 'reject'
      case 'older':
      case 'refused':
        return 'ignore'
    }
  }

  /**
   * Rejects an announcement whose entry content does not match the signed digest. If this node forwarded it, peers that
   * check the content would penalize this node.
   */
  #rejectDetails(): GossipVerdict {
    this.#node.metrics.refused('malformed').add()
    return 'reject'
  }

  #updateNeighbours(neighbours: ReadonlySet<PeerId>): void {
    const before = this.#known
    this.#known = neighbours
    this.#node.metrics.neighbours.set(neighbours.size)
    // Announce this node again if it has just gained its first gossip neighbour, because its earlier announcements
    // reached nobody. Gossip would drop a repeat of the last announcement as a duplicate, so announce a new version of
    // this node's catalog entry.
    if (before.size === 0 && neighbours.size > 0) {
      this.#announcedDetails = undefined
      this.#renew()
      this.onFirstNeighbour()
    }
    this.onNeighbours(neighbours)
    for (const peer of neighbours) if (!before.has(peer)) this.onNeighbour(peer)
  }

  async #tick(signal: AbortSignal): Promise<void> {
    const { clock, prng } = this.#node.endpoint
    const { announceInterval, announceJitter } = this.#node.config
    for (;;) {
      await sleep(clock, Math.max(MIN_TICK_MS, jittered(announceInterval, announceJitter, prng)), { signal })
      this.#renewInTime()
      this.onTick()
    }
  }

  /**
   * Renews this node's catalog entry if the renewal is due. In a large network, each node has an assigned renewal time.
   * If that time is near, this method sets a timer for it.
   */
  #renewInTime(): void {
    this.#cancelRenewal()
    const { config, endpoint, state } = this.#node
    const { announceInterval: interval, purgeAfter } = config
    const { livePeers } = state.store
    const { updatedAt } = state.own.version
    const now = endpoint.clock.now()
    const slot = nextRenewalSlot(updatedAt, interval, purgeAfter, livePeers, this.#position)
    // Compute the time until this node must renew its catalog entry.
    // - In a large network, the node renews at the time that is assigned to it, `slot`.
    // - In a small network, `slot` is undefined, and the node renews one `interval` before the renewal is due. This
    //   method then runs only once per `interval`, so waiting for its next run could be too late.
    const wait = (slot ?? updatedAt + renewAfter(interval, purgeAfter, livePeers) - interval) - now
    // Renew the entry if it is due. Also renew it if its timestamp is in the future, which means that the clock was set
    // back.
    if (wait <= 0 || now < updatedAt) this.#renew()
    else if (slot !== undefined && wait <= 2 * interval) this.#cancelRenewal = endpoint.clock.after(wait, () => this.#renewInTime())
  }

  #renew(): void {
    this.#node.state.changeOwn((own, now) => {
      own.renew(now)
      return true
    })
  }
}

function join(endpoint: Endpoint, receive: (data: Uint8Array, from: PeerId) => GossipVerdict): GossipTopic {
  try {
    return endpoint.gossip.join(announceTopic(endpoint.networkId), receive)
  } catch (cause) {
    if (!MosaikError.is(cause, 'ERR_ALREADY_EXISTS')) throw cause
    throw new MosaikError(
      'ERR_ALREADY_EXISTS',
      'this endpoint has a discovery already; use the existing discovery, or close it before creating another',
      { cause },
    )
  }
}
