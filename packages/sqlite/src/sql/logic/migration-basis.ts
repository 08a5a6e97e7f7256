/** Time within which a migrator is expected to follow its read with its call, ms. */
export const RACE_MS = 60_000
/** Reads within this time share one record, ms. */
const SIGHTING_MS = 1_000

/** The highest log index that the client had seen at the monotonic time `at`. */
interface Sighting {
  readonly began: number
  at: number
  index: number
}

/**
 * Tracks the state by which a client's migrators have chosen their statements. The client cannot know which read was a migrator's,
 * so it assumes the first one that began after its last migration.
 */
export class MigrationBasis {
  /** Log index of this client's last migration that has only deleted rows, until the next read. */
  resetAt = 0
  /** Number of finished migrations. */
  #round = 0
  /** Log index of that read. Until there is one, a migrator may continue with its next step from the last migration. */
  #since: number | null = null
  #hasRead = false
  /** The last migration, until the next call. A second migrator on this client may have chosen the same statements. */
  #last: { readonly fingerprints: readonly string[]; readonly since: number | null } | undefined
  /** The sightings of the last `RACE_MS`, and the one before them. */
  readonly #sightings: Sighting[] = []

  /** Called when any other call begins. Returns the round for `onRead`. */
  onCall(): number {
    this.#last = undefined
    return this.#round
  }

  onRead(round: number, index: number): void {
    if (round === this.#round && !this.#hasRead) {
      this.#hasRead = true
      this.#since = index
      this.resetAt = 0
    } else this.#since = Math.min(this.#since ?? index, index)
  }

  /** Called when a read or a migration has shown the state at `index`. */
  onSeen(index: number, now: number): void {
    const sightings = this.#sightings
    const last = sightings.at(-1)
    if (last !== undefined && index <= last.index) return
    if (last !== undefined && now - last.began < SIGHTING_MS) {
      last.at = now
      last.index = index
      return
    }
    sightings.push({ began: now, at: now, index })
    while (now - (sightings[1]?.at ?? now) > RACE_MS) sightings.shift()
  }

  /** Returns the log index up to which a call at the time `now` cannot have raced with a migration. */
  settledAt(now: number): number {
    return this.#sightings.findLast(({ at }) => now - at > RACE_MS)?.index ?? 0
  }

  /** Returns the log index after which other migrations conflict with these statements, or null without any read. */
  sinceFor(fingerprints: readonly string[]): number | null {
    const last = this.#last
    const overlaps = last?.fingerprints.every((each, i) => each === (fingerprints[i] ?? each)) === true
    return overlaps ? (last.since ?? this.#since) : this.#since
  }

  onFinished(fingerprints: readonly string[], since: number | null, migratedAt: number | undefined): void {
    this.#round++
    this.#hasRead = false
    if (migratedAt === undefined) return
    this.#last = { fingerprints, since }
    if (since !== null) this.#since = migratedAt
  }
}
