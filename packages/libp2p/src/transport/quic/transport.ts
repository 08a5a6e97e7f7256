import { serviceCapabilities, transportSymbol } from '@libp2p/interface'
import type {
  ComponentLogger,
  Connection,
  CreateListenerOptions,
  DialTransportOptions,
  Listener,
  PrivateKey,
  Transport,
  Upgrader,
} from '@libp2p/interface'
import { privateKeyToProtobuf } from '@libp2p/crypto/keys'
import { CODE_P2P, type Multiaddr } from '@multiformats/multiaddr'
import { QUIC_V1 } from '@multiformats/multiaddr-matcher'
import { setTimeout } from 'node:timers/promises'
import { raceSignal } from 'race-signal'
import { QuicConnection } from './connection.ts'
import { PunchPort } from './punch-port.ts'
import { QuicListener } from './listener.ts'
import { udpAddresses, type UdpAddress } from './address.ts'
import { DEFAULT_QUIC_LIMITS, type QuicLimits } from './limits.ts'
import { loadNative, type Native, type NativeClient, type NativeConnection, type NativeQuinnConfig } from './native.ts'

interface TransportComponents {
  readonly privateKey: PrivateKey
  readonly logger: ComponentLogger
  readonly upgrader: Upgrader
}

/**
 * Creates a QUIC transport for libp2p on the native binding of `@chainsafe/libp2p-quic`. Without a binary, it throws
 * `ERR_QUIC_UNAVAILABLE` on first use.
 */
export function quic(limits: Partial<QuicLimits> = {}): (components: TransportComponents) => Transport {
  return (components) => new QuicTransport(components, { ...DEFAULT_QUIC_LIMITS, ...limits })
}

/** The methods that Mosaik's QUIC transport has in addition to libp2p's interface. */
export interface OwnQuic {
  /**
   * Listens on a hole-punched UDP port, on which only `peer` may connect. The listener is not registered with libp2p,
   * so its address is not advertised.
   */
  listenFor(peer: string, udpAddress: Pick<UdpAddress, 'family' | 'port'>, onClosed: () => void): PunchPort
  /** Opens a raw QUIC connection that bypasses libp2p. */
  connectTo(udpAddress: UdpAddress, signal: AbortSignal): Promise<NativeConnection>
}

export function isOwnQuic(transport: Transport): transport is Transport & OwnQuic {
  return transport instanceof QuicTransport
}

/** Maximum number of addresses that are tried for one DNS name, and the delay between their attempts in ms. */
const MAX_ADDRESSES = 8
const STAGGER_MS = 100
/**
 * Text in the native binding's error message that identifies a dial refused by an overloaded listener. Such a dial is
 * retried up to `REFUSALS` times. The pauses double each time, and total about 2 s.
 */
const REFUSED = 'refused to accept a new connection'
const REFUSALS = 6
const FIRST_PAUSE_MS = 30

/** The native binding, with its configurations for outbound and inbound connections. */
interface Loaded {
  readonly binding: Native
  readonly dialer: NativeQuinnConfig
  readonly acceptor: NativeQuinnConfig
}

class QuicTransport implements Transport, OwnQuic {
  readonly [Symbol.toStringTag]: string = 'quic'
  readonly [transportSymbol] = true as const
  readonly [serviceCapabilities]: string[] = ['@libp2p/transport']
  readonly #components: TransportComponents
  readonly #limits: QuicLimits
  readonly #clients = new Map<4 | 6, NativeClient>()
  #native: Loaded | undefined

  constructor(components: TransportComponents, limits: QuicLimits) {
    this.#components = components
    this.#limits = limits
  }

  listenFilter(addresses: Multiaddr[]): Multiaddr[] {
    return addresses.filter((address) => QUIC_V1.exactMatch(address))
  }

  dialFilter(addresses: Multiaddr[]): Multiaddr[] {
    return this.listenFilter(addresses)
  }

  createListener(options: CreateListenerOptions): Listener {
    const { binding, acceptor } = this.#load()
    return new QuicListener({ native: binding, config: acceptor, limits: this.#limits, logger: this.#components.logger, options })
  }

  listenFor(peer: string, { family, port }: Pick<UdpAddress, 'family' | 'port'>, onClosed: () => void): PunchPort {
    const { binding, acceptor } = this.#load()
    const server = new binding.Server(acceptor, family === 4 ? '0.0.0.0' : '::', port)
    const { logger, upgrader } = this.#components
    const enter = (native: NativeConnection): QuicConnection => {
      const connection = new QuicConnection(native, 'inbound', logger.forComponent('libp2p:mosaik:quic'))
      const { remotePeer, muxerFactory } = connection
      const signal = AbortSignal.timeout(this.#limits.idleMs)
      upgrader
        .upgradeInbound(connection, { skipEncryption: true, skipProtection: true, remotePeer, muxerFactory, signal })
        .catch((error: Error) => connection.abort(error))
      return connection
    }
    const onFailure = (error: unknown): void => logger.forComponent('libp2p:mosaik:quic').trace('a QUIC handshake failed: %e', error)
    return new PunchPort({ server, peer, enter, onClosed, onFailure })
  }

  async dial(address: Multiaddr, options: DialTransportOptions): Promise<Connection> {
    options.signal.throwIfAborted()
    const native = await this.#connect(address, options.signal)
    const connection = new QuicConnection(native, 'outbound', this.#components.logger.forComponent('libp2p:mosaik:quic'))
    try {
      const { remotePeer, muxerFactory } = connection
      const expected = address.getComponents().findLast((part) => part.code === CODE_P2P)?.value
      if (expected !== undefined && expected !== remotePeer.toString())
        throw new Error(`a different peer answered at that address: ${remotePeer}`)
      const { signal, upgrader } = options
      return await upgrader.upgradeOutbound(connection, { skipEncryption: true, skipProtection: true, remotePeer, muxerFactory, signal })
    } catch (error) {
      connection.abort(error as Error)
      throw error
    }
  }

  async stop(): Promise<void> {
    for (const client of this.#clients.values()) client.abort()
    this.#clients.clear()
  }

  /** Dials the addresses of a DNS name with staggered starts, because the peer may listen on only one of them. */
  async #connect(address: Multiaddr, outer: AbortSignal): Promise<NativeConnection> {
    const [first, ...others] = await udpAddresses(address, outer)
    if (others.length === 0) return this.connectTo(first, outer)
    const race = new AbortController()
    const signal = AbortSignal.any([outer, race.signal])
    const attempts = [first, ...others].slice(0, MAX_ADDRESSES).map(async (udpAddress, i) => {
      await setTimeout(i * STAGGER_MS, undefined, { signal })
      const connection = await this.connectTo(udpAddress, signal)
      // Two attempts may succeed at the same moment; only the first is kept.
      if (race.signal.aborted) connection.abort()
      race.abort(new Error('the QUIC dial was cancelled because another address connected first'))
      return connection
    })
    try {
      return await Promise.any(attempts)
    } catch (error) {
      const failures = (error as AggregateError).errors.map((each: Error, i) => `${[first, ...others][i]?.host}: ${each.message}`)
      throw new Error(failures.join(', '), { cause: error })
    }
  }

  /**
   * Dials a UDP address, and retries if the listener refuses. When many dials arrive at once, a listener refuses some
   * of them but accepts a retry shortly afterwards.
   */
  async connectTo(udpAddress: UdpAddress, signal: AbortSignal): Promise<NativeConnection> {
    for (let tries = 0; ; tries++) {
      try {
        return await this.#tryTo(udpAddress, signal)
      } catch (error) {
        if (signal.aborted || tries === REFUSALS || !(error as Error).message.includes(REFUSED)) throw error
      }
      await setTimeout(FIRST_PAUSE_MS * 2 ** tries * (0.5 + Math.random()), undefined, { signal })
    }
  }

  async #tryTo({ family, host, port }: UdpAddress, signal: AbortSignal): Promise<NativeConnection> {
    const connecting = this.#client(family).outboundConnection(host, port)
    try {
      return await raceSignal(connecting, signal)
    } catch (error) {
      connecting.then(
        (late) => late.abort(),
        () => undefined,
      )
      throw error
    }
  }

  #client(family: 4 | 6): NativeClient {
    const present = this.#clients.get(family)
    if (present !== undefined) return present
    const { binding, dialer } = this.#load()
    const client = new binding.Client(dialer, family === 4 ? 0 : 1)
    this.#clients.set(family, client)
    return client
  }

  #load(): Loaded {
    if (this.#native !== undefined) return this.#native
    const binding = loadNative()
    const limits = this.#limits
    const privateKeyProto = privateKeyToProtobuf(this.#components.privateKey)
    const configWith = (keepAliveInterval: number): NativeQuinnConfig =>
      new binding.QuinnConfig({
        privateKeyProto,
        handshakeTimeout: limits.idleMs,
        shutdownTimeout: limits.shutdownMs,
        maxIdleTimeout: limits.idleMs,
        keepAliveInterval,
        maxConcurrentStreamLimit: limits.streams,
        maxStreamData: limits.streamBytes,
        maxConnectionData: limits.connectionBytes,
        // The binding requires these two sizes but ignores them, so a socket has the system's default buffers.
        receiveBufferSize: limits.streamBytes,
        sendBufferSize: limits.streamBytes,
      })
    this.#native = { binding, dialer: configWith(limits.keepAliveMs), acceptor: configWith(limits.acceptorKeepAliveMs) }
    return this.#native
  }
}
