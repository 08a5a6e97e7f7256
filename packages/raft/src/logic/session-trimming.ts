import type { CommandsData } from './entry.ts'

// A client session caches the outcomes of its last batches, and an outcome may hold a value that its command has removed. Only the
// client's next batch discards them, and a client that has exited or is idle sends none. The leader therefore *trims* such a session:
// it appends a batch without commands in the client's name, with a low-water mark above all applied numbers.
//
// The session stays open. A client that returns can continue in it, and its retry of an applied batch is still a duplicate, which
// ends with `ERR_UNKNOWN`. Expiring the session would fail the calls that race with the expiry, and let a client that has missed its
// `session-open` open it again and apply a batch twice.

/** Number of a session's first trim. Each further one takes the next number. No client reaches these numbers. */
export const FIRST_TRIM: number = 2 ** 52
/** Number of trims after which a session is replaced. Each trim leaves an empty outcome that no low-water mark discards. */
export const MAX_TRIMS = 16
/** The outcomes of a session are trimmed when they take `bytes` and the session has been unused for `ms`. */
const LARGE = { bytes: 64 * 1024, ms: 30_000 }
const SMALL = { bytes: 1, ms: 3_600_000 }

/** What a client session caches. */
export interface SessionCache {
  readonly session: string
  readonly lastUsed: number
  /** Measures the outcomes, which takes time in proportion to their number. */
  measure(): CacheContent
}

export interface CacheContent {
  /** Size of the outcomes, or 0 if a trim would free nothing that matters. */
  readonly bytes: number
  /** The batch that discards the outcomes. Undefined if a batch with a lower number may still arrive and must be applied. */
  readonly trim: CommandsData | undefined
  /** Whether the session records batches that were resubmitted after a merge. Those may pause for as long as a member is away. */
  readonly isOfMerge: boolean
}

/** Decides when to trim each session. Every member keeps one, so that a new leader knows for how long a session has been unused. */
export class SessionTrimmer {
  #seen = new Map<string, CacheContent & { readonly lastUsed: number; since: number }>()
  #bytes = 0

  /** Size of the outcomes of all sessions at the last `observe`. */
  get bytes(): number {
    return this.#bytes
  }

  observe(now: number, caches: Iterable<SessionCache>): void {
    const before = this.#seen
    this.#seen = new Map()
    this.#bytes = 0
    for (const { session, lastUsed, measure } of caches) {
      const known = before.get(session)
      const seen = known?.lastUsed === lastUsed ? known : { ...measure(), lastUsed, since: now }
      this.#seen.set(session, seen)
      this.#bytes += seen.bytes
    }
  }

  /** Returns the trims that are due. If one is not applied, it is due again after the same time. */
  takeDue(now: number): CommandsData[] {
    const trims: CommandsData[] = []
    for (const seen of this.#seen.values()) {
      const { bytes, ms } = seen.bytes >= LARGE.bytes && !seen.isOfMerge ? LARGE : SMALL
      if (seen.trim === undefined || seen.bytes < bytes || now - seen.since < ms) continue
      seen.since = now
      trims.push(seen.trim)
    }
    return trims
  }
}
