import { MosaikError } from '@mosaik/core'
import type { Clock, PeerId } from '@mosaik/core'
import { HANDSHAKE_TIMEOUT_MS, PENDING_HANDSHAKES } from '../../wire/protocol.ts'

/**
 * Most concurrent handshakes with one peer. It is half of the peer's limit, because the peer may still be checking
 * handshakes that this node has abandoned.
 */
const MAX_HANDSHAKES = PENDING_HANDSHAKES.perPeer / 2

interface PeerHandshakes {
  running: number
  /** Callbacks that each start one waiting handshake. There is at most one per subscription. */
  readonly waiting: Set<() => void>
}

/**
 * Keeps the number of this node's concurrent handshakes with each peer below the limit at which the peer refuses them.
 */
export class HandshakeLimiter {
  readonly #clock: Clock
  readonly #peers = new Map<PeerId, PeerHandshakes>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Waits for a free slot, in call order, and returns the idempotent function that releases it. Rejects with `ERR_TIMEOUT` after 20 s, or with
   * the signal's reason.
   */
  async acquire(peerId: PeerId, signal: AbortSignal): Promise<() => void> {
    signal.throwIfAborted()
    const peer = this.#peers.get(peerId) ?? { running: 0, waiting: new Set() }
    this.#peers.set(peerId, peer)
    if (peer.running < MAX_HANDSHAKES) peer.running++
    else await this.#wait(peer, signal)
    let isReleased = false
    return () => {
      if (isReleased) return
      isReleased = true
      const [next] = peer.waiting
      if (next !== undefined) next()
      else if (--peer.running === 0) this.#peers.delete(peerId)
    }
  }

  #wait({ waiting }: PeerHandshakes, signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        waiting.delete(start)
        cancel()
        signal.removeEventListener('abort', onAbort)
      }
      const start = (): void => (leave(), resolve())
      const onAbort = (): void => (leave(), reject(signal.reason))
      const cancel = this.#clock.after(HANDSHAKE_TIMEOUT_MS, () => {
        leave()
        reject(new MosaikError('ERR_TIMEOUT', `waited ${HANDSHAKE_TIMEOUT_MS / 1000} s behind other subscribes to this peer`))
      })
      signal.addEventListener('abort', onAbort)
      waiting.add(start)
    })
  }
}
