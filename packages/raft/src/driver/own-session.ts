import type { Standpoint } from '../logic/apply-position.ts'
import type { Index, Term } from '../logic/types.ts'

/**
 * The session under which a member numbers its commands. Its opening travels with them until it has been seen applied, so it may be asked
 * for several times. A group forgets sessions: opened once more after that, this one would let commands in that have been applied before.
 * A leader opens none twice in its term. In a later term the member first catches up with the earlier ones, and so knows what became of it.
 */
export class OwnSession {
  readonly name: string
  #isOpen = false
  /** When its opening was first sent to a leader of the newest term in which it was. */
  #asked: { readonly term: Term; readonly reached: Index } | undefined
  /** A snapshot has taken the place of entries that may have opened it. */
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

  /** Whether commands may go out now, later, or never under this name. */
  admits({ term, isCurrent, reached }: Standpoint): 'now' | 'later' | 'never' {
    if (this.#isOpen || this.#asked?.term === term) return 'now'
    if (this.#asked !== undefined) {
      if (!isCurrent) return 'later'
      if (this.#isDoubtful) return 'never'
    }
    this.#asked = { term, reached }
    return 'now'
  }

  /** A snapshot has replaced the state, with its sessions. */
  skipped({ installing }: Standpoint): void {
    if (!this.#isOpen && this.#asked !== undefined && installing > this.#asked.reached) this.#isDoubtful = true
  }
}
