import type { PeerId } from '@mosaik/core'
import type { StreamsContext } from '../context.ts'

/** Maximum number of measurements at a time. */
const MAX_MEASURING = 8
/** Number of other connected peers that stand in for the consumers that are not connected yet. */
const STAND_INS = 2

/** Estimates how far away the consumers are for which a new producer waits. */
export class ConsumerDistance {
  /** The longest measured round trip, ms. */
  roundTripMs = 0
  readonly #context: StreamsContext
  readonly #connectedAtStart: ReadonlySet<PeerId>
  readonly #asked = new Set<PeerId>()
  readonly #measuring = new Set<PeerId>()

  constructor(context: StreamsContext) {
    this.#context = context
    this.#connectedAtStart = context.endpoint.connections.value
  }

  /** Whether a peer that has only just connected is being measured. It is alive, so its result is worth waiting for. */
  get awaitsNewcomer(): boolean {
    return this.#measuring.values().some((peerId) => !this.#connectedAtStart.has(peerId))
  }

  isMeasuring(peerId: PeerId): boolean {
    return this.#measuring.has(peerId)
  }

  /** Measures each connected peer among `missing` once. */
  measure(missing: readonly PeerId[]): void {
    const connected = this.#context.endpoint.connections.value
    const standIns = connected.values().take(STAND_INS)
    for (const peerId of [...missing.filter((each) => connected.has(each)), ...standIns])
      if (!this.#asked.has(peerId) && this.#measuring.size < MAX_MEASURING) void this.#measure(peerId)
  }

  async #measure(peerId: PeerId): Promise<void> {
    this.#asked.add(peerId)
    this.#measuring.add(peerId)
    const roundTripMs = await this.#context.discovery.measureRtt(peerId, { once: true }).catch(() => undefined) // the node is closing
    this.#measuring.delete(peerId)
    this.roundTripMs = Math.max(this.roundTripMs, roundTripMs ?? 0)
  }
}
