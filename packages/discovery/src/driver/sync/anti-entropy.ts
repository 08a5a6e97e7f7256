import { backoff, sleep } from '@mosaik/core'
import type { PeerId } from '@mosaik/core'
import { JoinBurst } from '../../logic/join-burst.ts'
import { SyncBackoff, sample } from '../../logic/schedule.ts'
import type { DiscoveryContext } from '../context.ts'
import type { Syncer } from './syncer.ts'

/** Comparisons with new neighbours per announce interval; equal catalogs make them cheap, many neighbours do not make them many. */
const MAX_NEIGHBOUR_SYNCS = 8
/** A new neighbour is compared with after a moment: often whoever dialled does it at once. */
const NEIGHBOUR_DELAY_MS = 100
/** News from a comparison is passed on to this many neighbours, after a moment in which more may come. */
const SPREAD = 2
const SPREAD_MS = 100
const MAX_RECENT = 1024
/** Time for which a comparison is remembered, ms. Only `greet` asks, within twice `NEIGHBOUR_DELAY_MS`. */
const RECENT_MS = 1000
/** Comparisons that wait for the end of a rush. Further ones are left out: those that wait bring the same. */
const MAX_DEFERRED = 8
const JOIN_BACKOFF = { initial: 500, factor: 2, max: 60_000, jitter: 0.25 }
const JOIN_ROUNDS = 5
/** What is announced at the same moment has time to arrive before catalogs are compared, so that they are equal. */
const SETTLE_MS = 500

/**
 * Decides with whom catalogs are compared: new neighbours, one neighbour at random now and then (after news at every
 * announce interval), and two more after a comparison brought news of others. Never everyone: what everyone must know travels by announcements.
 * In a rush they are put off, and then made one after the other.
 */
export class AntiEntropy {
  readonly #node: DiscoveryContext
  readonly #syncer: Syncer
  readonly #neighbours: () => ReadonlySet<PeerId>
  /** When catalogs were last compared with a peer, by either side; monotonic. */
  readonly #compared = new Map<PeerId, number>()
  readonly #syncBackoff = new SyncBackoff()
  readonly #burst = new JoinBurst()
  /** Undefined unless there is a rush, or comparisons that it has put off. */
  #deferred: Set<PeerId> | undefined
  #neighbourSyncs = 0
  /** Which settling-in is the latest one. */
  #round = 0
  #spreading = false

  constructor(node: DiscoveryContext, syncer: Syncer, neighbours: () => ReadonlySet<PeerId>) {
    this.#node = node
    this.#syncer = syncer
    this.#neighbours = neighbours
  }

  /** Somebody came, left or said something new; a renewal is no news. */
  news(): void {
    this.#syncBackoff.news()
  }

  discovered(): void {
    const { endpoint, scope } = this.#node
    if (!this.#burst.arrival(endpoint.clock.monotonic()) || this.#deferred !== undefined) return
    const deferred = (this.#deferred = new Set())
    scope.spawn((signal) => this.#syncAfterBurst(deferred, signal))
  }

  /** This node has dialled a peer. A stranger may lead to a network of which nothing is known here. */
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
   * This node was alone and is not any more. Others may be arriving at the same moment, and gossip between them is only
   * being set up: some comparisons in the next seconds, at growing intervals, bring what was announced too early to be heard.
   */
  syncAfterJoining(): void {
    const round = ++this.#round
    const { endpoint, config, scope } = this.#node
    scope.spawn(async (signal) => {
      const pauses = backoff(JOIN_BACKOFF, endpoint.prng).take(JOIN_ROUNDS)
      for (const pause of pauses) {
        if (pause >= config.announceInterval) return
        await sleep(endpoint.clock, pause, { signal })
        if (this.#round !== round) return
        this.#compareWithSome(1)
      }
    })
  }

  /** One of the two sides is enough. */
  syncWithNewNeighbour(peer: PeerId): void {
    const { endpoint } = this.#node
    if (endpoint.id > peer || this.#neighbourSyncs >= MAX_NEIGHBOUR_SYNCS) return
    this.#neighbourSyncs++
    const addedAt = endpoint.clock.monotonic()
    this.#after(NEIGHBOUR_DELAY_MS, () => {
      if ((this.#compared.get(peer) ?? Number.NEGATIVE_INFINITY) < addedAt) this.#compareWith(peer)
    })
  }

  /** Catalogs have been compared with `peer`; that brought news of so many others. */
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

  /** At least one comparison: gossip loses words while its connections are being made. */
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
