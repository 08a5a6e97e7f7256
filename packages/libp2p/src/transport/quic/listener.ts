import { TypedEventEmitter } from '@libp2p/interface'
import type { ComponentLogger, CreateListenerOptions, Listener, ListenerEvents, Logger } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import { QuicConnection } from './connection.ts'
import { listeningAddresses, udpAddresses, type UdpAddress } from './address.ts'
import { toNextTick } from '../../timers.ts'
import type { QuicLimits } from './limits.ts'
import type { Native, NativeConnection, NativeQuinnConfig, NativeServer } from './native.ts'

export interface ListenerInit {
  readonly native: Native
  readonly config: NativeQuinnConfig
  readonly limits: Pick<QuicLimits, 'handshakes' | 'maxHandshakes'>
  readonly logger: ComponentLogger
  readonly options: CreateListenerOptions
}

/**
 * Intervals at which a listener polls the number of its unfinished handshakes, ms. `POLL_MS` applies while some
 * handshakes are unfinished, and `IDLE_POLL_MS` otherwise.
 */
const POLL_MS = 100
const IDLE_POLL_MS = 500

/**
 * A QUIC listener on one UDP socket.
 *
 * The native binding needs one pending accept call for each incoming handshake, and the call stays occupied until that
 * handshake ends. Stalled handshakes could thus occupy all calls and lock out other peers. The listener prevents this
 * by always keeping spare accept calls pending.
 */
export class QuicListener extends TypedEventEmitter<ListenerEvents> implements Listener {
  readonly #init: ListenerInit
  readonly #log: Logger
  readonly #closing = new AbortController()
  readonly #connections = new Set<QuicConnection>()
  #server: NativeServer | undefined
  #socket: UdpAddress | undefined
  /** Counters of accept calls to the native binding: `#waiting` are still pending, and `#answered` have settled. */
  #waiting = 0
  #answered = 0
  #pollTimer: NodeJS.Timeout | undefined

  constructor(init: ListenerInit) {
    super()
    this.#init = init
    this.#log = init.logger.forComponent('libp2p:mosaik:quic:listener')
  }

  async listen(address: Multiaddr): Promise<void> {
    const [{ family, host, port }] = await udpAddresses(address)
    const server = new this.#init.native.Server(this.#init.config, host, port)
    this.#server = server
    this.#socket = { family, host, port: server.port() }
    this.#poll(server)
    this.safeDispatchEvent('listening')
  }

  getAddrs(): Multiaddr[] {
    return this.#socket === undefined ? [] : listeningAddresses(this.#socket)
  }

  updateAnnounceAddrs(): void {
    // Nothing to update: QUIC addresses have no parts that are known only at run time.
  }

  async close(): Promise<void> {
    const server = this.#server
    if (server === undefined) return
    this.#server = undefined
    this.#socket = undefined
    clearTimeout(this.#pollTimer)
    this.#closing.abort()
    for (const connection of this.#connections) connection.abort(new Error('the QUIC listener that accepted this connection is closed'))
    await server.abort()
    this.safeDispatchEvent('close')
  }

  #poll(server: NativeServer): void {
    if (this.#server !== server) return
    const halfOpen = this.#provide(server)
    const wait = toNextTick(performance.now(), halfOpen > 0 ? POLL_MS : IDLE_POLL_MS)
    this.#pollTimer = setTimeout(() => this.#poll(server), wait).unref()
  }

  /**
   * Makes sure that the listener can accept new connections, and returns the number of unfinished handshakes.
   *
   * In the native QUIC binding, each handshake occupies one pending accept call until it finishes. So this method
   * starts accept calls until there is one for each unfinished handshake, plus `limits.handshakes` spare ones for new
   * peers.
   */
  #provide(server: NativeServer): number {
    if (this.#server !== server) return 0
    const { handshakes, maxHandshakes } = this.#init.limits
    const halfOpen = server.stats().acceptedHandshakes - this.#answered
    const wanted = Math.min(halfOpen + handshakes, maxHandshakes)
    while (this.#waiting < wanted) this.#accept(server)
    return halfOpen
  }

  #accept(server: NativeServer): void {
    this.#waiting++
    const answered = (): void => {
      this.#waiting--
      this.#answered++
    }
    server.inboundConnection().then(
      (native) => {
        answered()
        try {
          this.#provide(server)
          this.#upgrade(native)
        } catch (error) {
          this.#log.error('could not accept a QUIC connection: %e', error)
          native.abort()
        }
      },
      (error: Error) => {
        answered()
        this.#log.trace('an inbound QUIC handshake failed: %s', error.message)
      },
    )
  }

  #upgrade(native: NativeConnection): void {
    if (this.#server === undefined) {
      native.abort()
      return
    }
    const connection = new QuicConnection(native, 'inbound', this.#log)
    this.#connections.add(connection)
    connection.addEventListener('close', () => this.#connections.delete(connection), { once: true })
    const { remotePeer, muxerFactory } = connection
    const signal = this.#closing.signal
    this.#init.options.upgrader
      .upgradeInbound(connection, { skipEncryption: true, skipProtection: true, remotePeer, muxerFactory, signal })
      .catch((error: Error) => connection.abort(error))
  }
}
