import { abortable, deadline, MosaikError, splitAddress } from '@mosaik/core'
import type { Clock } from '@mosaik/core'
import type { Connection } from '@libp2p/interface'
import { Expiry } from '../timers.ts'
import { hostOf, isNearTls } from './logic/dial-order.ts'

/** Time limit of a TLS handshake with a near, busy peer, ms. A bootstrap node accepts only one connection per event-loop iteration. */
export const BUSY_PEER_MS = 60_000
/** While more handshakes than this are pending, none outlives its callers. */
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
  /** The peer and its host. */
  readonly target: string
  readonly connection: Promise<Connection>
  /** Resolves when the handshake has ended or stalled. */
  readonly released: Promise<void>
  readonly controller: AbortController
  callers: number
  isStalled: boolean
  /** It has outlived a caller. */
  isOverdue: boolean
}

/**
 * TLS handshakes with near addresses, until their hello is answered. Such an address answers over TCP within 250 ms or fails, so a handshake
 * that takes longer usually waits for a busy peer, and a second one would only add to that peer's work. A handshake therefore outlives
 * callers that time out, the next caller joins it, and other transports to the same host wait for it.
 */
export class PendingHandshakes {
  readonly #init: PendingHandshakesInit
  /** By address, which ends in the peer id. */
  readonly #pending = new Map<string, Handshake>()
  /** Addresses at which waiting was in vain. A proxy may accept TCP for a peer that only QUIC reaches. */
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

  /** Dials an address, or joins the handshake that is under way there. */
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

  /** Resolves when all TLS handshakes with the peer and host of this address have ended or stalled. Undefined if it need not wait. */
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
      clock.turn(resolve) // Dials that the result makes needless are cancelled first.
    }
    void connection.then(hello).catch(onFailure).then(onEnd)
    return handshake
  }

  /** The last caller has left. */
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

/** True for a near TLS address of one peer. Without a peer id it may be a load balancer's, where another dial finds a node that is well. */
export const isSharedHandshake = (address: string): boolean => isNearTls(address) && splitAddress(address).peerId !== undefined

const targetOf = (address: string): string => `${splitAddress(address).peerId} ${hostOf(address)}`

/** True for a timeout, and for an error that one has caused. */
export const isTimeout = (reason: unknown): boolean =>
  MosaikError.is(reason, 'ERR_TIMEOUT') || (reason instanceof Error && MosaikError.is(reason.cause, 'ERR_TIMEOUT'))
