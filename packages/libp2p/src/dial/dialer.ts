import { type Clock, isPeerId, joinAddress, MosaikError, type PeerId, sleep, splitAddress } from '@mosaik/core'
import { abortable, deadline, selfDialError } from '@mosaik/core/internal'
import type { Connection } from '@libp2p/interface'
import type { ConnectionManager } from '../connection/manager.ts'
import { PendingHandshakes, isSharedHandshake, isTimeout, type PendingHandshakesInit } from './pending-handshakes.ts'
import type { DialAddressBook } from './logic/address-book.ts'
import type { NetworkMetrics } from '../metrics.ts'
import { HappyEyeballs } from './happy-eyeballs.ts'
import type { PeerConnection } from '../connection/peer-connection.ts'
import type { TransportSelector } from '../connection/transport-selector.ts'

/** Maximum number of concurrent transport dials, over all peers. Further dials are queued. */
export const MAX_PARALLEL_DIALS = 64
/** Timeout for dialling one address, ms. */
const ADDRESS_MS = 5000
/** Time to wait for local discovery to find a peer that runs on this machine or the local network, ms. */
const DISCOVERY_WAIT_MS = 1000
const LIBP2P_SELF_DIAL = 'Can not dial self'
const SELF_DIAL = "this node's own peer id answered: the address leads back to this node, or another node uses the same secret key"

export interface DialerInit {
  readonly id: PeerId
  readonly clock: Clock
  /** Aborts when the endpoint closes. */
  readonly closing: AbortSignal
  readonly connections: ConnectionManager
  readonly book: DialAddressBook
  readonly metrics: NetworkMetrics
  /**
   * Descriptions of the enabled discovery sources (such as mDNS), for error messages. If the list is not empty, a dial
   * to a peer without a known address waits briefly for discovery to find the peer.
   */
  readonly searchedPlaces: readonly string[]
  /** Dials one address with the transport that supports it. */
  readonly dial: PendingHandshakesInit['dial']
  readonly selector: TransportSelector
  /** Expands a `/dnsaddr` address. Any other address is returned as it is. */
  readonly lookUp: (address: string, signal: AbortSignal) => Promise<readonly string[]>
  /** Returns the multiaddrs to try for an address that the caller has given, with DNS names resolved. */
  readonly candidates: (address: string, signal: AbortSignal) => Promise<readonly string[]>
  readonly listensAt: (address: string) => boolean
  /** Looks up a peer's addresses and adds them to `book`. Never rejects. */
  readonly seek?: (peer: PeerId) => Promise<void>
}

/** A dial to one peer or address. All callers that want to connect to that target share it. */
interface SharedDial {
  readonly race: HappyEyeballs
  readonly controller: AbortController
  waiting: number
}

/** A dial whose connection is meant to replace an existing connection to the same peer. */
interface Upgrade {
  readonly peer: PeerId
  /** True if the dialled address must not be added to the address book. */
  readonly isEphemeral: boolean
}

/** Opens verified connections to peers, given a peer id or an address. */
export class Dialer {
  readonly #init: DialerInit
  readonly #shared = new Map<string, SharedDial>()
  readonly #queue: (() => void)[] = []
  readonly #handshakes: PendingHandshakes
  #free = MAX_PARALLEL_DIALS

  constructor(init: DialerInit) {
    this.#init = init
    this.#handshakes = new PendingHandshakes({
      clock: init.clock,
      closing: init.closing,
      dial: (address, signal, onStalled) => this.#countedDial(address, signal, onStalled),
      hello: (connection) => init.connections.peerConnectionOf(connection)?.outcome.promise,
    })
  }

  /**
   * Returns a verified connection to a peer id or an address. Rejects with the cause of the failure, or with the
   * signal's reason.
   */
  async connect(to: string, signal: AbortSignal): Promise<PeerConnection> {
    const { address, peerId } = splitAddress(to)
    if (peerId === undefined) return this.#reachAny(address, signal)
    if (peerId === this.#init.id) throw selfDialError(`cannot dial: ${to} is this node itself`)
    const current = this.#init.connections.current(peerId)
    if (current !== undefined) return current
    if (address !== '') return this.#reach(peerId, this.#init.book.get(peerId), signal, to)
    const known = await this.#find(peerId, signal)
    try {
      return await this.#reach(peerId, known, signal)
    } catch (error) {
      if (this.#init.seek === undefined || !MosaikError.is(error, 'ERR_UNREACHABLE')) throw error
      await abortable(this.#init.seek(peerId), signal) // Look the peer up again, because its addresses may have changed.
      const latest = this.#init.book.get(peerId)
      if (latest.join() === known.join()) throw error
      return this.#reach(peerId, latest, signal)
    }
  }

  /**
   * Dials an address that names no peer id. The address may resolve to several nodes, and the connection goes to the
   * first one that answers. This node's own addresses are skipped.
   */
  async #reachAny(address: string, signal: AbortSignal): Promise<PeerConnection> {
    const { candidates, id, listensAt } = this.#init
    const others = (await candidates(address, signal)).filter((each) => !listensAt(each) && splitAddress(each).peerId !== id)
    if (others.length === 0) throw selfDialError(`cannot dial: ${address} is this node itself`)
    return this.#share(address, others, undefined, signal)
  }

  async #reach(peer: PeerId, known: readonly string[], signal: AbortSignal, given?: string): Promise<PeerConnection> {
    const addresses = await this.#resolved(known, peer, signal, given)
    return this.#init.connections.current(peer) ?? this.#share(peer, addresses, peer, signal)
  }

  /**
   * Finds a peer's addresses. It looks in the address book, and otherwise waits for local discovery or a DHT lookup to
   * find the peer. Local discovery is given `DISCOVERY_WAIT_MS` for that.
   *
   * If the peer connects in the meantime, the search ends early, and the returned list may be empty.
   */
  async #find(peer: PeerId, signal: AbortSignal): Promise<readonly string[]> {
    const { book, clock, connections, searchedPlaces, seek } = this.#init
    const until = clock.monotonic() + (searchedPlaces.length > 0 ? DISCOVERY_WAIT_MS : 0)
    let isSeeking: boolean | undefined
    for (;;) {
      const known = book.get(peer)
      if (known.length > 0 || connections.current(peer) !== undefined) return known
      if (isSeeking === undefined) {
        isSeeking = seek !== undefined
        void seek?.(peer).then(() => (isSeeking = false))
      }
      if (!isSeeking && clock.monotonic() >= until) break
      await sleep(clock, DISCOVERY_WAIT_MS / 20, { signal })
    }
    throw new MosaikError(
      'ERR_UNREACHABLE',
      `no address is known for ${peer}: looked among the peers known to this node${searchedPlaces.map((place) => `, ${place}`).join('')}; use an address ending in /p2p/${peer}, or call learn(peer, addresses) first`,
    )
  }

  /** Dials a peer that is already connected. The new connection replaces the existing one. */
  async upgrade(peer: PeerId, addresses: readonly string[], signal: AbortSignal, isEphemeral = false): Promise<void> {
    const { upgrades } = this.#init.connections
    const upgrade: Upgrade = { peer, isEphemeral }
    upgrades.add(upgrade)
    try {
      await this.#race(addresses, peer, signal, upgrade).result
    } finally {
      upgrades.delete(upgrade)
    }
  }

  /** Resolves the DNS names in a peer's addresses. Rejects if none of the addresses resolves. */
  async #resolved(addresses: readonly string[], peer: PeerId, signal: AbortSignal, given?: string): Promise<string[]> {
    const { candidates, lookUp } = this.#init
    const found = await Promise.allSettled([
      ...(given === undefined ? [] : [candidates(given, signal)]),
      ...addresses.map((address) => lookUp(joinAddress(address, peer), signal)),
    ])
    const resolved = found.flatMap((each) => (each.status === 'fulfilled' ? each.value : []))
    const failed = found.find((each) => each.status === 'rejected')
    if (resolved.length === 0 && failed !== undefined) throw failed.reason
    return resolved.map((each) => splitAddress(each).address)
  }

  /** Joins or starts the shared dial to a target. The dial is cancelled when its last caller gives up. */
  async #share(key: string, addresses: readonly string[], peer: PeerId | undefined, signal: AbortSignal): Promise<PeerConnection> {
    signal.throwIfAborted()
    let shared = this.#shared.get(key)
    if (shared?.race.add(this.#init.selector.withoutRecentFailures(addresses, peer)) !== true) {
      const controller = new AbortController()
      const started: SharedDial = { race: this.#race(addresses, peer, controller.signal), controller, waiting: 0 }
      const forget = (): void => void (this.#shared.get(key) === started && this.#shared.delete(key))
      started.race.result.then(forget, forget) // Errors need no handling here, because the waiting callers receive them.
      this.#shared.set(key, started)
      shared = started
    }
    shared.waiting++
    try {
      return await abortable(shared.race.result, signal)
    } finally {
      if (--shared.waiting === 0)
        shared.controller.abort(
          new MosaikError('ERR_CLOSED', 'the dial was cancelled because every caller that waited for it has given up', {
            cause: signal.reason,
          }),
        )
    }
  }

  #race(addresses: readonly string[], peer: PeerId | undefined, signal: AbortSignal, upgrade?: Upgrade): HappyEyeballs {
    const { clock, connections, selector } = this.#init
    const attempt = (address: string, either: AbortSignal): Promise<PeerConnection> => this.#attempt(address, peer, either, upgrade)
    // If the peer connects to this node while the dial is running, use that inbound connection as the dial's result.
    //
    // Do not do so while an existing connection to the peer is being replaced (an upgrade). The peer is then already
    // connected, so the dial would end at once with the very connection that it should replace.
    const mayArrive = peer !== undefined && !connections.isUpgrading(peer)
    const arrival = (either: AbortSignal): Promise<PeerConnection> => connections.whenVerified(peer!, either)
    const race = new HappyEyeballs(
      { clock, peer, attempt, signal, ...(mayArrive && { arrival }) },
      selector.withoutRecentFailures(addresses, peer),
    )
    // This node may be avoiding TCP for this peer, because the TCP path to it seemed to drop large packets. If the dial
    // fails on every address, allow TCP again: a poor path is better than no connection.
    if (peer !== undefined) race.result.catch(() => selector.allowTcp(peer))
    return race
  }

  async #attempt(address: string, peer: PeerId | undefined, signal: AbortSignal, upgrade?: Upgrade): Promise<PeerConnection> {
    const { connections, book } = this.#init
    const target = peer === undefined ? address : joinAddress(address, peer)
    const connection = await this.#dial(target, signal)
    const found = connection.remotePeer.toString()
    if (peer !== undefined && found !== peer) {
      connection.abort(new Error(`a different peer answered: ${found}`))
      throw new MosaikError('ERR_UNREACHABLE', `a different peer answered at that address: ${found}`)
    }
    try {
      const conn = await abortable(connections.settled(connection, signal), signal)
      if (isPeerId(found) && upgrade?.isEphemeral !== true) book.learn(found, [splitAddress(address).address])
      return conn
    } catch (error) {
      // If the dial was cancelled, the connection that it has opened is normally closed below. The connection is kept
      // in two cases:
      // - It has already become the current connection to the peer.
      // - The dial is an upgrade, which replaces an existing connection. The peer may already have switched to the new
      //   connection and closed the old one, although its confirmation (the ack frame) has not arrived here yet.
      const isUnwanted = upgrade === undefined && connections.current(found as PeerId)?.connection !== connection
      // Other dials to the same peer may be sharing this TLS handshake. If the caller merely timed out during such a
      // handshake, keep the connection open, so that the next caller can reuse it.
      const isAwaited = isSharedHandshake(target) && isTimeout(signal.reason)
      if (signal.aborted && isUnwanted && !isAwaited) connections.abandon(connection, error as Error)
      throw error
    }
  }

  /**
   * Dials one address, after waiting until fewer than `MAX_PARALLEL_DIALS` dials are running.
   *
   * The caller's `signal` is not passed to libp2p, because libp2p's transports keep listening to a signal and would
   * react to an abort even after the dial has succeeded. The dial gets a signal of its own instead, which cannot abort
   * once the dial is over.
   */
  async #dial(address: string, signal: AbortSignal): Promise<Connection> {
    const { clock } = this.#init
    const released = this.#handshakes.released(address)
    const busy = (): MosaikError =>
      new MosaikError('ERR_TIMEOUT', 'this address was not tried, because a TLS handshake with the same host is still in progress')
    if (released !== undefined) await deadline(clock, ADDRESS_MS, () => released, busy, { signal })
    await this.#acquireSlot(signal)
    const controller = new AbortController()
    const onAbort = (): void => controller.abort(signal.reason)
    signal.addEventListener('abort', onAbort, { once: true })
    const cancel = clock.after(ADDRESS_MS, () =>
      controller.abort(new MosaikError('ERR_TIMEOUT', `the dial got no answer within ${ADDRESS_MS} ms`)),
    )
    try {
      return await this.#handshakes.dial(address, controller.signal)
    } catch (error) {
      if (controller.signal.aborted) throw controller.signal.reason
      throw (error as Error).message === LIBP2P_SELF_DIAL ? selfDialError(SELF_DIAL) : error
    } finally {
      cancel()
      signal.removeEventListener('abort', onAbort)
      this.#releaseSlot()
    }
  }

  async #countedDial(address: string, signal: AbortSignal, onStalled: (() => void) | undefined): Promise<Connection> {
    const { connections, dial, metrics } = this.#init
    try {
      return await dial(address, signal, onStalled)
    } catch (error) {
      if (!signal.aborted || MosaikError.is(signal.reason, 'ERR_TIMEOUT')) metrics.dialFailures.add()
      else connections.countAbandoned(splitAddress(address).peerId)
      throw error
    }
  }

  async #acquireSlot(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    if (this.#free > 0) {
      this.#free--
      return
    }
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#queue.push(resolve)
    try {
      await abortable(promise, signal)
    } catch (error) {
      const at = this.#queue.indexOf(resolve)
      if (at === -1) this.#releaseSlot()
      else this.#queue.splice(at, 1)
      throw error
    }
  }

  #releaseSlot(): void {
    const next = this.#queue.shift()
    if (next === undefined) this.#free++
    else next()
  }
}
