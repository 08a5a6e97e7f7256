import { abortable, deadline, MosaikError, splitAddress } from '@mosaik/core'
import type { Clock } from '@mosaik/core'
import type { Connection } from '@libp2p/interface'
import { Expiry } from '../timers.ts'
import { hostOf, isNearTls } from './logic/dial-order.ts'

/** Time limit of a TLS handshake with a near, busy peer, ms. A bootstrap node accepts only one connection per event-loop iteration. */
export const BUSY_PEER_MS = 60_000
/** Limit on pending handshakes. Above it, a handshake is cancelled as soon as its last caller gives up. */
export const MAX_PENDING = 256

export interface PendingHandshakesInit {
  readonly clock: Clock
  /** Aborts when the endpoint closes. */
  readonly closing: AbortSignal
  /** Dials one address. `onStalled` reports a TLS handshake that makes no progress although the peer is not busy. */
  readonly dial: (address: string, signal: AbortSignal, onStalled?: () => void) => Promise<Connection>
  /** Resolves when the hello on a new connection has succeeded, and rejects when it has failed. */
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
  /** True once the handshake has outlived its callers. */
  isOverdue: boolean
}

/**
 * Shares pending TLS handshakes with near addresses among callers, until the hello gets a reply. TCP to a near address
 * connects within 250 ms or fails, so a slower handshake usually means that the peer is busy, and a second one would
 * only add to its load. A handshake therefore outlives callers that time out, the next caller joins it, and other
 * transports to the same host wait for it.
 */
export class PendingHandshakes {
  readonly #init: PendingHandshakesInit
  /** Pending handshakes by address, including the peer id. */
  readonly #pending = new Map<string, Handshake>()
  /**
   * Addresses at which an overdue handshake has failed, so that waiting is pointless. A proxy may accept TCP for a peer
   * that only QUIC reaches.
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
   * Returns a promise that resolves when all TLS handshakes with the peer and host of `address` have ended or stalled.
   * Returns undefined if a dial of `address` need not wait.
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
    const late = (): MosaikError => new MosaikError('ERR_TIMEOUT', `no answer within ${BUSY_PEER_MS} ms`)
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
      clock.turn(resolve) // The delay lets dials that are no longer needed be cancelled first.
    }
    void connection.then(hello).catch(onFailure).then(onEnd)
    return handshake
  }

  /**
   * Called when the last caller has given up. Cancels the handshake, unless that caller timed out and the peer seems
   * merely busy.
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
 * Returns true for a near TLS address with a peer id. An address without one may belong to a load balancer, where a new
 * dial could reach a healthy node.
 */
export const isSharedHandshake = (address: string): boolean => isNearTls(address) && splitAddress(address).peerId !== undefined

const targetOf = (address: string): string => `${splitAddress(address).peerId} ${hostOf(address)}`

/** Returns true for a timeout error, and for an error caused by one. */
export const isTimeout = (reason: unknown): boolean =>
  MosaikError.is(reason, 'ERR_TIMEOUT') || (reason instanceof Error && MosaikError.is(reason.cause, 'ERR_TIMEOUT'))
