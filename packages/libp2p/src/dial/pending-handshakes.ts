import { type Clock, MosaikError, splitAddress } from '@mosaik/core'
import { abortable, deadline } from '@mosaik/core/internal'
import type { Connection } from '@libp2p/interface'
import { Expiry } from '../timers.ts'
import { hostOf, isNearTls } from './logic/dial-order.ts'

/**
 * Timeout of a TLS handshake with a busy peer on this machine or in a private network, ms. It is long because many
 * nodes may dial one bootstrap node at once. The bootstrap node accepts only one connection per event-loop iteration,
 * so the last dialers wait a long time: about 100 s if 200 nodes share one core.
 *
 * A dialer that gives up loses its place in that queue. Its dead socket stays there, and its next dials add more, so a
 * short timeout turns a slow start into one that never finishes.
 */
const BUSY_PEER_MS = 180_000
/** Time for which handshakes with an address are not shared, after a shared one has only wasted time, ms. */
const UNRESPONSIVE_MS = 60_000
/**
 * Limit on the number of pending handshakes, which decides whether abandoned ones keep running. A handshake is
 * abandoned when all dials that waited for it have timed out.
 *
 * Up to this limit, an abandoned handshake keeps running, so that the next dial can reuse it. Above the limit, it is
 * cancelled.
 */
export const MAX_PENDING = 256

export interface PendingHandshakesInit {
  readonly clock: Clock
  /** Aborts when the endpoint closes. */
  readonly closing: AbortSignal
  /**
   * Dials one address. `onStalled` is called if the TLS handshake is stuck because its packets get lost. It is not
   * called if the peer is merely busy.
   */
  readonly dial: (address: string, signal: AbortSignal, onStalled?: () => void) => Promise<Connection>
  /**
   * Resolves when Mosaik's own handshake (hello and ack) on a new connection has succeeded, and rejects when it has
   * failed.
   */
  readonly hello: (connection: Connection) => Promise<void> | undefined
}

interface Handshake {
  /**
   * The peer id and host of the dialled address, joined into one key. Dials over other transports use it to find the
   * handshakes that they must wait for.
   */
  readonly target: string
  readonly connection: Promise<Connection>
  /** Resolves when other dials no longer need to wait for this handshake, because it has ended or makes no progress. */
  readonly released: Promise<void>
  readonly controller: AbortController
  callers: number
  isStalled: boolean
  /** True once all callers that waited for this handshake have given up. */
  isOverdue: boolean
}

/**
 * Avoids overloading a busy peer with repeated TLS handshakes:
 * - All dials to the same TLS address share one handshake.
 * - The handshake keeps running after its callers have timed out, and the next caller reuses it.
 * - Dials to the same host over other transports wait for it.
 *
 * These rules hold until the peer has replied to Mosaik's first frame on the connection (the hello).
 *
 * They apply only to addresses on this machine or in a private network. There, TCP either connects within 250 ms or
 * fails. A handshake that takes longer usually means that the peer is busy, and a second one would only add to its
 * load.
 */
export class PendingHandshakes {
  readonly #init: PendingHandshakesInit
  /** Pending handshakes, keyed by the full address (with `/p2p/<peer id>`). */
  readonly #pending = new Map<string, Handshake>()
  /**
   * Addresses for which each dial starts its own TLS handshake, instead of sharing one with other dials.
   *
   * An address is added when sharing has only wasted time:
   * 1. The callers of a shared handshake time out.
   * 2. The handshake keeps running, in case the peer is merely busy.
   * 3. The handshake fails anyway.
   *
   * That can happen if a proxy accepts TCP connections for a peer that is reachable only over QUIC.
   */
  readonly #unresponsive = new Set<string>()
  readonly #unresponsiveExpiry: Expiry<string>

  constructor(init: PendingHandshakesInit) {
    this.#init = init
    this.#unresponsiveExpiry = new Expiry(init.clock, UNRESPONSIVE_MS, (address) => this.#unresponsive.delete(address))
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
   * Returns a promise that a dial of `address` should await first, or undefined if the dial can start at once. A dial
   * waits if TLS handshakes with the same peer and host are pending. That peer is probably busy, and another dial would
   * add to its load. The promise resolves when all those handshakes have ended or stalled.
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
      // Release the dials to this peer over other transports, which were held back until this handshake ended.
      //
      // Do so only in the next event-loop iteration. If the handshake has succeeded, the peer is connected, and the
      // code that started those dials is about to cancel them. The delay lets it cancel them before they begin.
      clock.turn(resolve)
    }
    void connection.then(hello).catch(onFailure).then(onEnd)
    return handshake
  }

  /**
   * Called when the last caller that was waiting for a handshake has given up. Cancels the handshake, unless the peer
   * seems merely busy.
   *
   * The handshake keeps running only if all of these hold:
   * - The caller gave up because of a timeout.
   * - The handshake has not stalled. A stall means that its packets were lost.
   * - At most `MAX_PENDING` handshakes are pending.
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
 * Returns true if concurrent dials to this address should share one handshake. They do for a TLS address that is local
 * or private, and that includes a peer id.
 *
 * An address without a peer id is excluded, because it may belong to a load balancer. If one handshake is stuck on an
 * unhealthy node behind it, a separate dial could still reach a healthy node.
 */
export const isSharedHandshake = (address: string): boolean => isNearTls(address) && splitAddress(address).peerId !== undefined

const targetOf = (address: string): string => `${splitAddress(address).peerId} ${hostOf(address)}`

/** Returns true for a timeout error, and for an error caused by one. */
export const isTimeout = (reason: unknown): boolean =>
  MosaikError.is(reason, 'ERR_TIMEOUT') || (reason instanceof Error && MosaikError.is(reason.cause, 'ERR_TIMEOUT'))
