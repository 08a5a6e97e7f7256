import { MosaikError, type PeerId } from '@mosaik/core'
import { createAllowance } from '@mosaik/core/internal'
import { type Head, keyOf, type Statement } from '../../logic/catalog/statement.ts'
import { firstNeighbours, SMALL_CATALOG } from '../../logic/first-neighbours.ts'
import { deltaOf, statementsFor, summarizeBuckets, type SummaryItem, type WantedStatement } from '../../logic/sync/delta.ts'
import { differingBuckets } from '../../logic/sync/digest.ts'
import { MAX_TOMBSTONES, MAX_FETCH, MAX_CATALOG_PEERS } from '../../wire/limits.ts'
import type { WireStatement } from '../../wire/statement.ts'
import { NEWCOMER_ROOT } from '../../wire/sync.ts'
import type { DiscoveryContext } from '../context.ts'
import type { SyncStream } from './sync-stream.ts'

const MAX_STATEMENTS = MAX_CATALOG_PEERS + MAX_TOMBSTONES + 1
/** Rate at which a node sends a large catalog to newcomers. It refers further ones to their future neighbours. */
const WHOLE_CATALOGS = { burst: 2, everyMs: 10_000 }

/** What one exchange has brought. */
export interface Tally {
  /** Number of new entries and departures, not counting the entry of the peer itself. */
  news: number
  /** Whether an entry came without its content, because this node had that content, but has dropped it meanwhile. */
  lacksContent: boolean
  /** The peers to which the responder has referred this node, instead of sending its catalog. */
  referred?: readonly PeerId[]
}

const newTally = (): Tally => ({ news: 0, lacksContent: false })

/** Callbacks through which the sync protocol notifies the rest of discovery. */
export interface SyncHooks {
  /**
   * Called when a peer's entry has arrived without its content, which must then be fetched. `head` is the entry's small
   * signed part, whose signature has been verified.
   */
  readonly onUnfetched: (head: Head, from: PeerId) => void
  /**
   * Called when a peer sends a departure (a node's signed notice that it has left the network) directly to this node.
   */
  readonly onDirectDeparture: (head: Head) => void
  /** Called when a peer starts to compare its catalog with this node's. The answer waits for the result. */
  readonly onComparing: (peer: PeerId) => Promise<void>
  /** Called when a peer asks for these entries. The answer waits for the result. */
  readonly onFetching: (keys: readonly string[]) => Promise<void>
}

/**
 * Implements the message exchanges of the sync protocol, for both initiator and responder. The caller enforces
 * concurrency limits and deadlines.
 */
export class SyncProtocol {
  readonly #node: DiscoveryContext
  readonly #hooks: SyncHooks
  readonly #wholeCatalogs = createAllowance(WHOLE_CATALOGS.burst, WHOLE_CATALOGS.everyMs)

  constructor(node: DiscoveryContext, hooks: SyncHooks) {
    this.#node = node
    this.#hooks = hooks
  }

  /** Compares catalogs with `peer`, and exchanges the entries and departures that differ, in both directions. */
  async compare(stream: SyncStream, peer: PeerId, acceptsReferral: boolean): Promise<Tally> {
    const { endpoint, state, config } = this.#node
    state.statement()
    const { store } = state
    const sentAt = endpoint.clock.now()
    await stream.send({ type: 'compare', now: Math.floor(sentAt), root: acceptsReferral ? NEWCOMER_ROOT : store.digest.root() })
    const answer = await stream.receive('buckets')
    const skew = clockSkew(answer.now, Math.floor(sentAt), endpoint.clock.now())
    this.#checkSkew(peer, skew, config.purgeAfter)
    const tally = newTally()
    if (answer.hashes !== null) {
      const differing = differingBuckets(store.digest.hashes(), answer.hashes)
      await stream.send({ type: 'summary', differing, items: summarizeBuckets(store, differing) })
      const first = await (acceptsReferral ? stream.receive('statements', 'referral') : stream.receive('statements'))
      const wanted = await stream.receivePages(this.#takeFrom(peer, tally), MAX_STATEMENTS, first.type === 'statements' ? first : undefined)
      if (first.type === 'referral') tally.referred = first.keys.flatMap((key) => store.byKey(key)?.entry?.peerId ?? [])
      if (wanted.length > 0) {
        await stream.sendPages(statementsFor(store, wanted))
        await stream.receivePages(() => {}, 0)
      }
    }
    this.#checkSkew(peer, skew, config.maxTimeDrift)
    return tally
  }

  /** Requests the signed entries of specific peers. */
  async fetch(stream: SyncStream, peer: PeerId, wanted: readonly WantedStatement[]): Promise<void> {
    await stream.send({ type: 'fetch', wanted })
    await stream.receivePages(this.#takeFrom(peer, newTally()), MAX_FETCH)
  }

  /** Sends one signed catalog entry or departure notice to the peer, and waits for the acknowledgement. */
  async push(stream: SyncStream, statement: Statement): Promise<void> {
    await stream.sendPages([{ statement, withDetails: true }])
    await stream.receivePages(() => {}, 0)
  }

  /**
   * Serves a peer's catalog sync request: `compare`, `fetch` or `push`. For a `compare`, returns how many new catalog
   * entries and departure announcements this node received, not counting the entry of `peer` itself. For the other
   * requests, returns undefined.
   */
  async answer(stream: SyncStream, peer: PeerId): Promise<number | undefined> {
    const tally = newTally()
    const first = await stream.receive('compare', 'fetch', 'statements')
    if (first.type === 'compare') {
      await this.#hooks.onComparing(peer)
      await this.#answerComparison(stream, peer, first, tally)
      return tally.news
    }
    if (first.type === 'fetch') await this.#answerFetch(stream, first.wanted)
    else {
      await stream.receivePages(this.#takeFrom(peer, tally, this.#hooks.onDirectDeparture), MAX_FETCH, first)
      await stream.sendPages([])
    }
    return undefined
  }

  async #answerFetch(stream: SyncStream, wanted: readonly WantedStatement[]): Promise<void> {
    await this.#hooks.onFetching(wanted.map(({ key }) => key))
    this.#node.state.statement()
    await stream.sendPages(statementsFor(this.#node.state.store, wanted))
  }

  async #answerComparison(stream: SyncStream, peer: PeerId, first: { now: number; root: string }, tally: Tally): Promise<void> {
    const { endpoint, state, config } = this.#node
    const now = endpoint.clock.now()
    this.#checkSkew(peer, clockSkew(first.now, now, now), config.purgeAfter)
    state.statement()
    const { store } = state
    const equal = store.digest.root() === first.root
    await stream.send({ type: 'buckets', now: Math.floor(now), hashes: equal ? null : store.digest.hashes() })
    if (equal) return
    const { differing, items } = await stream.receive('summary')
    const delta = deltaOf(store, differing, items, endpoint.clock.now(), config)
    const referred = first.root === NEWCOMER_ROOT && delta.send.length > SMALL_CATALOG ? this.#refer(keyOf(peer), items) : []
    if (referred.length > 0) await stream.send({ type: 'referral', keys: referred.map(keyOf) })
    await stream.sendPages(
      delta.send.filter(({ statement }) => referred.length === 0 || referred.includes(statement.head.peerId)),
      delta.want,
    )
    if (delta.want.length === 0) return
    await stream.receivePages(this.#takeFrom(peer, tally), MAX_STATEMENTS)
    await stream.sendPages([])
  }

  /** Returns the peers to which a newcomer is referred, or none if it gets the catalog. It would dial these peers anyway. */
  #refer(key: string, summary: readonly SummaryItem[]): readonly PeerId[] {
    const { store } = this.#node.state
    const { clock, connections } = this.#node.endpoint
    const now = clock.monotonic()
    if (this.#wholeCatalogs.nextAt() <= now) {
      this.#wholeCatalogs.spend(now)
      return []
    }
    const { startedAt = clock.now() } = summary.find((item) => item.key === key) ?? store.byKey(key)?.entry ?? {}
    return firstNeighbours(store, key, startedAt, (peer) => connections.value.has(peer)) // a connected peer may be a newcomer itself
  }

  #takeFrom(peer: PeerId, tally: Tally, onDeparture?: (head: Head) => void): (page: readonly WireStatement[]) => void {
    const { ingress } = this.#node
    return (page) => {
      for (const [bytes, signature, details] of page) {
        const { outcome, head } = ingress.receive([bytes, signature], details)
        if (head === undefined) continue
        tally.lacksContent ||= outcome === 'unfetched'
        if (outcome === 'unfetched') this.#hooks.onUnfetched(head, peer)
        if (outcome !== 'taken') continue
        if (head.peerId !== peer) tally.news++
        if (head.details === undefined) onDeparture?.(head)
      }
    }
  }

  #checkSkew(peer: PeerId, skew: number, allowed: number): void {
    if (Math.abs(skew) <= allowed) return
    this.#node.ingress.reportSkew(peer, skew)
    const [ms, direction] = [Math.abs(Math.round(skew)), skew > 0 ? 'ahead of' : 'behind']
    const mine = this.#node.endpoint.id
    throw new MosaikError(
      'ERR_CLOCK_SKEW',
      `the clock of ${peer} is ${ms} ms ${direction} the clock of ${mine}; entries dated that far off are refused, so correct one of the clocks`,
      { value: skew },
    )
  }
}

/**
 * Returns how far the peer's clock is ahead, ms. `theirs` is a reading of that clock, taken between the local times
 * `sentAt` and `receivedAt`. Returns 0 if network delay alone can explain the difference.
 */
export function clockSkew(theirs: number, sentAt: number, receivedAt: number): number {
  if (theirs > receivedAt) return theirs - receivedAt
  return theirs < sentAt ? theirs - sentAt : 0
}
