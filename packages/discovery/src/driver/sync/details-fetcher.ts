import type { PeerId } from '@mosaik/core'
import { abortable } from '@mosaik/core/internal'
import { detailsOf } from '../../logic/sync/delta.ts'
import { FetchQueue } from '../../logic/sync/fetch-queue.ts'
import type { Head } from '../../logic/catalog/statement.ts'
import { MAX_FETCH } from '../../wire/limits.ts'
import type { DiscoveryContext } from '../context.ts'
import type { Syncer } from './syncer.ts'

const CONCURRENCY = 8
/** Delay before fetching the content of an announced entry, in ms, so that one request covers several announcements. */
const GATHER_MS = 10
/** Longest time for which a peer's fetch waits for this node's own, in ms. */
const HOLD_MS = 2000

/**
 * Fetches the content (details) of catalog entries whose announcement carried only the small signed part (the head).
 */
export class DetailsFetcher {
  readonly #node: DiscoveryContext
  readonly #syncer: Syncer
  readonly #queue = new FetchQueue(CONCURRENCY, MAX_FETCH)
  /** The checks of the pending calls of `fetched`. */
  readonly #waiting = new Set<() => void>()
  #timer: { readonly at: number; readonly cancel: () => void } | undefined

  constructor(node: DiscoveryContext, syncer: Syncer) {
    this.#node = node
    this.#syncer = syncer
    node.scope.add(() => this.#timer?.cancel())
  }

  /**
   * Queues a fetch of the full content of a peer's catalog entry. `head` is the small signed part of that entry, and
   * has already been verified.
   */
  want(head: Head, from: PeerId): void {
    const { endpoint, metrics } = this.#node
    // The content can come from two peers: the one that forwarded the announcement, and the one that the entry
    // describes.
    //
    // Use the second only if it is already connected, and never dial it for this. Otherwise an attacker could announce
    // an entry with a victim's address, and all nodes would dial the victim.
    const sources = endpoint.connections.value.has(head.peerId) ? [from, head.peerId] : [from]
    const now = endpoint.clock.monotonic()
    if (this.#queue.add(head, sources, now)) this.#wakeAt(now + GATHER_MS)
    else metrics.unfetched.add()
  }

  arrived(head: Head): void {
    this.#queue.arrived(head)
  }

  /**
   * Resolves when this node's own fetch of these entries has ended. A node forwards an announcement before it has the content, so its
   * neighbours ask early.
   */
  async fetched(keys: readonly string[]): Promise<void> {
    this.#fetch()
    if (!this.#queue.isFetching(keys)) return
    const { promise, resolve } = Promise.withResolvers<void>()
    const check = (): void => void (this.#queue.isFetching(keys) || resolve())
    const cancel = this.#node.endpoint.clock.after(HOLD_MS, resolve)
    this.#waiting.add(check)
    await abortable(promise, this.#node.scope.signal).finally(() => {
      cancel()
      this.#waiting.delete(check)
    })
  }

  #wakeAt(at: number): void {
    const { endpoint, scope } = this.#node
    if (scope.signal.aborted || (this.#timer !== undefined && this.#timer.at <= at)) return
    this.#timer?.cancel()
    const cancel = endpoint.clock.after(Math.max(1, at - endpoint.clock.monotonic()), () => {
      this.#timer = undefined
      this.#fetch()
    })
    this.#timer = { at, cancel }
  }

  #fetch(): void {
    const { clock } = this.#node.endpoint
    for (let next = this.#queue.take(clock.monotonic()); next !== undefined; next = this.#queue.take(clock.monotonic())) {
      const { source, keys } = next
      if (!this.#node.scope.spawn(() => this.#fetchFrom(source, keys))) return
    }
    const due = this.#queue.nextDue()
    if (due !== undefined && due > clock.monotonic()) this.#wakeAt(due)
  }

  async #fetchFrom(source: PeerId, keys: readonly string[]): Promise<void> {
    const { state, log, metrics, endpoint } = this.#node
    const wanted = keys.map((key) => ({ key, details: detailsOf(state.store.byKey(key)) }))
    try {
      await this.#syncer.fetch(source, wanted)
    } catch (error) {
      log.debug('%s', error instanceof Error ? error.message : error)
    }
    const givenUp = this.#queue.settle(source, endpoint.clock.monotonic())
    if (givenUp > 0) metrics.unfetched.add(givenUp)
    this.#fetch()
    for (const check of this.#waiting) check()
  }
}
