import { once } from 'node:events'
import type { GossipSub } from '@libp2p/gossipsub'
import type { Connection, Libp2p, Stream } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import {
  createMetrics,
  createWatch,
  isAddress,
  isPeerId,
  joinAddress,
  MosaikError,
  peerIdOf,
  signWith,
  splitAddress,
  uniqueId,
} from 'mosaik/core'
import type { ByteStream, Endpoint, Gossip, NetworkId, PeerId, Rendezvous, SecretKey, WaitOptions } from 'mosaik/core'
import { systemClock, systemLogger, systemPrng } from 'mosaik/core/system'
import { gossipOn } from './libp2p-gossip.ts'
import { byteStream } from './libp2p-stream.ts'

type Node = Libp2p<{ pubsub: GossipSub }>

/**
 * The program owns the node's connections. For Mosaik, a peer is connected while a stream of this protocol is open, so
 * Mosaik can disconnect a peer without disturbing the program's own protocols.
 */
const PRESENCE = '/presence/1.0'
const STREAM_LIMITS = { maxInboundStreams: 512, maxOutboundStreams: 512 }
const MAX_KNOWN_PEERS = 16_384
const DIAL_MS = 10_000
const CLOSE_MS = 2_000

/** Returns an endpoint on a running libp2p node, whose Ed25519 key is `key`. Closing it leaves the node running. */
export function libp2pEndpoint(node: Node, network: string, key: SecretKey): Endpoint {
  if (node.peerId.toString() === peerIdOf(key)) return new Libp2pEndpoint(node, network, key)
  throw new MosaikError('ERR_INVALID_OPTION', `key belongs to ${peerIdOf(key)}; pass the key of the node ${node.peerId.toString()}`)
}

class Libp2pEndpoint implements Endpoint {
  readonly id: PeerId
  readonly networkId: NetworkId
  readonly gossip: Gossip
  readonly sign: Endpoint['sign']
  readonly addressesWatch = createWatch<readonly string[]>([])
  readonly connections = createWatch<ReadonlySet<PeerId>>(new Set())
  readonly online = createWatch(false)
  readonly clock = systemClock
  readonly prng = systemPrng
  readonly logger = systemLogger
  readonly metrics = createMetrics()
  readonly rendezvous: Rendezvous = {
    join: () => Promise.reject(new MosaikError('ERR_UNSUPPORTED', 'this endpoint has no DHT; pass bootstrap addresses')),
    onLocalPeer: () => () => {},
  }

  readonly #node: Node
  /** The start of all protocols and topics, which keeps networks apart. */
  readonly #prefix: string
  readonly #closed = new AbortController()
  readonly #known = new Map<string, readonly string[]>()
  readonly #protocols = new Set<string>()
  readonly #streams = new Map<Stream, ByteStream>()

  constructor(node: Node, network: string, key: SecretKey) {
    this.#node = node
    this.id = peerIdOf(key)
    this.networkId = uniqueId(network)
    this.#prefix = `/${this.networkId}`
    this.sign = (bytes) => signWith(key, bytes)
    this.gossip = gossipOn(node.services.pubsub, this.#prefix, this.#closed.signal)
    const readAddresses = (): void => this.addressesWatch.set(node.getMultiaddrs().map(String))
    node.addEventListener('self:peer:update', readAddresses, { signal: this.#closed.signal })
    readAddresses()
    this.handle(PRESENCE, () => {})
  }

  get addresses(): readonly string[] {
    return this.addressesWatch.value
  }

  connect(to: string, options?: WaitOptions): Promise<PeerId> {
    return this.#reach(to, options, async (connection) => peerOf(connection))
  }

  open(to: string, protocol: string, options?: WaitOptions): Promise<ByteStream> {
    return this.#reach(to, options, (connection, signal) => this.#newStream(connection, protocol, signal))
  }

  async disconnect(peer: PeerId): Promise<void> {
    for (const stream of this.#streamsOf(peer)) stream.abort()
  }

  release(peer: PeerId): void {
    if (this.#streamsOf(peer).every(({ protocol, direction }) => protocol === PRESENCE && direction === 'outbound'))
      void this.disconnect(peer)
  }

  learn(peer: PeerId, addresses: readonly string[]): void {
    this.#known.delete(peer)
    this.#known.set(peer, addresses)
    if (this.#known.size > MAX_KNOWN_PEERS) this.#known.delete(this.#known.keys().next().value!)
  }

  handle(protocol: string, accept: (stream: ByteStream) => void): void {
    if (this.#protocols.has(protocol)) throw new MosaikError('ERR_ALREADY_EXISTS', `${protocol} already has a handler`)
    this.#protocols.add(protocol)
    this.#node
      .handle(this.#prefix + protocol, (stream, connection) => accept(this.#adopt(stream, connection, protocol)), STREAM_LIMITS)
      .catch((error: unknown) => this.logger.error('cannot handle %s: %s', protocol, error))
  }

  unhandle(protocol: string): void {
    this.#protocols.delete(protocol)
    this.#node.unhandle(this.#prefix + protocol).catch((error: unknown) => this.logger.error('cannot remove %s: %s', protocol, error))
  }

  async close(): Promise<void> {
    this.#closed.abort(new MosaikError('ERR_CLOSED', 'the endpoint is closed'))
    for (const protocol of this.#protocols) this.unhandle(protocol)
    // A stream that this side has ended may still have data under way.
    const ended = [...this.#streams.keys()].filter(({ writeStatus }) => writeStatus !== 'writable')
    await Promise.allSettled(ended.map((stream) => once(stream, 'close', { signal: AbortSignal.timeout(CLOSE_MS) })))
    for (const stream of this.#streams.values()) stream.abort()
    for (const watch of [this.connections, this.addressesWatch, this.online]) watch.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** Calls `use` with a connection to a peer of this network, and translates libp2p's errors. */
  async #reach<T>(
    to: string,
    options: WaitOptions | undefined,
    use: (connection: Connection, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    if (!isPeerId(to) && !isAddress(to)) throw new MosaikError('ERR_INVALID_OPTION', `'${to}' is neither a multiaddr nor a peer id`)
    const cancelled = AbortSignal.any([this.#closed.signal, ...(options?.signal ? [options.signal] : [])])
    const deadline = AbortSignal.timeout(DIAL_MS)
    const signal = AbortSignal.any([cancelled, deadline])
    try {
      signal.throwIfAborted()
      const connection = await this.#dial(to, signal)
      if (!this.connections.value.has(peerOf(connection))) {
        await this.#newStream(connection, PRESENCE, signal).catch((error: Error) => {
          throw error.name === 'UnsupportedProtocolError' ? new MosaikError('ERR_DIFFERENT_NETWORK', `${to} is not in this network`) : error
        })
      }
      return await use(connection, signal)
    } catch (cause) {
      cancelled.throwIfAborted()
      if (MosaikError.is(cause)) throw cause
      throw new MosaikError(deadline.aborted ? 'ERR_TIMEOUT' : 'ERR_UNREACHABLE', `cannot reach ${to}: ${String(cause)}`, { cause })
    }
  }

  async #dial(to: string, signal: AbortSignal): Promise<Connection> {
    const peer = isPeerId(to) ? to : splitAddress(to).peerId
    const addresses = to === peer ? (this.#known.get(peer) ?? []).map((each) => joinAddress(splitAddress(each).address, peer)) : [to]
    const connection = await this.#node.dial(addresses.length > 0 ? addresses.map((each) => multiaddr(each)) : peerIdFromString(to), {
      signal,
    })
    if (peer !== undefined && peer !== peerOf(connection)) throw new Error(`the peer there is ${peerOf(connection)}`)
    return connection
  }

  async #newStream(connection: Connection, protocol: string, signal: AbortSignal): Promise<ByteStream> {
    return this.#adopt(await connection.newStream(this.#prefix + protocol, { ...STREAM_LIMITS, signal }), connection, protocol)
  }

  #adopt(stream: Stream, connection: Connection, protocol: string): ByteStream {
    const peer = peerOf(connection)
    const adopted = byteStream(stream, peer, protocol)
    const track = (): void => {
      if (stream.status === 'open') this.#streams.set(stream, adopted)
      else this.#streams.delete(stream)
      if (protocol !== PRESENCE) return
      const present = this.#streams.values().filter((each) => each.protocol === PRESENCE)
      this.connections.set(new Set(present.map(({ peerId }) => peerId)))
    }
    if (this.#closed.signal.aborted) adopted.abort()
    stream.addEventListener('close', track)
    track()
    return adopted
  }

  #streamsOf(peer: PeerId): ByteStream[] {
    return [...this.#streams.values()].filter(({ peerId }) => peerId === peer)
  }
}

function peerOf(connection: Connection): PeerId {
  return connection.remotePeer.toString() as PeerId
}
