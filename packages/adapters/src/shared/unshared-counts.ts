/** The hits of a key in a window that only this process knows. */
export interface UnsharedCount {
  readonly count: number
  /** Monotonic time. */
  readonly endsAt: number
}

/** Number of keys that a `RecentCounts` keeps at least. It keeps at most twice as many. */
const MIN_KEYS = 32_768

/** A table that forgets the keys with the oldest writes, half of them at a time. */
class RecentCounts {
  #newer = new Map<string, UnsharedCount>()
  #older = new Map<string, UnsharedCount>()

  get(key: string): UnsharedCount | undefined {
    return this.#newer.get(key) ?? this.#older.get(key)
  }

  set(key: string, count: UnsharedCount): void {
    if (this.#newer.set(key, count).size < MIN_KEYS) return
    this.#older = this.#newer
    this.#newer = new Map()
  }

  delete(key: string): void {
    this.#newer.delete(key)
    this.#older.delete(key)
  }

  keys(): string[] {
    return [...this.#older.keys(), ...this.#newer.keys()]
  }
}

/** The counts of the keys for which a rate limit's Map has no room. Keys with one hit are kept apart, so that a flood of them displaces no other. */
export class UnsharedCounts {
  /** Undefined while no window is open. */
  #tables: { readonly single: RecentCounts; readonly repeated: RecentCounts; endsAt: number } | undefined
  readonly #now: () => number

  constructor(now: () => number) {
    this.#now = now
  }

  get(key: string): UnsharedCount | undefined {
    if (this.#tables === undefined) return undefined
    const now = this.#now()
    if (this.#tables.endsAt <= now) this.#tables = undefined
    const found = this.#tables?.repeated.get(key) ?? this.#tables?.single.get(key)
    return found !== undefined && found.endsAt > now ? found : undefined
  }

  set(key: string, count: UnsharedCount): void {
    const tables = (this.#tables ??= { single: new RecentCounts(), repeated: new RecentCounts(), endsAt: 0 })
    this.delete(key)
    tables.endsAt = Math.max(tables.endsAt, count.endsAt)
    tables[count.count > 1 ? 'repeated' : 'single'].set(key, count)
  }

  delete(key: string): void {
    this.#tables?.single.delete(key)
    this.#tables?.repeated.delete(key)
  }

  clear(prefix: string): void {
    if (this.#tables === undefined) return
    for (const key of [...this.#tables.single.keys(), ...this.#tables.repeated.keys()]) if (key.startsWith(prefix)) this.delete(key)
  }
}
