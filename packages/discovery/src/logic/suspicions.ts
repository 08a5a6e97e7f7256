/**
 * Time that a suspected peer has to refute the suspicion, ms. It allows for a gossip round trip through a large
 * network.
 */
export const REFUTATION_MS = 2000
/**
 * Maximum number of suspicions (reports that a peer is unreachable) that a node remembers. That is enough for one per
 * peer of a full catalog.
 *
 * Above the limit, the node evicts suspicions in this order:
 * 1. Those that do not match its own catalog. Each suspicion names one version of the suspected peer's catalog entry,
 *    and the node may not have that version.
 * 2. The oldest ones.
 */
const MAX_SUSPICIONS = 16_384
/**
 * How long a suspicion waits for the catalog entry that it refers to, in ms. A suspicion is a report that a peer is
 * unreachable. It names one version of that peer's entry, and may reach this node before that version does.
 */
const EARLY_MS = 10 * 60_000

/**
 * A report that some node has lost its connection to a peer and could not restore it. On the wire and in metrics, a
 * suspicion is called a loss.
 *
 * A suspicion stays in force until the suspected peer signs a newer catalog entry. If the peer is alive, it therefore
 * refutes the suspicion by renewing its entry.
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
  /**
   * How long the neighbour that sent this suspicion has known of it, in ms. A suspicion is a report that some peer is
   * unreachable.
   */
  readonly age: number
}

/**
 * The result of adding a suspicion (a report that a peer is unreachable). Each suspicion names one version of that
 * peer's catalog entry.
 *
 * - `news`: the suspicion is new and must be forwarded.
 * - `early`: it names a version that this node has not received yet. It is kept until that version arrives.
 * - `void`: it is ignored, because it is already known. A suspicion about any version but the current one is also
 *   ignored if one about the current version is already stored.
 */
export type SuspicionOutcome = 'news' | 'early' | 'void'

interface Held extends Suspicion {
  /**
   * Monotonic time since which this suspicion (a report that a peer is unreachable) has been known. If a neighbour sent
   * the report, the time is backdated by how long that neighbour had already known of it. For example, if the neighbour
   * had known for 2 s, this value is 2 s before the report arrived.
   */
  readonly receivedAt: number
  /** Monotonic time at which the suspicion is confirmed, unless the peer refutes it first. */
  readonly dueAt: number
  isConfirmed: boolean
}

/**
 * Stores the suspicions (reports of unreachable peers) that this node has raised or received.
 *
 * Each suspicion refers to one version of the suspected peer's catalog entry. To tell whether that version is current,
 * the class calls `latest`. This callback takes a hashed peer id, and returns the id of the latest version of that
 * peer's entry.
 */
export class Suspicions {
  readonly #latest: (key: string) => string | undefined
  readonly #held = new Map<string, Held>()

  constructor(latest: (key: string) => string | undefined) {
    this.#latest = latest
  }

  /**
   * Adds a suspicion: a report that a peer is unreachable. `grace` is the time that this peer has left to prove that it
   * is alive. `age` is how long the node that passed on the report has already known of it. Both are in ms.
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
   * Called when a new version of a peer's catalog entry arrives. Updates the suspicion against that peer, if there is
   * one. A suspicion is a report that the peer is unreachable, and it refers to one version of the peer's entry.
   * - If it refers to the new version, the suspicion has merely reached this node before the entry did. It takes effect
   *   now. The method returns true, and the caller must forward the suspicion.
   * - If it refers to any other version, the new entry counts as proof that the peer is alive. The suspicion is
   *   dropped.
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
   * Removes the suspicions that have waited too long for a matching catalog entry.
   *
   * A suspicion is a report that a peer is unreachable. It refers to one version of that peer's catalog entry, and it
   * may reach this node before that version does. It is then kept, and waits up to `EARLY_MS` for the version to
   * arrive.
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
   * Returns the confirmed suspicion against a peer, or undefined if there is none. A suspicion is a report that the
   * peer is unreachable. It is confirmed if the peer did not refute it in time. It counts only while it is about the
   * peer's latest catalog entry.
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
   * Returns the current suspicions (reports that a peer is unreachable) in the form that is sent to a neighbour. `keys`
   * holds hashed peer ids. If it is given, only the suspicions against those peers are returned.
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
