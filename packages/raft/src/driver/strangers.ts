import type { PeerId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'

/** A bond takes its time, and a node that has gone renews its entry no more. */
const PATIENCE_MS = 30_000

interface Sighting {
  readonly since: number
  readonly entry: PeerEntry
}

/** Nodes that are in the group by their entries, and with whom the leader of this history has no bond: they may be in another history. */
export class Strangers {
  readonly #seen = new Map<PeerId, Sighting>()
  #told = ''

  /** Those who have renewed their entries meanwhile; undefined when they are the same as the last time. */
  look(unbonded: readonly PeerEntry[], now: number): readonly PeerId[] | undefined {
    if (unbonded.length === 0 && this.#seen.size === 0) return undefined
    const present = new Map(unbonded.map((entry) => [entry.peerId, entry]))
    for (const peerId of this.#seen.keys()) if (!present.has(peerId)) this.#seen.delete(peerId)
    for (const entry of unbonded) if (!this.#seen.has(entry.peerId)) this.#seen.set(entry.peerId, { since: now, entry })
    const strangers = [...this.#seen]
      .filter(([peerId, { since, entry }]) => now - since >= PATIENCE_MS && present.get(peerId)?.updatedAt !== entry.updatedAt)
      .map(([peerId]) => peerId)
      .sort()
    const text = strangers.join()
    if (text === this.#told) return undefined
    this.#told = text
    return strangers
  }
}
