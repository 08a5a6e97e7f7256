import type { PeerId } from '../id/types.ts'

/** How many inbound exchanges of a protocol may be open, in all and of one peer. */
export interface InboundLimits {
  readonly total: number
  readonly perPeer: number
}

/** Counts open inbound exchanges, so that no peer can take all of a node's attention. */
export interface InboundGate {
  /** Returns what gives the place back, or undefined when there is none. */
  enter(peer: PeerId): (() => void) | undefined
}

export function createInboundGate(limits: InboundLimits): InboundGate {
  return new CountingGate(limits)
}

class CountingGate implements InboundGate {
  readonly #limits: InboundLimits
  readonly #open = new Map<PeerId, number>()
  #total = 0

  constructor(limits: InboundLimits) {
    this.#limits = limits
  }

  enter(peer: PeerId): (() => void) | undefined {
    const open = this.#open.get(peer) ?? 0
    if (this.#total >= this.#limits.total || open >= this.#limits.perPeer) return undefined
    this.#total++
    this.#open.set(peer, open + 1)
    return () => {
      this.#total--
      const left = (this.#open.get(peer) ?? 1) - 1
      if (left === 0) this.#open.delete(peer)
      else this.#open.set(peer, left)
    }
  }
}
