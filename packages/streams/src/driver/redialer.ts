import type { Endpoint, PeerId } from '@mosaik/core'
import { backoff } from '@mosaik/core/internal'

/** Backoff between attempts to reach a peer whose connection was lost. Delays are in ms. */
export const REDIAL_PAUSES = { initial: 50, factor: 2, max: 1000, jitter: 0.5 }
/** Maximum number of concurrent dials. Further attempts are skipped, and retried after their next backoff delay. */
const MAX_DIALS = 8

/**
 * Lets a producer's node redial consumer nodes whose connection was lost. The consumer nodes redial too, but they
 * cannot succeed if the producer's node has changed its address or is behind a NAT.
 */
export class Redialer {
  readonly #endpoint: Endpoint
  readonly #dialling = new Set<PeerId>()

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint
  }

  /** Dials the peer whenever there is no connection to it, until the returned function is called. */
  start(peer: PeerId): () => void {
    const { clock, connections, prng } = this.#endpoint
    const over = new AbortController()
    const pauses = backoff(REDIAL_PAUSES, prng)
    let cancel = (): void => {}
    const next = (): void => {
      cancel = clock.after(pauses.next().value, () => {
        next()
        if (!connections.value.has(peer)) void this.#dial(peer, over.signal)
      })
    }
    next()
    return () => {
      cancel()
      over.abort()
    }
  }

  async #dial(peer: PeerId, signal: AbortSignal): Promise<void> {
    if (this.#dialling.has(peer) || this.#dialling.size >= MAX_DIALS) return
    this.#dialling.add(peer)
    await this.#endpoint.connect(peer, { signal }).catch(() => {}) // a failed dial is retried after the next backoff delay
    this.#dialling.delete(peer)
  }
}
