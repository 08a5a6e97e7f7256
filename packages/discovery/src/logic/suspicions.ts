/**
 * Time that a suspected peer has to refute the suspicion, ms. It allows for a gossip round trip through a large
 * network.
 */
export const REFUTATION_MS = 2000
/**
 * Maximum number of suspicions that a node remembers: one per entry of a full catalog. Beyond that, the node first
 * evicts suspicions that refer to an entry version it does not have. Then it evicts the oldest.
 */
const MAX_SUSPICIONS = 16_384
/**
 * A suspicion refers to one version of the suspect's entry, and may arrive before that version does. This is how long
 * the suspicion then waits for the version, in ms.
 */
const EARLY_MS = 10 * 60_000

/**
 * A report that some node has lost its connection to a peer and could not restore it. On the wire and in metrics it is
 * called a loss. It holds until the peer signs a newer entry, so a live peer refutes it by renewing its entry.
 */
export interface Suspicion {
  /** The suspected peer's hashed id (see `keyOf`). */
  readonly key: string
  /**
   * Identifies the version of the suspect's entry that the reporting node last saw. It holds the first digits of that
   * version's id.
   */
  readonly statement: string
  /** When the connection was lost, in ms since the epoch by the reporter's clock. */
  readonly since: number
}

/** A suspicion as a neighbour sends it. */
export interface ReportedSuspicion extends Suspicion {
  /** How long the neighbour has known of the suspicion, ms. */
  readonly age: number
}

/**
 * The result of adding a suspicion:
 *
 * - `news`: it is new and must be forwarded;
 * - `early`: it is kept until the version of the entry that it refers to arrives;
 * - `void`: it is already known, or there is a suspicion against the peer's current entry instead.
 */
export type SuspicionOutcome = 'news' | 'early' | 'void'

interface Held extends Suspicion {
  /** Monotonic time at which the suspicion was received, minus its reported age. */
  readonly receivedAt: number
  /** Monotonic time at which the suspicion is confirmed, unless the peer refutes it first. */
  readonly dueAt: number
  isConfirmed: boolean
}

/**
 * Stores the suspicions (reports of unreachable peers) that this node has raised or received. The callback `latest`
 * takes a hashed peer id, and returns the version id of that peer's latest entry.
 */
export class Suspicions {
  readonly #latest: (key: string) => string | undefined
  readonly #held = new Map<string, Held>()

  constructor(latest: (key: string) => string | undefined) {
    this.#latest = latest
  }

  /**
   * Adds a suspicion. `grace` is the time that the suspect has left to refute it. `age` is how long the sender has
   * already known of it. Both are in ms.
   */
  add({ key, statement, since }: Suspicion, now: number, grace: number = REFUTATION_MS, age = 0): SuspicionOutcome {
    const isCurrent = this.#isCurrent({ key, statement })
    const known = this.#held.get(key)
    if (known !== undefined && (known.statement === statement || (!isCurrent && this.#isCurrent(known)))) return 'void'
    this.#held.delete(key)
    this.#held.set(key, { key, statement, since, receivedAt: now - age, dueAt: now + grace, isConfirmed: false })
    if (this.#held.size > MAX_SUSPICIONS) this.#makeRoom()
    return isCurrent ? 'news' : 'early'
  }

  /**
   * Handles a new version of a peer's entry. Returns true if a waiting suspicion refers to this version and must now be
   * forwarded. A suspicion against any other version is refuted and dropped.
   */
  arrived(key: string): boolean {
    const held = this.#held.get(key)
    if (held === undefined || this.#isCurrent(held)) return held !== undefined
    this.#held.delete(key)
    return false
  }

  has(key: string): boolean {
    return this.#held.has(key)
  }

  forget(key: string): void {
    this.#held.delete(key)
  }

  /** Removes suspicions that refer to an entry version that has not arrived within `EARLY_MS`. */
  prune(now: number): void {
    for (const held of this.#held.values()) if (now - held.dueAt > EARLY_MS && !this.#isCurrent(held)) this.#held.delete(held.key)
  }

  /** Confirms and returns the suspicions that were not refuted in time. Each is returned once. */
  due(now: number): Suspicion[] {
    const due = [...this.#held.values()].filter((held) => !held.isConfirmed && held.dueAt <= now && this.#isCurrent(held))
    for (const held of due) held.isConfirmed = true
    return due
  }

  /** Returns the suspicion against a peer if it is confirmed and still current. */
  confirmed(key: string): Suspicion | undefined {
    const held = this.#held.get(key)
    return held?.isConfirmed === true && this.#isCurrent(held) ? held : undefined
  }

  /** Returns the time at which the next suspicion is due to be confirmed, or undefined if none is waiting. */
  nextDue(): number | undefined {
    const waiting = [...this.#held.values()].filter((held) => !held.isConfirmed && this.#isCurrent(held))
    return waiting.length === 0 ? undefined : Math.min(...waiting.map(({ dueAt }) => dueAt))
  }

  /**
   * Returns the current suspicions in the form that is sent to a neighbour. With `keys`, only those against the given
   * peers.
   */
  report(now: number, keys?: Iterable<string>): ReportedSuspicion[] {
    const chosen = keys === undefined ? this.#held.values() : [...keys].flatMap((key) => this.#held.get(key) ?? [])
    return [...chosen]
      .filter((held) => this.#isCurrent(held))
      .map(({ key, statement, since, receivedAt }) => ({ key, statement, since, age: now - receivedAt }))
  }

  #makeRoom(): void {
    const [oldest] = this.#held.keys()
    const early = this.#held.values().find((held) => !this.#isCurrent(held))
    this.#held.delete(early?.key ?? (oldest as string))
  }

  #isCurrent({ key, statement }: Pick<Suspicion, 'key' | 'statement'>): boolean {
    return this.#latest(key)?.startsWith(statement) === true
  }
}
