import type { GossipSubComponents } from '@libp2p/gossipsub'
import type { Connection, Stream, StreamHandler, Topology } from '@libp2p/interface'
import type { Clock, Logger, Prng } from '@mosaik/core'
import { backoff } from '@mosaik/core/internal'

type Registrar = GossipSubComponents['registrar']

/** Timeout for opening a gossip stream, ms. */
const OPEN_TIMEOUT = 5_000
/**
 * Time for which a gossip stream must stay open to count as healthy, ms. When a healthy stream is lost, the backoff for
 * reopening it starts again from the shortest delay.
 */
const HEALTHY_AFTER = 30_000
const RETRY = { initial: 200, factor: 2, max: 10_000, jitter: 0.5 } as const
/**
 * Limits for inbound gossip streams that arrive before their connection has passed Mosaik's handshake, and must wait
 * for it. `PARK_TIMEOUT` is the longest wait in ms, and `MAX_PARKED` is the maximum number of waiting streams. A stream
 * that exceeds either limit is reset.
 */
const PARK_TIMEOUT = 10_000
const MAX_PARKED = 1024
/**
 * Maximum number of gossip streams per connection, in each direction. Gossip normally needs one stream per direction.
 * While that stream is being replaced, the old and the new one are both open.
 */
const MAX_STREAMS = 4

export interface GossipStreamsOptions {
  readonly registrar: Registrar
  readonly protocol: string
  /** Maximum number of bytes buffered for a slow reader. Above it, the stream is reset and reopened. */
  readonly maxBuffered: number
  readonly clock: Clock
  readonly prng: Prng
  readonly logger: Logger
}

interface Parked {
  readonly stream: Stream
  readonly connection: Connection
  readonly cancel: () => void
}

/**
 * Manages the streams of the gossipsub router, in place of libp2p's registrar:
 * - It shows the router only peers that have passed Mosaik's handshake.
 * - It opens the streams itself and hands them to the router once they are open, so that one slow peer does not delay
 *   the others.
 * - If a stream ends while its peer stays connected, it reopens the stream. The router then sends its subscriptions
 *   again.
 */
export class GossipStreams {
  /** A stand-in for libp2p's registrar, to be passed to the gossip router. */
  readonly registrar: Registrar
  readonly #options: GossipStreamsOptions
  readonly #peers = new Map<string, PeerStreams>()
  readonly #parked = new Set<Parked>()
  readonly #closed = new AbortController()
  #topology: Topology | undefined
  #accept: StreamHandler | undefined

  constructor(options: GossipStreamsOptions) {
    this.#options = options
    this.registrar = this.#facade()
  }

  /**
   * Starts accepting inbound gossip streams. A stream is not passed on until `use` has been called for its connection,
   * which marks that connection as verified.
   */
  listen(): Promise<void> {
    const limits = { maxInboundStreams: MAX_STREAMS, maxOutboundStreams: MAX_STREAMS, runOnLimitedConnection: true }
    return this.#options.registrar.handle(this.#options.protocol, (stream, connection) => this.#onStream(stream, connection), limits)
  }

  /** Moves a peer's gossip streams to its new verified connection. */
  use(peer: string, connection: Connection): void {
    let peerStreams = this.#peers.get(peer)
    if (peerStreams?.connection === connection) return
    if (peerStreams === undefined) {
      peerStreams = newPeerStreams(connection, this.#delays())
      this.#peers.set(peer, peerStreams)
    } else {
      // The peer has a newer connection. Abort the outbound gossip stream, so that it is reopened on the new connection
      // below. Otherwise it would stay on the old connection until that closes. Switching at once keeps the gossip of
      // both nodes on the same connection.
      peerStreams.connection = connection
      peerStreams.delays = this.#delays()
      takeOutbound(peerStreams)?.abort(new Error('gossip has moved to a newer connection to this peer'))
    }
    for (const entry of this.#parked) {
      if (entry.connection !== connection) continue
      entry.cancel()
      this.#parked.delete(entry)
      this.#deliver(peerStreams, entry.stream)
    }
    void this.#open(peer, peerStreams)
  }

  drop(peer: string): void {
    const peerStreams = this.#peers.get(peer)
    if (peerStreams === undefined) return
    this.#peers.delete(peer)
    release(peerStreams, 'the connection that carried this gossip stream has closed')
    void this.#topology?.onDisconnect?.(peerStreams.connection.remotePeer)
  }

  has(peer: string): boolean {
    return this.#peers.has(peer)
  }

  /**
   * Reopens the gossip streams to peers that are still connected, but that the gossip router has dropped. `known` is
   * the set of peers that the router still has.
   */
  repair(known: ReadonlySet<string>): void {
    for (const [peer, peerStreams] of this.#peers) {
      if (known.has(peer) || peerStreams.outbound === undefined) continue
      this.#options.logger.debug('the gossip router dropped %s; reopening its streams', peer)
      release(peerStreams, 'the gossip router dropped this peer')
      this.#retry(peer, peerStreams)
    }
  }

  close(): void {
    const reason = 'the gossip service is closed'
    this.#closed.abort(new Error(reason))
    for (const entry of this.#parked) {
      entry.cancel()
      entry.stream.abort(new Error(reason))
    }
    this.#parked.clear()
    for (const peerStreams of this.#peers.values()) release(peerStreams, reason)
    this.#peers.clear()
  }

  #facade(): Registrar {
    const { registrar, protocol } = this.#options
    return {
      handle: async (_protocol: string, handler: StreamHandler) => {
        this.#accept = handler
      },
      unhandle: (id: string) => registrar.unhandle(id),
      register: async (_protocol: string, topology: Topology) => {
        this.#topology = topology
        return protocol
      },
      unregister: () => {
        this.#topology = undefined
      },
    } as unknown as Registrar
  }

  #delays(): Iterator<number> {
    return backoff(RETRY, this.#options.prng)
  }

  async #open(peer: string, peerStreams: PeerStreams): Promise<void> {
    if (peerStreams.opening || peerStreams.outbound !== undefined || this.#peers.get(peer) !== peerStreams) return
    const { connection } = peerStreams
    peerStreams.opening = true
    try {
      const signal = AbortSignal.any([AbortSignal.timeout(OPEN_TIMEOUT), this.#closed.signal])
      const stream = await connection.newStream(this.#options.protocol, {
        signal,
        maxOutboundStreams: MAX_STREAMS,
        runOnLimitedConnection: true,
      })
      if (this.#peers.get(peer) !== peerStreams || peerStreams.connection !== connection)
        stream.abort(new Error('the connection was replaced while its gossip stream was being opened'))
      else this.#adopt(peer, peerStreams, stream)
    } catch (error) {
      this.#options.logger.debug('gossip stream to %s did not open: %o', peer, error)
    } finally {
      peerStreams.opening = false
    }
    if (peerStreams.outbound === undefined) this.#retry(peer, peerStreams)
  }

  /** Hands an open stream to the router. */
  #adopt(peer: string, peerStreams: PeerStreams, stream: Stream): void {
    const { clock, maxBuffered } = this.#options
    peerStreams.outbound = stream
    peerStreams.openedAt = clock.monotonic()
    stream.maxWriteBufferLength = maxBuffered
    stream.addEventListener('close', () => {
      if (peerStreams.outbound !== stream) return
      takeOutbound(peerStreams)
      if (clock.monotonic() - peerStreams.openedAt > HEALTHY_AFTER) peerStreams.delays = this.#delays()
      this.#retry(peer, peerStreams)
    })
    const proxy = outboundProxy(peerStreams.connection, stream, () => clock.turn(() => this.#onReady(peerStreams, stream)))
    void this.#topology?.onConnect?.(peerStreams.connection.remotePeer, proxy)
  }

  #onReady(peerStreams: PeerStreams, stream: Stream): void {
    if (peerStreams.outbound !== stream) return
    peerStreams.ready = true
    const { waiting } = peerStreams
    peerStreams.waiting = undefined
    if (waiting !== undefined) this.#deliver(peerStreams, waiting)
  }

  #retry(peer: string, peerStreams: PeerStreams): void {
    if (this.#closed.signal.aborted || this.#peers.get(peer) !== peerStreams || peerStreams.cancelRetry !== undefined) return
    peerStreams.cancelRetry = this.#options.clock.after(peerStreams.delays.next().value as number, () => {
      peerStreams.cancelRetry = undefined
      void this.#open(peer, peerStreams)
    })
  }

  #onStream(stream: Stream, connection: Connection): void {
    if (this.#closed.signal.aborted) return stream.abort(this.#closed.signal.reason as Error)
    const peerStreams = this.#peers.get(connection.remotePeer.toString())
    if (peerStreams !== undefined && peerStreams.connection === connection) this.#deliver(peerStreams, stream)
    else this.#park(stream, connection)
  }

  /**
   * Passes an inbound stream to the router, or holds it until the router is ready. A newer stream replaces an older
   * one.
   */
  #deliver(peerStreams: PeerStreams, stream: Stream): void {
    const slot = peerStreams.ready ? 'inbound' : 'waiting'
    peerStreams[slot]?.abort(new Error('this gossip stream was replaced by a newer one'))
    peerStreams[slot] = stream
    if (peerStreams.ready) void this.#accept?.(inboundProxy(stream), inboundConnection(peerStreams.connection))
  }

  #park(stream: Stream, connection: Connection): void {
    if (this.#parked.size >= MAX_PARKED) {
      stream.abort(new Error('too many gossip streams are waiting for their connections to finish the handshake'))
      return
    }
    const cancel = this.#options.clock.after(PARK_TIMEOUT, () => {
      this.#parked.delete(entry)
      stream.abort(new Error(`the gossip stream was dropped: its connection did not finish the handshake within ${PARK_TIMEOUT} ms`))
    })
    const entry: Parked = { stream, connection, cancel }
    this.#parked.add(entry)
  }
}

/** The gossip streams of one peer. */
interface PeerStreams {
  connection: Connection
  /** The stream on which this node writes. */
  outbound: Stream | undefined
  /**
   * Whether the gossip router has taken the outbound stream, and can therefore write to the peer.
   *
   * Until then, the peer's inbound stream is withheld from the router, so that the peer joins the mesh sooner. The
   * inbound stream carries the peer's topic subscription. If the router can write to the peer when it reads that
   * subscription, it adds the peer to its mesh at once. If it cannot, it adds the peer only a second later.
   */
  ready: boolean
  /** The stream on which the peer writes. */
  inbound: Stream | undefined
  /** An inbound stream that is being withheld from the gossipsub router, because it arrived while `ready` was false. */
  waiting: Stream | undefined
  opening: boolean
  openedAt: number
  delays: Iterator<number>
  cancelRetry: (() => void) | undefined
}

function newPeerStreams(connection: Connection, delays: Iterator<number>): PeerStreams {
  return {
    connection,
    delays,
    outbound: undefined,
    ready: false,
    inbound: undefined,
    waiting: undefined,
    opening: false,
    openedAt: 0,
    cancelRetry: undefined,
  }
}

/** Detaches and returns the outbound stream. The caller must close it. */
function takeOutbound(peerStreams: PeerStreams): Stream | undefined {
  const { outbound } = peerStreams
  peerStreams.outbound = undefined
  peerStreams.ready = false
  peerStreams.cancelRetry?.()
  peerStreams.cancelRetry = undefined
  return outbound
}

/** Resets all gossip streams of a peer. */
function release(peerStreams: PeerStreams, reason: string): void {
  const streams = [takeOutbound(peerStreams), peerStreams.inbound, peerStreams.waiting]
  peerStreams.inbound = undefined
  peerStreams.waiting = undefined
  for (const stream of streams) stream?.abort(new Error(reason))
}

/**
 * Returns a fake connection that makes the gossip router use the already open outbound `stream`. With a real
 * connection, the router would open a stream of its own, which `GossipStreams` would not know about.
 *
 * When the router calls `newStream`, the fake calls `taken` and returns a wrapper of `stream`. The fake has only the
 * properties and methods that the router uses.
 */
function outboundProxy(connection: Connection, stream: Stream, taken: () => void): Connection {
  const proxy = {
    protocol: stream.protocol,
    send: (data: Uint8Array) => stream.send(data),
    addEventListener: stream.addEventListener.bind(stream),
    // The router's `close` resets the stream instead of closing it gracefully. That way the peer notices, and reopens
    // its own outbound gossip stream.
    close: async () => stream.abort(new Error('the gossip router closed this stream')),
    abort: (error: Error) => stream.abort(error),
  } as unknown as Stream
  const newStream = async (): Promise<Stream> => {
    taken()
    return proxy
  }
  return { ...inboundConnection(connection), newStream }
}

/**
 * Wraps a connection for the gossip router. The wrapper describes the connection, but does not let the router open
 * streams on it.
 */
function inboundConnection(connection: Connection): Connection {
  return {
    remotePeer: connection.remotePeer,
    remoteAddr: connection.remoteAddr,
    direction: connection.direction,
    status: connection.status,
    newStream: async () => {
      throw new Error('the gossip router tried to open a stream itself, which is not allowed')
    },
  } as unknown as Connection
}

/**
 * Wraps an inbound stream so that the router sees a reset as a clean end. If the router saw the reset, it would forget
 * the peer's subscriptions.
 */
function inboundProxy(stream: Stream): Stream {
  return {
    protocol: stream.protocol,
    [Symbol.asyncIterator]: async function* () {
      try {
        yield* stream
      } catch {
        // Ignore the reset. Either the peer will open a new stream or its connection has closed, and both cases are
        // handled elsewhere.
      }
    },
    close: async () => stream.abort(new Error('the gossip router closed this stream')),
    abort: (error: Error) => stream.abort(error),
  } as unknown as Stream
}
