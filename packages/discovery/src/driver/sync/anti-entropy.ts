import { type PeerId, sleep } from '@mosaik/core'
import { backoff } from '@mosaik/core/internal'
import type { StoreChange } from '../../logic/catalog/store.ts'
import { JoinBurst } from '../../logic/join-burst.ts'
import { SyncBackoff, sample } from '../../logic/schedule.ts'
import type { DiscoveryContext } from '../context.ts'
import type { Syncer } from './syncer.ts'

/**
 * Maximum number of catalog syncs with new neighbours per announce interval, so that gaining many neighbours does not
 * cause many syncs.
 */
const MAX_NEIGHBOUR_SYNCS = 8
/**
 * Delay before syncing catalogs with a new neighbour, ms. Whichever of the two nodes dialled the connection often
 * starts a sync anyway within this time. The delayed sync is then unnecessary.
 */
const NEIGHBOUR_DELAY_MS = 100
/**
 * Number of neighbours to which this node passes on new information. When a catalog sync has brought something new, the
 * node syncs with this many other neighbours. It first waits `SPREAD_MS`, so that information from several syncs is
 * passed on together.
 */
const SPREAD = 2
const SPREAD_MS = 100
const MAX_RECENT = 1024
/**
 * Time for which this node remembers that it has synced its catalog with a peer, in ms. `syncWithNewNeighbour` skips a
 * peer that was synced within the last 2 × `NEIGHBOUR_DELAY_MS`, so this time must be at least that long.
 */
const RECENT_MS = 1000
/**
 * Maximum number of catalog syncs that are postponed while many peers are joining at once. Further syncs are dropped.
 * The postponed ones are enough, because more syncs would only bring the same entries.
 */
const MAX_DEFERRED = 8
const JOIN_BACKOFF = { initial: 500, factor: 2, max: 60_000, jitter: 0.25 }
const JOIN_ROUNDS = 5
/**
 * Delay before a periodic catalog sync, in ms. Nodes may be gossiping changes of their catalog entries at the moment
 * when a sync is due. The delay lets those announcements arrive first, so that the sync finds the catalogs equal and
 * has nothing to transfer.
 */
const SETTLE_MS = 500

/**
 * Decides when and with which peers this node syncs its catalog:
 *
 * - with each new neighbour;
 * - periodically with a random neighbour, and more often after a change;
 * - with two more neighbours after a sync has brought something new.
 *
 * It never syncs with all peers, since gossip reaches them all. While many peers are joining at once, syncs are
 * deferred and then run one at a time.
 */
export class AntiEntropy {
  readonly #node: DiscoveryContext
  readonly #syncer: Syncer
  readonly #neighbours: () => ReadonlySet<PeerId>
  /** Monotonic time of the last sync with each peer, whichever side started it. */
  readonly #compared = new Map<PeerId, number>()
  readonly #syncBackoff = new SyncBackoff()
  readonly #burst = new JoinBurst()
  /**
   * Peers whose catalog sync is deferred because many peers are joining at once. Undefined while syncs are not being
   * deferred.
   */
  #deferred: Set<PeerId> | undefined
  #neighbourSyncs = 0
  #cancelJoinSync = (): void => {}
  #spreading = false
  #unreachable = 0

  constructor(node: DiscoveryContext, syncer: Syncer, neighbours: () => ReadonlySet<PeerId>) {
    this.#node = node
    this.#syncer = syncer
    this.#neighbours = neighbours
    node.scope.add(() => this.#cancelJoinSync())
  }

  /**
   * Makes periodic catalog syncs frequent again, after a peer has joined, left or changed its entry. It is not called
   * for an entry of which only the date was renewed.
   */
  news(): void {
    this.#syncBackoff.news()
  }

  /**
   * If some unreachable peers have returned and others have not, a partition may have healed. Gossip does not repeat the entries that
   * the others have signed meanwhile, so this node syncs as if it had joined.
   */
  changed({ type }: StoreChange): void {
    const { unreachablePeers } = this.#node.state.store
    if (type === 'updated' && unreachablePeers > 0 && unreachablePeers < this.#unreachable) this.syncAfterJoining()
    this.#unreachable = unreachablePeers
  }

  discovered(): void {
    const { endpoint, scope } = this.#node
    if (!this.#burst.arrival(endpoint.clock.monotonic()) || this.#deferred !== undefined) return
    const deferred = (this.#deferred = new Set())
    scope.spawn((signal) => this.#syncAfterBurst(deferred, signal))
  }

  /**
   * Syncs catalogs with a peer that this node has dialled.
   *
   * While many peers are joining at once, the sync is postponed if the peer is already in this node's catalog. A sync
   * with an unknown peer is never postponed, because that peer may lead to an unknown part of the network.
   */
  async dialled(peer: PeerId): Promise<void> {
    const { state } = this.#node
    if (this.#deferred !== undefined && state.store.entryOf(peer) !== undefined) this.#compareWith(peer)
    else await this.#syncer.trySync(peer)
  }

  tick(): void {
    this.#neighbourSyncs = 0
    const now = this.#node.endpoint.clock.monotonic()
    for (const [peer, at] of this.#compared) if (now - at > RECENT_MS) this.#compared.delete(peer)
    if (!this.#syncBackoff.tick()) return
    this.#after(Math.min(SETTLE_MS, this.#node.config.announceInterval / 4), () => this.#compareWithSome(1))
  }

  /**
   * Syncs the catalog a few more times, at growing intervals, after this node has gained its first gossip neighbour.
   * Other nodes may be joining at the same moment, and their announcements can be lost while gossip is still being set
   * up. These syncs fetch the entries that were missed.
   */
  syncAfterJoining(): void {
    const { endpoint, config, scope } = this.#node
    const pauses = backoff(JOIN_BACKOFF, endpoint.prng).take(JOIN_ROUNDS)
    const schedule = (): void => {
      const pause = pauses.next().value ?? Infinity
      if (pause >= config.announceInterval || scope.signal.aborted) return
      this.#cancelJoinSync = endpoint.clock.after(pause, () => {
        this.#compareWithSome(1)
        schedule()
      })
    }
    this.#cancelJoinSync()
    schedule()
  }

  /** Syncs with a new neighbour. Only the node with the lower id starts the sync, since it works in both directions. */
  syncWithNewNeighbour(peer: PeerId): void {
    const { endpoint } = this.#node
    if (endpoint.id > peer || this.#neighbourSyncs >= MAX_NEIGHBOUR_SYNCS) return
    this.#neighbourSyncs++
    const addedAt = endpoint.clock.monotonic()
    this.#after(NEIGHBOUR_DELAY_MS, () => {
      if ((this.#compared.get(peer) ?? Number.NEGATIVE_INFINITY) < addedAt) this.#compareWith(peer)
    })
  }

  /**
   * Records a finished catalog sync with `peer`. `news` is the number of new catalog entries and departure
   * announcements that this node received, not counting the entry of `peer` itself.
   */
  compared(peer: PeerId, news: number): void {
    this.#compared.delete(peer)
    this.#compared.set(peer, this.#node.endpoint.clock.monotonic())
    for (const oldest of this.#compared.keys()) {
      if (this.#compared.size <= MAX_RECENT) break
      this.#compared.delete(oldest)
    }
    if (news === 0 || this.#spreading) return
    this.#spreading = true
    this.#after(SPREAD_MS, () => {
      this.#spreading = false
      this.#compareWithSome(SPREAD, peer)
    })
  }

  #compareWithSome(count: number, except?: PeerId): void {
    const others = [...this.#neighbours()].filter((peer) => peer !== except)
    for (const peer of sample(others, count, this.#node.endpoint.prng)) this.#compareWith(peer)
  }

  #compareWith(peer: PeerId): void {
    if (this.#syncer.isSyncing(peer)) return
    if (this.#deferred === undefined) this.#node.scope.spawn(() => this.#syncer.trySync(peer))
    else if (this.#deferred.size < MAX_DEFERRED) this.#deferred.add(peer)
  }

  /**
   * Waits until peers have stopped joining in large numbers, and then runs the catalog syncs that were deferred
   * meanwhile.
   *
   * If none was deferred, it still syncs with one peer. Gossip loses messages while connections are being set up, so
   * this node may have missed some catalog changes.
   */
  async #syncAfterBurst(deferred: Set<PeerId>, signal: AbortSignal): Promise<void> {
    const { connections } = this.#node.endpoint
    await this.#waitForQuiet(signal)
    if (deferred.size === 0) this.#compareWithSome(1)
    for (const peer of deferred) {
      if (connections.value.has(peer)) await this.#syncer.trySync(peer)
      deferred.delete(peer)
      await this.#waitForQuiet(signal)
    }
    this.#deferred = undefined
  }

  async #waitForQuiet(signal: AbortSignal): Promise<void> {
    const { clock } = this.#node.endpoint
    const left = (): number => this.#burst.left(clock.monotonic())
    while (left() > 0) await sleep(clock, Math.ceil(left()), { signal })
  }

  #after(ms: number, task: () => void): void {
    const { clock, prng } = this.#node.endpoint
    const cancel = clock.after(ms * (1 + prng.float()), () => {
      forget()
      task()
    })
    const forget = this.#node.scope.add(cancel)
  }
}
