import type { PeerId } from '../id/types.ts'
import type { Clock } from '../time/clock.ts'

/** Least time between two probes of one peer, ms. */
const PROBE_PAUSE_MS = 1000
/** Maximum number of broken connections that are remembered. The oldest is forgotten first. */
const MAX_PEERS = 1024

export interface BrokenConnection {
  /** Whether the peer's host closed the connection while data was arriving. */
  readonly wasClosedByHost: boolean
  /** Probes the peer's port, and calls `onRefused` if the host refuses it. */
  readonly probe: (onRefused: () => void) => void
}

interface LostPeer {
  readonly probe: BrokenConnection['probe']
  /** Monotonic time of the last probe, ms. */
  probedAt: number
  seemsKilled: boolean
}

/** Implements `Endpoint.seemsKilled`. It probes only the peers that a caller asks about. */
export class KillSigns {
  readonly #clock: Clock
  readonly #lost = new Map<PeerId, LostPeer>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  onBroken(peer: PeerId, { wasClosedByHost, probe }: BrokenConnection): void {
    this.#lost.set(peer, { probe, probedAt: Number.NEGATIVE_INFINITY, seemsKilled: wasClosedByHost })
    if (this.#lost.size > MAX_PEERS) this.#lost.delete(this.#lost.keys().next().value as PeerId)
  }

  onConnected(peer: PeerId): void {
    this.#lost.delete(peer)
  }

  seemsKilled(peer: PeerId): boolean {
    const lost = this.#lost.get(peer)
    if (lost === undefined) return false
    const now = this.#clock.monotonic()
    if (!lost.seemsKilled && now - lost.probedAt >= PROBE_PAUSE_MS) {
      lost.probedAt = now
      lost.probe(() => void (lost.seemsKilled = true))
    }
    return lost.seemsKilled
  }
}
