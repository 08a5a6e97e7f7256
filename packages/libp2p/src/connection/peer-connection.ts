import type { Clock, PeerId } from '@mosaik/core'
import type { Connection, Stream } from '@libp2p/interface'
import type { ControlChannel } from './control-stream.ts'
import type { AckFields } from './hello.ts'
import type { Liveness } from './logic/liveness.ts'
import { sourceFor } from '../system.ts'
import type { OpenStream } from '../stream/byte-stream.ts'

/**
 * `new`: no hello answered yet. `verified`: the peer's one connection. `retired`: another one has taken over, this one
 * lives until its streams end. `leaving`: one side has said goodbye. `foreign`: of another network, or of no network at
 * all, and tolerated as it is (a relay, a server of a table); Mosaik's streams are refused. `closed`: gone.
 */
export type PeerConnectionState = 'new' | 'verified' | 'retired' | 'leaving' | 'foreign' | 'closed'

/** A stream of the peer that came before the connection was verified. */
export interface HeldStream {
  readonly protocol: string
  readonly stream: Stream
}

/** What is known of one libp2p connection. */
export class PeerConnection {
  readonly key: string
  readonly peer: PeerId
  readonly connection: Connection
  /** The address of this machine that the connection began with. */
  readonly source: Promise<string | undefined>
  readonly streams: Set<OpenStream> = new Set()
  readonly outcome: PromiseWithResolvers<void> = Promise.withResolvers<void>()
  state: PeerConnectionState = 'new'
  control: ControlChannel | undefined
  /** True once the peer has sent its hello. */
  hasHello = false
  /** The ack for an accepted hello, which may have to wait for this node's own hello. */
  ack: AckFields | undefined
  /** What the peer says of ways to a better connection. Empty when the connection has ended before. */
  readonly tlsPorts: PromiseWithResolvers<readonly number[]> = Promise.withResolvers<readonly number[]>()
  /** The connection on which the hello was said instead. */
  successor: Connection | undefined
  held: HeldStream[] = []
  inbound = 0
  /** This side has said goodbye. */
  hasSentBye = false
  liveness: Liveness
  /** When a beat of the dialer was last answered. */
  answeredAt: number = Number.NEGATIVE_INFINITY
  /** Cancels what waits for the hello or its answer. */
  cancelDeadline: () => void = () => undefined
  readonly #closing: (() => void)[] = []

  constructor(connection: Connection, clock: Clock) {
    this.key = connection.id
    this.peer = connection.remotePeer.toString() as PeerId
    this.connection = connection
    this.source = sourceFor(connection.remoteAddr.toString())
    this.liveness = { lastReceivedAt: clock.monotonic(), suspect: false }
    this.outcome.promise.catch(() => undefined) // Whoever asks for it hears of a failure.
  }

  /** May carry Mosaik's streams. */
  get usable(): boolean {
    return this.state === 'verified' || this.state === 'retired'
  }

  /** True if the handshake has succeeded and the connection has not ended. */
  get isProven(): boolean {
    return this.usable || this.state === 'leaving'
  }

  /** Settles when the connection is gone. */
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
      // A relayed connection throws when the stream below it broke first: it is gone either way.
    }
  }

  /** The connection is gone: everything that waited on it is let go. */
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
