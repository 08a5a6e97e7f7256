/**
 * Time that a suspected peer has to refute the suspicion, ms. It allows for a gossip round trip through a large
 * network.
 */
export const REFUTATION_MS = 2000
/**
 * Maximum number of suspicions (reports that a peer is unreachable) that a node remembers. It allows one for each entry
 * of a full catalog. Above the limit, the node first evicts suspicions about a version of a catalog entry that it does
 * not have. Then it evicts the oldest ones.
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
   * The version of the suspected peer's catalog entry that the reporting node last saw, given as the first digits of
   * that version's id.
   */
  readonly statement: string
  /** When the connection was lost, in ms since the epoch by the reporter's clock. */
  readonly since: number
}

/** A suspicion as a neighbour sends it. */
export interface ReportedSuspicion extends Suspicion {
  /** Time for which the neighbour has known of this suspicion (a report that a peer is unreachable), ms. */
  readonly age: number
}

/**
 * The result of adding a suspicion (a report that a peer is unreachable). Each suspicion refers to one version of that
 * peer's catalog entry.
 *
 * - `news`: the suspicion is new and must be forwarded.
 * - `early`: it refers to a version that has not arrived yet, and is kept until that version arrives.
 * - `void`: it is ignored. Either it is already known, or a stored suspicion refers to the current version and this one
 *   does not.
 */
export type SuspicionOutcome = 'news' | 'early' | 'void'

interface Held extends Suspicion {
  /**
   * Monotonic time at which the sender learned of the suspicion: the time of receipt, minus the age that the sender
   * reported.
   */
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
   * Updates the suspicion (a report that a peer is unreachable) when a new version of the peer's entry arrives. A
   * suspicion can arrive before the version that it refers to. If it refers to this version, returns true, and the
   * caller must forward it. A suspicion about any other version is dropped as refuted.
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

  /**
   * Removes suspicions (reports that a peer is unreachable) that have waited too long. Each refers to one version of
   * the peer's entry, and is removed if that version has not arrived within `EARLY_MS`.
   */
  prune(now: number): void {
    for (const held of this.#held.values()) if (now - held.dueAt > EARLY_MS && !this.#isCurrent(held)) this.#held.delete(held.key)
  }

  /** Confirms and returns the suspicions that were not refuted in time. Each is returned once. */
  due(now: number): Suspicion[] {
    const due = [...this.#held.values()].filter((held) => !held.isConfirmed && held.dueAt <= now && this.#isCurrent(held))
    for (const held of due) held.isConfirmed = true
    return due
  }

  /**
   * Returns the report that a peer is unreachable (a suspicion), if the peer did not refute it in time. Returns
   * undefined if the report is not about the peer's latest catalog entry.
   */
  confirmed(key: string): Suspicion | undefined {
    const held = this.#held.get(key)
    return held?.isConfirmed === true && this.#isCurrent(held) ? held : undefined
  }

  /**
   * Returns the time at which the next suspicion (a report that a peer is unreachable) will be confirmed, unless the
   * peer refutes it first. Returns undefined if no suspicion awaits confirmation.
   */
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
