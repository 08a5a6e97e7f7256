import { MosaikError } from '@mosaik/core'
import type { LocalPart } from './log.ts'
import type { Replica } from './replica.ts'

/** Maximum number of times that the body of one transaction is stopped for a key, between two commits. */
const MAX_ROUNDS = 64

/** Thrown into the body of a transaction. The body runs again when the key has arrived, even if it has caught this error. */
const STOPPED = new MosaikError('ERR_OFFLINE', 'the transaction has read a key that this client has yet to fetch, and will run again')

/** The keys that one transaction on a client has read from collections without a copy. The client follows them until it ends. */
export class FollowedKeys {
  readonly #releases = new Map<LocalPart, Map<string, () => void>>()
  /** The keys for which the last run of the body was stopped. */
  #lacking: { readonly replica: Replica<unknown>; readonly key: string }[] = []
  rounds = 0

  get isLacking(): boolean {
    return this.#lacking.length > 0
  }

  /** Throws unless the replica's state is current for this key. */
  need(replica: Replica<unknown>, key: string): void {
    const { part } = replica
    if (part === undefined || part.hasCopy) return
    const releases = this.#releases.get(part) ?? new Map<string, () => void>()
    this.#releases.set(part, releases)
    if (!releases.has(key)) releases.set(key, part.follow(key))
    if (part.holds(key)) return
    this.#lacking.push({ replica, key })
    throw STOPPED
  }

  /** Resolves when the lacking keys have arrived, their replica has ended, or `signal` has aborted. */
  arrival(signal: AbortSignal): Promise<unknown> {
    const lacking = this.#lacking
    this.#lacking = []
    if (++this.rounds > MAX_ROUNDS)
      throw new MosaikError(
        'ERR_TOO_LARGE',
        `the transaction reads more than ${MAX_ROUNDS} keys without a copy, and each takes a round trip; open ${lacking[0]?.replica.name} with a copy, or split the transaction`,
      )
    return Promise.allSettled(lacking.map(({ replica, key }) => replica.until(() => replica.part?.holds(key) !== false, { signal })))
  }

  release(): void {
    for (const releases of this.#releases.values()) for (const release of releases.values()) release()
  }
}
