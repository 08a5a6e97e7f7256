import type { PeerId } from '@mosaik/core'
import { compareStatementVersions, type Head, keyOf } from '../catalog/statement.ts'

const MAX_WANTS = 4096
const MAX_SOURCES = 3
const MAX_ATTEMPTS = 5
/**
 * Pause after the first failed attempt to fetch an entry's content, in ms. It doubles with each failure.
 */
const FIRST_PAUSE = 60

interface Want {
  /**
   * The signed header of the latest announced version of a peer's catalog entry. It holds a digest of the content that
   * is to be fetched.
   */
  head: Head
  /** The peers to ask, in rotation. */
  readonly sources: PeerId[]
  attempts: number
  /** Monotonic time of the next attempt. */
  due: number
}

/**
 * A queue of catalog entries that were announced by gossip, but whose content this node still has to fetch.
 *
 * Each attempt asks the next of the entry's sources: the node that the entry describes, and the peers that forwarded
 * the announcement. A few fetches run at once, but only one per source. After `MAX_ATTEMPTS` failures, the entry is
 * dropped from the queue, and the next catalog sync has to bring it.
 */
export class FetchQueue {
  readonly #wants = new Map<string, Want>()
  readonly #busy = new Map<PeerId, readonly string[]>()
  readonly #concurrency: number
  readonly #batch: number

  constructor(concurrency: number, batch: number) {
    this.#concurrency = concurrency
    this.#batch = batch
  }

  /**
   * Queues a fetch of a catalog entry's content from the peers in `sources`. `head` is the small signed part of that
   * entry, and the caller must already have verified it. Returns false if the queue is full.
   */
  add(head: Head, sources: readonly PeerId[], now: number): boolean {
    const key = keyOf(head.peerId)
    const want = this.#wants.get(key)
    if (want === undefined) {
      if (this.#wants.size >= MAX_WANTS) return false
      this.#wants.set(key, { head, sources: [...new Set(sources)], attempts: 0, due: now })
      return true
    }
    if (compareStatementVersions(head, want.head) > 0) want.head = head
    for (const source of sources) if (want.sources.length < MAX_SOURCES && !want.sources.includes(source)) want.sources.push(source)
    return true
  }

  /**
   * Starts the next fetch that is due. Returns the peer to ask, and the hashed ids of the peers whose entries to
   * request.
   */
  take(now: number): { readonly source: PeerId; readonly keys: readonly string[] } | undefined {
    if (this.#busy.size >= this.#concurrency) return undefined
    const inFlight = this.#inFlight()
    let source: PeerId | undefined
    const keys: string[] = []
    for (const [key, want] of this.#wants) {
      const next = want.sources[want.attempts % want.sources.length] as PeerId
      if (want.due > now || inFlight.has(key) || this.#busy.has(next) || (source !== undefined && next !== source)) continue
      source = next
      keys.push(key)
      if (keys.length >= this.#batch) break
    }
    if (source === undefined) return undefined
    this.#busy.set(source, keys)
    return { source, keys }
  }

  /**
   * Records that the fetch from the peer `source` has ended. Each requested entry that is still missing is scheduled
   * for a retry, or abandoned after `MAX_ATTEMPTS` attempts. Returns the number of abandoned entries.
   */
  settle(source: PeerId, now: number): number {
    let givenUp = 0
    const keys = this.#busy.get(source) ?? []
    // A source answers as soon as it has one of the entries, so it is asked for the others again at once.
    const hasBroughtSome = keys.some((key) => !this.#wants.has(key))
    for (const key of keys) {
      const want = this.#wants.get(key)
      if (want === undefined || hasBroughtSome) continue
      want.due = now + FIRST_PAUSE * 2 ** want.attempts
      want.attempts++
      if (want.attempts >= MAX_ATTEMPTS && this.#wants.delete(key)) givenUp++
    }
    this.#busy.delete(source)
    return givenUp
  }

  /** Removes the queued fetch for an entry that has just been stored, wherever the entry came from. */
  arrived(head: Head): void {
    if (this.#wants.size === 0) return
    const key = keyOf(head.peerId)
    const want = this.#wants.get(key)
    if (want !== undefined && compareStatementVersions(head, want.head) >= 0) this.#wants.delete(key)
  }

  /**
   * Whether all these entries are missing, and a running fetch asks for one of them. Nodes may wait for each other's running fetches,
   * which lead to the entry's author. Waits for fetches that are only queued could form a cycle.
   */
  isFetching(keys: readonly string[]): boolean {
    return keys.every((key) => this.#wants.has(key)) && !this.#inFlight().isDisjointFrom(new Set(keys))
  }

  /** Returns the time of the next attempt, or undefined if no request is waiting. */
  nextDue(): number | undefined {
    const inFlight = this.#inFlight()
    let next: number | undefined
    for (const [key, { due }] of this.#wants) if (!inFlight.has(key) && (next === undefined || due < next)) next = due
    return next
  }

  #inFlight(): ReadonlySet<string> {
    return new Set([...this.#busy.values()].flat())
  }
}
