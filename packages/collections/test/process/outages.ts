import { KINDS } from './kinds.ts'
import type { Kind } from './kinds.ts'

/**
 * Whom a kill hit in a collection: only its leader, its leader while further voters were missing, or only other
 * members.
 */
export type Cause = 'leader' | 'leader and more' | 'others'

interface Pending {
  readonly at: number
  readonly cause: Cause
  /** For each client, the number of its last write before the kill. */
  readonly given: ReadonlyMap<string, number>
}

/** Measures the time from each kill until a write sent after it is acknowledged. */
export class Outages {
  readonly #pending = new Map<Kind, Pending[]>(KINDS.map((kind) => [kind, []]))
  readonly #times = new Map<string, number[]>()
  readonly #given = new Map<string, number>()

  given(client: string, number: number): void {
    this.#given.set(client, number)
  }

  gone(client: string): void {
    this.#given.delete(client)
  }

  killed(at: number, causeOf: (kind: Kind) => Cause): void {
    const given = new Map(this.#given)
    for (const [kind, pending] of this.#pending) pending.push({ at, cause: causeOf(kind), given })
  }

  acknowledged(kind: Kind, client: string, number: number): void {
    const pending = this.#pending.get(kind) as Pending[]
    if (pending.length === 0) return
    const left = pending.filter(({ at, cause, given }) => {
      if (number <= (given.get(client) ?? 0)) return true
      this.#add(kind, cause, performance.now() - at)
      return false
    })
    this.#pending.set(kind, left)
  }

  /** The outage that has lasted longest and is not over. */
  get oldest(): { readonly kind: Kind; readonly at: number } | undefined {
    return [...this.#pending]
      .flatMap(([kind, [first]]) => (first === undefined ? [] : [{ kind, at: first.at }]))
      .toSorted((a, b) => a.at - b.at)[0]
  }

  /** Returns the sorted durations, ms. */
  times(kind: Kind, cause: Cause): readonly number[] {
    return (this.#times.get(`${kind} ${cause}`) ?? []).toSorted((a, b) => a - b)
  }

  #add(kind: Kind, cause: Cause, ms: number): void {
    const key = `${kind} ${cause}`
    this.#times.set(key, [...(this.#times.get(key) ?? []), ms])
  }
}
