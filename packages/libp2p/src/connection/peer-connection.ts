import type { Clock, PeerId } from '@mosaik/core'
import type { HostProber } from '@mosaik/core/internal'
import type { Connection, Stream } from '@libp2p/interface'
import type { ControlChannel } from './control-stream.ts'
import type { AckFields } from './hello.ts'
import type { Liveness } from './logic/liveness.ts'
import { distance } from '../dial/logic/dial-order.ts'
import { sourceFor } from '../system.ts'
import type { OpenStream } from '../stream/byte-stream.ts'

/**
 * The state of a connection:
 *
 * - `new`: the handshake is unfinished, because the dialer's first frame (the hello) has not been acknowledged yet.
 * - `verified`: this is the one active connection to the peer.
 * - `retired`: another connection has taken over, and this one stays open until its streams end.
 * - `leaving`: the peer has announced a graceful close, with a goodbye frame.
 * - `foreign`: the peer is a relay or DHT server outside this network. The connection is allowed, but Mosaik's streams
 *   are refused on it.
 * - `closed`: the connection has ended.
 */
export type PeerConnectionState = 'new' | 'verified' | 'retired' | 'leaving' | 'foreign' | 'closed'

/** An inbound stream that arrived before the connection was verified. */
export interface HeldStream {
  readonly protocol: string
  readonly stream: Stream
}

/** Mosaik's state for one libp2p connection. */
export class PeerConnection {
  readonly key: string
  readonly peer: PeerId
  readonly connection: Connection
  /** Local IP address that the connection used when it was opened. */
  readonly source: Promise<string | undefined>
  readonly streams: Set<OpenStream> = new Set()
  readonly outcome: PromiseWithResolvers<void> = Promise.withResolvers<void>()
  state: PeerConnectionState = 'new'
  control: ControlChannel | undefined
  /** True once the peer has sent its hello. */
  hasHello = false
  /**
   * The reply (ack) with which this node accepts the peer's opening frame (hello). It is stored because it is not
   * always sent at once. If both nodes have sent a hello, this node may first wait for the reply to its own.
   */
  ack: AckFields | undefined
  /** The TLS ports that the peer has offered. Empty if the connection ended before the offer. */
  readonly tlsPorts: PromiseWithResolvers<readonly number[]> = Promise.withResolvers<readonly number[]>()
  /**
   * The TLS connection to the same peer that is used instead of this one. Set only if the switch to TLS happened before
   * Mosaik's handshake began on this connection.
   */
  successor: Connection | undefined
  held: HeldStream[] = []
  /** Number of bytes that Mosaik's streams have received. */
  receivedBytes = 0
  prober: HostProber | undefined
  /** True once this node has sent a goodbye frame, which announces a graceful close. */
  hasSentBye = false
  /** The peer's silence, which any control frame or stream data ends. */
  liveness: Liveness
  /** The peer's silence on the control stream alone. */
  controlLiveness: Liveness
  /** Time at which this node last replied to a heartbeat from the peer that dialled this connection. */
  answeredAt: number = Number.NEGATIVE_INFINITY
  /** Cancels the timeout that is currently running for this connection, such as the handshake timeout. */
  cancelDeadline: () => void = () => undefined
  readonly #closing: (() => void)[] = []
  #notedBytes = 0

  constructor(connection: Connection, clock: Clock) {
    this.key = connection.id
    this.peer = connection.remotePeer.toString() as PeerId
    this.connection = connection
    this.source = sourceFor(connection.remoteAddr.toString())
    this.liveness = { lastReceivedAt: clock.monotonic(), suspect: false }
    this.controlLiveness = this.liveness
    this.outcome.promise.catch(() => undefined) // Avoids an unhandled rejection; callers that await it still get the error.
  }

  /** True if the connection may carry Mosaik's streams. */
  get usable(): boolean {
    return this.state === 'verified' || this.state === 'retired'
  }

  /** True if the handshake has succeeded and the connection has not ended. */
  get isProven(): boolean {
    return this.usable || this.state === 'leaving'
  }

  get isRelayed(): boolean {
    return distance(this.connection.remoteAddr.toString()) === 'relay'
  }

  /** True if a relayed connection runs over this one. */
  get carriesRelayed(): boolean {
    return this.connection.streams.some(({ protocol }) => protocol.startsWith('/libp2p/circuit/relay/'))
  }

  /** Records a control frame as a sign of life. */
  noteFrame(now: number): void {
    this.#notedBytes = this.#arrivedBytes
    this.liveness = { ...this.liveness, lastReceivedAt: now }
    this.controlLiveness = { ...this.controlLiveness, lastReceivedAt: now }
  }

  /**
   * Records as a sign of life the data that has arrived on any stream since the last call or control frame. `since` is the
   * time of the last call. Returns false if there is no such data.
   */
  noteData(since: number): boolean {
    if (this.#arrivedBytes === this.#notedBytes) return false
    this.#notedBytes = this.#arrivedBytes
    this.liveness = { ...this.liveness, lastReceivedAt: Math.max(this.liveness.lastReceivedAt, since) }
    return true
  }

  /** Bytes that have arrived on all streams, including those of gossip and relays. QUIC counts only Mosaik's streams. */
  get #arrivedBytes(): number {
    const { muxer } = this.connection as unknown as { readonly muxer?: { readonly arrivedBytes?: number } }
    return muxer?.arrivedBytes ?? this.receivedBytes
  }

  /** Resolves when the connection has closed. */
  gone(): Promise<void> {
    if (this.state === 'closed') return Promise.resolve()
    return new Promise((resolve) => this.#closing.push(resolve))
  }

  /** Ends the connection at once. */
  abort(error: Error): void {
    this.outcome.reject(error)
    if (this.connection.status === 'closed' || this.connection.status === 'aborted') return
    try {
      this.connection.abort(error)
    } catch {
      // A relayed connection throws if its underlying stream has already failed. It is closed in either case.
    }
  }

  /** Marks the connection as closed, and notifies everything that was waiting for its handshake or its end. */
  onClosed(error: Error): void {
    this.state = 'closed'
    this.cancelDeadline()
    this.outcome.reject(error)
    this.tlsPorts.resolve([])
    for (const { stream } of this.held) stream.abort(error)
    this.held = []
    this.control?.abort(error)
    for (const resolve of this.#closing.splice(0)) resolve()
  }
}
