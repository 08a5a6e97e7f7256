import { abortable, deadline, MosaikError, splitAddress } from '@mosaik/core'
import type { Clock } from '@mosaik/core'
import type { Connection } from '@libp2p/interface'
import { Expiry } from '../timers.ts'
import { hostOf, isNearTls } from './logic/dial-order.ts'

/**
 * Timeout of a TLS handshake with a busy peer on this machine or in a private network, ms. It is long because many
 * peers may dial one bootstrap node at once. That node accepts only one connection per event-loop iteration.
 */
export const BUSY_PEER_MS = 60_000
/**
 * Maximum number of pending handshakes that may continue without a waiting caller. Beyond it, a handshake is cancelled
 * as soon as its last caller gives up.
 */
export const MAX_PENDING = 256

export interface PendingHandshakesInit {
  readonly clock: Clock
  /** Aborts when the endpoint closes. */
  readonly closing: AbortSignal
  /** Dials one address. `onStalled` is called if the TLS handshake makes no progress although the peer is not busy. */
  readonly dial: (address: string, signal: AbortSignal, onStalled?: () => void) => Promise<Connection>
  /**
   * Resolves when Mosaik's own handshake (hello and ack) on a new connection has succeeded, and rejects when it has
   * failed.
   */
  readonly hello: (connection: Connection) => Promise<void> | undefined
}

interface Handshake {
  /** Key that identifies the peer and its host. */
  readonly target: string
  readonly connection: Promise<Connection>
  /** Resolves when the handshake has ended or stalled. */
  readonly released: Promise<void>
  readonly controller: AbortController
  callers: number
  isStalled: boolean
  /** True once all callers that waited for this handshake have given up. */
  isOverdue: boolean
}

/**
 * Avoids overloading a busy peer with repeated TLS handshakes. Dials to the same TLS address share one handshake until
 * the peer has replied to the hello frame. This applies only to addresses on this machine or in a private network.
 *
 * With such a nearby address, TCP either connects within 250 ms or fails. A handshake that takes longer usually means
 * that the peer is busy, and a second handshake would only add to its load. So a handshake continues after its callers
 * time out, and the next caller reuses it. Dials to the same host over other transports wait for that handshake too.
 */
export class PendingHandshakes {
  readonly #init: PendingHandshakesInit
  /** Pending handshakes, keyed by the full address (with `/p2p/<peer id>`). */
  readonly #pending = new Map<string, Handshake>()
  /**
   * Addresses at which each dial starts its own handshake, instead of waiting for a pending one. An address is added
   * when a handshake with it was kept running after its callers timed out, and still failed. This can happen when a
   * proxy accepts TCP for a peer that is reachable only over QUIC.
   */
  readonly #unresponsive = new Set<string>()
  readonly #unresponsiveExpiry: Expiry<string>

  constructor(init: PendingHandshakesInit) {
    this.#init = init
    this.#unresponsiveExpiry = new Expiry(init.clock, BUSY_PEER_MS, (address) => this.#unresponsive.delete(address))
    init.closing.addEventListener('abort', () => {
      this.#unresponsiveExpiry.close()
      for (const { controller } of this.#pending.values()) controller.abort(init.closing.reason)
    })
  }

  /** Dials an address, or joins the pending handshake with that address. */
  async dial(address: string, signal: AbortSignal): Promise<Connection> {
    if (!isSharedHandshake(address) || this.#unresponsive.has(address)) return this.#init.dial(address, signal)
    const handshake = this.#pending.get(address) ?? this.#start(address)
    handshake.callers++
    try {
      return await abortable(handshake.connection, signal)
    } finally {
      if (--handshake.callers === 0 && signal.aborted) this.#abandon(address, handshake, signal.reason)
    }
  }

  /**
   * Lets a dial of `address` wait for pending TLS handshakes with the same peer and host. The promise resolves when
   * they have all ended or stalled. Returns undefined if the dial need not wait.
   */
  released(address: string): Promise<unknown> | undefined {
    if (isNearTls(address)) return undefined
    const target = targetOf(address)
    const others = [...this.#pending.values()].filter((each) => each.target === target)
    return others.length === 0 ? undefined : Promise.all(others.map((each) => each.released))
  }

  #start(address: string): Handshake {
    const { clock, dial, hello } = this.#init
    const controller = new AbortController()
    const { signal } = controller
    const { promise: released, resolve } = Promise.withResolvers<void>()
    const onStalled = (): void => {
      handshake.isStalled = true
      resolve()
    }
    const late = (): MosaikError => new MosaikError('ERR_TIMEOUT', `the TLS handshake got no answer within ${BUSY_PEER_MS} ms`)
    const connection = deadline(clock, BUSY_PEER_MS, (inner) => dial(address, inner, onStalled), late, { signal })
    const handshake: Handshake = {
      target: targetOf(address),
      connection,
      released,
      controller,
      callers: 0,
      isStalled: false,
      isOverdue: false,
    }
    this.#pending.set(address, handshake)
    const onFailure = (): void => {
      if (!handshake.isOverdue || signal.aborted) return
      this.#unresponsive.add(address)
      this.#unresponsiveExpiry.start(address)
    }
    const onEnd = (): void => {
      this.#forget(address, handshake)
      // Other dials may be waiting for this handshake. Release them one event-loop iteration later, so that the
      // unneeded ones are cancelled first.
      clock.turn(resolve)
    }
    void connection.then(hello).catch(onFailure).then(onEnd)
    return handshake
  }

  /**
   * Cancels a handshake after its last caller has given up. The handshake continues instead if that caller timed out
   * and the peer seems merely busy.
   */
  #abandon(address: string, handshake: Handshake, reason: unknown): void {
    handshake.isOverdue = true
    if (isTimeout(reason) && !handshake.isStalled && this.#pending.size <= MAX_PENDING) return
    this.#forget(address, handshake)
    handshake.controller.abort(reason)
  }

  #forget(address: string, handshake: Handshake): void {
    if (this.#pending.get(address) === handshake) this.#pending.delete(address)
  }
}

/**
 * Returns true if dials to this address share one pending handshake. That applies to local or private TLS addresses
 * with a peer id. An address without a peer id may belong to a load balancer. There, a separate dial could reach a
 * healthy node while the first handshake is stuck.
 */
export const isSharedHandshake = (address: string): boolean => isNearTls(address) && splitAddress(address).peerId !== undefined

const targetOf = (address: string): string => `${splitAddress(address).peerId} ${hostOf(address)}`

/** Returns true for a timeout error, and for an error caused by one. */
export const isTimeout = (reason: unknown): boolean =>
  MosaikError.is(reason, 'ERR_TIMEOUT') || (reason instanceof Error && MosaikError.is(reason.cause, 'ERR_TIMEOUT'))
