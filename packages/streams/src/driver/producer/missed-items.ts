import type { PeerId } from '@mosaik/core'
import type { Matcher } from '../../logic/criteria.ts'

/** Maximum number of disconnected subscriptions whose missed items are counted. Beyond it, the oldest is forgotten. */
const MAX_ABSENT = 1_024

interface Absence {
  readonly peerId: PeerId
  readonly matches: Matcher | undefined
  missed: number
}

/**
 * Counts the items that a slow consumer misses while it is disconnected. The consumer is told the number when it
 * reconnects.
 */
export class MissedItems {
  readonly #absent = new Map<string, Absence>()

  /**
   * Starts counting missed items for a subscription that was disconnected as too slow. `key` identifies the
   * subscription. The count starts at `absence.missed`, the number of items that were still unsent.
   */
  begin(key: string, absence: Absence): void {
    if (this.#absent.size >= MAX_ABSENT) this.#absent.delete(this.#absent.keys().next().value as string)
    this.#absent.set(key, absence)
  }

  /** Counts a sent datum as missed by each disconnected subscription whose filter matches it. */
  count(datum: unknown): void {
    for (const absence of this.#absent.values()) if (absence.matches?.(datum) ?? true) absence.missed += 1
  }

  /** Stops counting missed items for a peer that has left the network. */
  forget(peerId: PeerId): void {
    for (const [key, absence] of this.#absent) if (absence.peerId === peerId) this.#absent.delete(key)
  }

  /**
   * Called when a subscription has reconnected. Returns the number of items that it missed while it was disconnected,
   * and stops counting for it.
   */
  end(key: string): number {
    const missed = this.#absent.get(key)?.missed ?? 0
    this.#absent.delete(key)
    return missed
  }
}
