import type { ApplyPosition } from '../../logic/apply-position.ts'
import type { Index, Term } from '../../logic/types.ts'

/**
 * The client session in which a member numbers its commands. The group uses these numbers to avoid applying a command
 * twice.
 *
 * A `session-open` log entry opens the session. The member keeps sending that entry along with its commands until it
 * sees the entry applied. The entry may thus be proposed several times, which creates a risk:
 * 1. The group eventually forgets the session, and with it which of its commands were applied.
 * 2. A repeated `session-open` opens the session again.
 * 3. The same commands can now be applied a second time.
 *
 * Two rules prevent that:
 * - A leader never opens the same session twice in its term.
 * - Before the member repeats `session-open` in a later term, it applies the entries of earlier terms. They show
 *   whether the session was already opened.
 */
export class ClientSession {
  readonly name: string
  #isOpen = false
  /**
   * This member's latest attempt to open the client session by proposing a `session-open` log entry. Undefined before
   * the first attempt.
   * - `term`: the term of that attempt.
   * - `committed`: the commit index when the member first proposed the entry in that term. The entry gets a higher one.
   */
  #asked: { readonly term: Term; readonly committed: Index } | undefined
  /** Whether an installed snapshot may hide that the session was opened and then evicted. */
  #isDoubtful = false

  constructor(name: string) {
    this.name = name
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  opened(): void {
    this.#isOpen = true
  }

  /**
   * Returns whether commands may be sent in this client session. A session must be opened by a log entry, and must
   * never be opened twice.
   * - `now`: the session is open, or this member may ask the leader to open it.
   * - `later`: this member asked in an earlier term to open the session, and does not know yet whether that succeeded.
   *   It finds out by applying the log entries of earlier terms.
   * - `never`: this member cannot find that out, because a snapshot has replaced those entries, and they may have
   *   evicted the session. The caller must start a new session.
   */
  admits({ term, isCurrent, committed }: ApplyPosition): 'now' | 'later' | 'never' {
    if (this.#isOpen) return 'now'
    if (this.#asked?.term === term) {
      // Another lineage may have the same term, and a shorter log.
      if (committed < this.#asked.committed) this.#asked = { term, committed }
      return 'now'
    }
    if (this.#asked !== undefined) {
      if (!isCurrent) return 'later'
      if (this.#isDoubtful) return 'never'
    }
    this.#asked = { term, committed }
    return 'now'
  }

  /** Called after this member has installed a snapshot. */
  skipped(evictedUpTo: Index): void {
    if (!this.#isOpen && this.#asked !== undefined && evictedUpTo > this.#asked.committed) this.#isDoubtful = true
  }
}
