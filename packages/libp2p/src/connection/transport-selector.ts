import { joinAddress, splitAddress } from '@mosaik/core'
import type { Clock, Logger, PeerId } from '@mosaik/core'
import type { Connection } from '@libp2p/interface'
import type { DialAddressBook } from '../dial/logic/address-book.ts'
import { isNear, isTcpText, isTlsText } from '../dial/logic/dial-order.ts'
import { MAX_TLS_PORTS } from './control-stream.ts'
import { logFailure } from '../guard.ts'
import type { Libp2pNode } from '../node.ts'
import { quicAnswers, tcpAnswers } from '../transport/probes.ts'
import { socketAddressOf } from '../transport/tls/address.ts'
import type { TlsConnection } from '../transport/tls/connection.ts'
import { NEAR_MS } from '../transport/tls/transport.ts'

/**
 * Timeout for switching a new connection to TLS, ms. To switch, this node dials the TLS ports that the peer has
 * offered. Meanwhile, Mosaik's handshake on the original connection waits, for at most this time.
 */
const TLS_DIAL_MS = 1000
/** Time for which a TLS address is skipped after it has failed, ms. */
const FAILED_ADDRESS_MS = 60_000
/** How long this node avoids TCP to a peer after a TCP connection to that peer has stopped carrying data, in ms. */
const AVOID_TCP_MS = 3_600_000
/** Pauses before a switch to TLS that has timed out is tried again, ms. They double from `first` to `max`. */
const RETRY_MS = { first: 2000, max: 600_000 }
const MAX_REMEMBERED = 1024

export interface TransportSelectorInit {
  readonly clock: Clock
  readonly logger: Logger
  readonly node: Libp2pNode
  readonly book: DialAddressBook
}

/**
 * Chooses between two transports: QUIC, and TLS over TCP.
 *
 * TLS is preferred for a peer on the same machine or in a private network. A new connection to such a peer is switched
 * to TLS before Mosaik's handshake. If TCP fails, the connection is switched back to QUIC.
 */
export class TransportSelector {
  readonly #init: TransportSelectorInit
  /** Addresses that have failed, each with the time until which it is skipped; oldest first. */
  readonly #failed = new Map<string, number>()
  /** Peers whose TCP connection stopped carrying data, each with the time until which TCP is avoided; oldest first. */
  readonly #withoutTcp = new Map<string, number>()
  /** The TLS address to which each connection may still move, because its dial timed out or was skipped. */
  readonly #postponed = new WeakMap<Connection, string>()

  constructor(init: TransportSelectorInit) {
    this.#init = init
    init.node.onStalled.add(
      (connection) => void this.#leaveIfBlocked(connection).catch(logFailure(init.logger, 'probing a stalled connection')),
    )
  }

  /** Returns true for a direct connection to this machine or a private network that does not use TLS yet. */
  mayPreferTls({ remoteAddr }: Connection): boolean {
    const address = remoteAddr.toString()
    return /^\/ip[46]\//.test(address) && !isTlsText(address) && isNear(address)
  }

  /**
   * Returns the ports on which this node listens for TLS over TCP. They are offered to the peer of a connection, so
   * that the peer can switch to TLS.
   */
  tlsPorts({ remoteAddr, remotePeer }: Connection): number[] {
    const family = /^\/ip[46]\//.exec(remoteAddr.toString())?.[0]
    if (family === undefined || this.#avoidsTcp(remotePeer.toString())) return []
    const own = this.#init.node.internals.transportManager.getAddrs().map(String)
    const ports = own.filter((address) => address.startsWith(family) && isTlsText(address)).map((address) => Number(address.split('/')[4]))
    return [...new Set(ports)].slice(0, MAX_TLS_PORTS)
  }

  /** Filters out the addresses that have failed recently. Returns all addresses if none would remain. */
  withoutRecentFailures(addresses: readonly string[], peer?: PeerId): readonly string[] {
    const avoidsTcp = peer !== undefined && this.#avoidsTcp(peer)
    const usable = addresses.filter((address) => !this.#hasFailedRecently(address) && !(avoidsTcp && isTcpText(address)))
    return usable.length > 0 ? usable : addresses
  }

  /** Stops dialling and offering TCP to a peer, for `AVOID_TCP_MS` or until `allowTcp`. */
  avoidTcp(peer: PeerId): void {
    this.#withoutTcp.delete(peer)
    this.#withoutTcp.set(peer, this.#init.clock.monotonic() + AVOID_TCP_MS)
    if (this.#withoutTcp.size > MAX_REMEMBERED) this.#withoutTcp.delete(this.#withoutTcp.keys().next().value as string)
  }

  allowTcp(peer: PeerId): void {
    this.#withoutTcp.delete(peer)
  }

  /**
   * Dials the peer of a connection at the TLS ports that it has offered. Returns the TLS connection, or undefined if no
   * dial succeeded.
   */
  async dialTls(connection: Connection, ports: readonly number[]): Promise<Connection | undefined> {
    const { logger, node, book } = this.#init
    if (!node.isOwn(connection) || this.#avoidsTcp(connection.remotePeer.toString())) return undefined
    const { remoteAddr, remotePeer } = connection
    const peer = remotePeer.toString() as PeerId
    const host = remoteAddr.toString().split('/').slice(0, 3).join('/')
    const signal = AbortSignal.timeout(TLS_DIAL_MS)
    for (const address of ports.map((port) => `${host}/tcp/${port}/tls`)) {
      if (this.#hasFailedRecently(address)) {
        this.#postponed.set(connection, address)
        continue
      }
      try {
        const better = await node.dial(joinAddress(address, peer), signal)
        book.learn(peer, [address])
        return better
      } catch (error) {
        logger.info(
          'the connection to %s stays on %s, because the preferred address %s cannot be dialled: %s',
          peer,
          remoteAddr.toString(),
          address,
          (error as Error).message,
        )
        this.#markFailed(address)
        if (!signal.aborted) continue
        this.#postponed.set(connection, address)
        break
      }
    }
    return undefined
  }

  /**
   * Repeats a postponed switch to TLS for as long as the verified connection is the peer's current one. A busy machine misses
   * `TLS_DIAL_MS`, and would otherwise keep the slower transport for good.
   */
  retryTls(connection: Connection, isCurrent: () => boolean, upgrade: (address: string) => Promise<void>): void {
    const { clock, logger } = this.#init
    const address = this.#postponed.get(connection)
    if (address === undefined) return
    const peer = connection.remotePeer.toString()
    const attempt = async (pause: number): Promise<void> => {
      if (!isCurrent() || this.#avoidsTcp(peer)) return
      try {
        await upgrade(address)
        this.#failed.delete(address)
        logger.info('the connection to %s has moved to %s', peer, address)
      } catch (error) {
        logger.debug('the connection to %s still cannot move to %s: %s', peer, address, (error as Error).message)
        if (isCurrent()) cancel = clock.after(pause, () => void attempt(Math.min(2 * pause, RETRY_MS.max)))
      }
    }
    let cancel = clock.after(RETRY_MS.first, () => void attempt(2 * RETRY_MS.first))
    connection.addEventListener('close', () => cancel())
  }

  /**
   * Closes a stalled TLS connection if only TCP seems to be blocked.
   *
   * The method probes the peer over QUIC and then over TCP. It closes the connection if the QUIC probe succeeds and the
   * TCP probe fails. If the QUIC probe fails, the whole path may just be down for a moment, so the connection is kept.
   */
  async #leaveIfBlocked(connection: TlsConnection): Promise<void> {
    const peer = connection.remotePeer.toString() as PeerId
    const { address } = splitAddress(connection.remoteAddr.toString())
    const { host, port } = socketAddressOf(connection.remoteAddr)
    const quic = this.#init.book.get(peer).find((known) => /^\/ip[46]\/([^/]+)\/udp\/\d+\/quic-v1$/.exec(known)?.[1] === host)
    if (quic === undefined || !isNear(address)) return
    if (!(await quicAnswers(host, Number(quic.split('/')[4]), NEAR_MS)) || !connection.isSilent) return
    if ((await tcpAnswers(host, port, NEAR_MS)) || !connection.isSilent) return
    this.#init.logger.info('the connection to %s moves to %s, because TCP no longer gets through to %s', peer, quic, address)
    this.#markFailed(address)
    connection.abort(new Error('the connection was replaced by a QUIC connection, because TCP no longer gets through to the peer'))
  }

  #markFailed(address: string): void {
    this.#failed.delete(address)
    this.#failed.set(address, this.#init.clock.monotonic() + FAILED_ADDRESS_MS)
    for (const oldest of this.#failed.keys()) {
      if (this.#failed.size <= MAX_REMEMBERED && this.#hasFailedRecently(oldest)) break
      this.#failed.delete(oldest)
    }
  }

  #avoidsTcp(peer: string): boolean {
    return (this.#withoutTcp.get(peer) ?? 0) > this.#init.clock.monotonic()
  }

  #hasFailedRecently(address: string): boolean {
    return (this.#failed.get(address) ?? 0) > this.#init.clock.monotonic()
  }
}
