import type { PeerId } from '@mosaik/core'
import type { Matcher } from '../../logic/criteria.ts'

/** Subscriptions that are counted for; the one that was cut off first is forgotten first. */
const MAX_ABSENT = 1_024

interface Absence {
  readonly peerId: PeerId
  readonly matches: Matcher | undefined
  missed: number
}

/** Counts what consumers miss that were cut off for being slow, until they are back, so that they can be told. */
export class MissedItems {
  readonly #absent = new Map<string, Absence>()

  /** The subscription of this key was cut off, and with it so many items that waited. */
  begin(key: string, absence: Absence): void {
    if (this.#absent.size >= MAX_ABSENT) this.#absent.delete(this.#absent.keys().next().value as string)
    this.#absent.set(key, absence)
  }

  /** A datum was taken. */
  count(datum: unknown): void {
    for (const absence of this.#absent.values()) if (absence.matches?.(datum) ?? true) absence.missed += 1
  }

  /** The peer has left the network. */
  forget(peerId: PeerId): void {
    for (const [key, absence] of this.#absent) if (absence.peerId === peerId) this.#absent.delete(key)
  }

  /** It is back. Returns how many items it has missed. */
  end(key: string): number {
    const missed = this.#absent.get(key)?.missed ?? 0
    this.#absent.delete(key)
    return missed
  }
}
