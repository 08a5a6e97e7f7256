import type { GossipSubComponents } from '@libp2p/gossipsub'
import type { Connection, Stream, StreamHandler, Topology } from '@libp2p/interface'
import { backoff, type Clock, type Logger, type Prng } from '@mosaik/core'

type Registrar = GossipSubComponents['registrar']

/** How long opening a gossip stream may take. */
const OPEN_TIMEOUT = 5_000
/** A stream that lived this long counts as healthy: the next loss is repaired at once. */
const HEALTHY_AFTER = 30_000
const RETRY = { initial: 200, factor: 2, max: 10_000, jitter: 0.5 } as const
/** Inbound streams of a connection that is not verified yet wait for it, this long and this many in all. */
const PARK_TIMEOUT = 10_000
const MAX_PARKED = 1024
/** One stream each way is what gossip needs; a second one exists while the first is replaced. */
const MAX_STREAMS = 4

export interface GossipStreamsOptions {
  readonly registrar: Registrar
  readonly protocol: string
  /** Bytes that may wait for a slow reader; above, its stream is reset and opened anew. */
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
 * The streams under the gossip router. The router believes that it talks to libp2p's registrar; in truth it hears
 * only of peers whose connection is verified, gets streams that are open already (so that one slow peer holds up
 * nobody), and loses none of them for good: a stream that ends while the peer stays is opened again, and with it the
 * peer hears our topics again.
 */
export class GossipStreams {
  /** What the router gets instead of libp2p's registrar. */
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

  /** Accepts inbound streams from now on. Each is parked until `use` names its connection. */
  listen(): Promise<void> {
    const limits = { maxInboundStreams: MAX_STREAMS, maxOutboundStreams: MAX_STREAMS, runOnLimitedConnection: true }
    return this.#options.registrar.handle(this.#options.protocol, (stream, connection) => this.#onStream(stream, connection), limits)
  }

  /** This connection is the verified one of its peer from now on. */
  use(peer: string, connection: Connection): void {
    let peerStreams = this.#peers.get(peer)
    if (peerStreams?.connection === connection) return
    if (peerStreams === undefined) {
      peerStreams = newPeerStreams(connection, this.#delays())
      this.#peers.set(peer, peerStreams)
    } else {
      // The old stream would live until the old connection goes; moving at once keeps both ends on one connection.
      peerStreams.connection = connection
      peerStreams.delays = this.#delays()
      takeOutbound(peerStreams)?.abort(new Error('moved to a newer connection'))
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
    release(peerStreams, 'the connection is gone')
    void this.#topology?.onDisconnect?.(peerStreams.connection.remotePeer)
  }

  has(peer: string): boolean {
    return this.#peers.has(peer)
  }

  /** Repairs what the router let go of: `known` are the peers that it still knows. */
  repair(known: ReadonlySet<string>): void {
    for (const [peer, peerStreams] of this.#peers) {
      if (known.has(peer) || peerStreams.outbound === undefined) continue
      this.#options.logger.debug('the gossip router let go of %s, starting over with it', peer)
      release(peerStreams, 'the gossip router gave this peer up')
      this.#retry(peer, peerStreams)
    }
  }

  close(): void {
    const reason = 'gossip is closed'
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
        stream.abort(new Error('the connection was replaced'))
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

  /** Gives an inbound stream to the router, now or when it is ready. The newest one counts. */
  #deliver(peerStreams: PeerStreams, stream: Stream): void {
    const slot = peerStreams.ready ? 'inbound' : 'waiting'
    peerStreams[slot]?.abort(new Error('replaced by a newer gossip stream'))
    peerStreams[slot] = stream
    if (peerStreams.ready) void this.#accept?.(inboundProxy(stream), inboundConnection(peerStreams.connection))
  }

  #park(stream: Stream, connection: Connection): void {
    if (this.#parked.size >= MAX_PARKED) {
      stream.abort(new Error('too many gossip streams wait for their connection to be verified'))
      return
    }
    const cancel = this.#options.clock.after(PARK_TIMEOUT, () => {
      this.#parked.delete(entry)
      stream.abort(new Error('the connection was not verified in time'))
    })
    const entry: Parked = { stream, connection, cancel }
    this.#parked.add(entry)
  }
}

/** The gossip streams of one peer. */
interface PeerStreams {
  connection: Connection
  /** Ours to write on. */
  outbound: Stream | undefined
  /** The router has it, so it can answer what comes in: it grafts a peer upon its first word, or a second later. */
  ready: boolean
  /** The peer's. */
  inbound: Stream | undefined
  /** The peer's, come before the router was ready. */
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

/** Takes our stream off the line; it is the caller's to end. */
function takeOutbound(peerStreams: PeerStreams): Stream | undefined {
  const { outbound } = peerStreams
  peerStreams.outbound = undefined
  peerStreams.ready = false
  peerStreams.cancelRetry?.()
  peerStreams.cancelRetry = undefined
  return outbound
}

/** Ends every stream of the line. */
function release(peerStreams: PeerStreams, reason: string): void {
  const streams = [takeOutbound(peerStreams), peerStreams.inbound, peerStreams.waiting]
  peerStreams.inbound = undefined
  peerStreams.waiting = undefined
  for (const stream of streams) stream?.abort(new Error(reason))
}

/** What the gossip router is given in place of libp2p's connections and streams: just what it uses, and no way around the carrier. */

/** A connection on which the router finds one open stream to write on; `taken` is called when it asks for it. */
function outboundProxy(connection: Connection, stream: Stream, taken: () => void): Connection {
  const proxy = {
    protocol: stream.protocol,
    send: (data: Uint8Array) => stream.send(data),
    addEventListener: stream.addEventListener.bind(stream),
    // Closing resets: the other end shall notice, and open its own anew.
    close: async () => stream.abort(new Error('the gossip router closed this stream')),
    abort: (error: Error) => stream.abort(error),
  } as unknown as Stream
  const newStream = async (): Promise<Stream> => {
    taken()
    return proxy
  }
  return { ...inboundConnection(connection), newStream }
}

/** A connection on which the router opens nothing. */
function inboundConnection(connection: Connection): Connection {
  return {
    remotePeer: connection.remotePeer,
    remoteAddr: connection.remoteAddr,
    direction: connection.direction,
    status: connection.status,
    newStream: async () => {
      throw new Error('gossip streams are opened by the carrier')
    },
  } as unknown as Connection
}

/** A stream to read from. Its end, clean or not, is only an end: the router would forget the peer's topics over a reset. */
function inboundProxy(stream: Stream): Stream {
  return {
    protocol: stream.protocol,
    [Symbol.asyncIterator]: async function* () {
      try {
        yield* stream
      } catch {
        // The peer comes back with a new stream, or its connection is gone: both are seen elsewhere.
      }
    },
    close: async () => stream.abort(new Error('the gossip router closed this stream')),
    abort: (error: Error) => stream.abort(error),
  } as unknown as Stream
}
