import { MosaikError } from '@mosaik/core'
import type { Clock, PeerId } from '@mosaik/core'
import { HANDSHAKE_TIMEOUT_MS, PENDING_HANDSHAKES } from '../../wire/protocol.ts'

/** Half of what a producer's node admits, because it may still be checking subscribes that this node has abandoned. */
const MAX_HANDSHAKES = PENDING_HANDSHAKES.perPeer / 2

interface PeerHandshakes {
  running: number
  /** Each starts one handshake. There is at most one for each subscription. */
  readonly waiting: Set<() => void>
}

/** Keeps this node's concurrent subscribes to each peer below the number at which that peer refuses them. */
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
