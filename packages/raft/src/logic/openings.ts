import type { Log } from './log.ts'
import type { Index } from './types.ts'

/** Of so many sessions, the newest, a leader knows that they have been opened: 16 times as many as a group remembers. */
const MAX_OPENINGS = 65_536

/**
 * Where the log opens each session. A leader opens none a second time: the session may have ended since, and a copy of its commands that is
 * still on its way would be applied again.
 */
export class Openings {
  readonly #indexes = new Map<string, Index>()

  /** With what the log still has. */
  constructor(log: Log) {
    for (let index = log.first; index <= log.lastIndex; index++) {
      const data = log.spanAt(index)?.data
      if (data?.kind === 'session-open') this.add(data.session, index)
    }
  }

  of(session: string): Index | undefined {
    return this.#indexes.get(session)
  }

  add(session: string, index: Index): void {
    if (this.#indexes.has(session)) return
    this.#indexes.set(session, index)
    if (this.#indexes.size <= MAX_OPENINGS) return
    for (const oldest of this.#indexes.keys()) return void this.#indexes.delete(oldest)
  }
}
