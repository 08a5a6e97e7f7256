/**
 * Tracks the state by which a client's migrators have chosen their statements. The client cannot know which read was a migrator's,
 * so it assumes the first one that began after its last migration.
 */
export class MigrationBasis {
  /** Number of finished migrations. */
  #round = 0
  /** Log index of that read. Until there is one, a migrator may continue with its next step from the last migration. */
  #since: number | null = null
  #hasRead = false
  /** The last migration, until the next call. A second migrator on this client may have chosen the same statements. */
  #last: { readonly fingerprints: readonly string[]; readonly since: number | null } | undefined

  /** Called when any other call begins. Returns the round for `onRead`. */
  onCall(): number {
    this.#last = undefined
    return this.#round
  }

  onRead(round: number, index: number): void {
    if (round === this.#round && !this.#hasRead) {
      this.#hasRead = true
      this.#since = index
    } else this.#since = Math.min(this.#since ?? index, index)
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
