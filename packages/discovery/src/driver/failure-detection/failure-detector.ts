import { MosaikError, type PeerId, sleep } from '@mosaik/core'
import { createAllowance, deadline } from '@mosaik/core/internal'
import { type Head, keyOf } from '../../logic/catalog/statement.ts'
import { Suspicions, REFUTATION_MS, type ReportedSuspicion } from '../../logic/suspicions.ts'
import { LOSS_PROTOCOL } from '../../wire/protocols.ts'
import { abbreviated } from '../../wire/suspicions.ts'
import type { DiscoveryContext } from '../context.ts'
import { SuspicionGossip } from './suspicion-gossip.ts'

/**
 * Time allowed for either side to restore a broken connection, in ms. After that, this node gossips that it suspects
 * the peer of being unreachable.
 */
const RECONNECT_MS = 1000
/**
 * Maximum number of attempts to reconnect to a peer. A failed attempt is repeated only if a newer catalog entry of the
 * peer has arrived during that attempt.
 */
const MAX_ROUNDS = 3
/**
 * Maximum number of lost peers that this node tries to reconnect to at a time. If it loses a further peer, it does not
 * try to reconnect. It leaves it to that peer's other neighbours to report the peer as unreachable.
 */
const MAX_AWAITED = 64
/**
 * Rate limit on reporting peers as unreachable after a failed dial: a burst of 8 reports, then one per 30 s. Each
 * reported peer must renew its catalog entry to prove that it is alive. Without the limit, a single node that cannot
 * dial anyone would force all peers to renew their entries.
 */
const UNDIALABLE = { burst: 8, everyMs: 30_000 }
/**
 * Time after joining the network during which a node counts as a newcomer, in ms.
 *
 * A suspicion is a report that a peer is unreachable. The peer has a limited time to refute it. A node normally counts
 * that time from when it receives the suspicion.
 *
 * A newcomer would then wait too long, because the suspicion may have been circulating before it joined. So a newcomer
 * subtracts the suspicion's age, as reported by its neighbours, from the time that the peer has left.
 */
const NEWCOMER_MS = 10_000
/**
 * Minimum time between two refutations by this node, in ms. When a peer reports this node as unreachable, this node
 * refutes the report by renewing its catalog entry.
 */
const REFUTE_PAUSE_MS = 300
/**
 * Time for which copies of a suspicion (a report that a node is down) may still arrive after the node has refuted it,
 * ms.
 */
const ECHO_MS = 2000

/**
 * Detects peers that have crashed or are cut off. A node that loses its connection to a peer and cannot restore it
 * gossips a suspicion against that peer. If the peer is alive, it receives the suspicion too, and refutes it by signing
 * a newer catalog entry. Unless that happens in time, every node marks the peer as unreachable.
 */
export class PeerFailureDetector {
  readonly #node: DiscoveryContext
  readonly #neighbours: () => ReadonlySet<PeerId>
  readonly #suspicions: Suspicions
  readonly #gossip: SuspicionGossip
  readonly #selfKey: string
  readonly #awaited = new Set<PeerId>()
  readonly #undialable = createAllowance(UNDIALABLE.burst, UNDIALABLE.everyMs)
  #known: ReadonlySet<PeerId> = new Set()
  /** Monotonic time at which this node got its first neighbour. */
  #joinedAt: number | undefined
  #refutedAt = Number.NEGATIVE_INFINITY
  #isRefuting = false
  #cancelNext: () => void = () => {}
  #cancelAlone: (() => void) | undefined
  /** Whether this node has lost all neighbours and has therefore marked every peer as unreachable. */
  #isCutOff = false

  constructor(node: DiscoveryContext, neighbours: () => ReadonlySet<PeerId>) {
    this.#node = node
    this.#neighbours = neighbours
    this.#selfKey = keyOf(node.endpoint.id)
    this.#suspicions = new Suspicions((key) => this.#latest(key))
    this.#gossip = new SuspicionGossip(node, (keys) => this.#suspicions.report(this.#now(), keys))
    this.#gossip.onReceived = (suspicions) => this.#receive(suspicions)
  }

  /**
   * Starts failure detection: accepts peers' reports of unreachable nodes (suspicions), and watches for broken
   * connections.
   */
  start(serve: (protocol: string, accept: Parameters<DiscoveryContext['endpoint']['handle']>[1]) => void): void {
    const { endpoint, scope } = this.#node
    serve(LOSS_PROTOCOL, (stream) => this.#gossip.accept(stream))
    scope.add(() => this.#cancelNext())
    scope.add(() => this.#cancelAlone?.())
    const stop = endpoint.onBroken?.((peer) => {
      const since = endpoint.clock.now()
      scope.spawn((signal) => this.#tryReconnect(peer, since, signal))
    })
    if (stop !== undefined) scope.add(stop)
  }

  /**
   * Marks a new gossip neighbour as reachable, and tells it which peers are currently suspected of being unreachable.
   * If the neighbour itself is suspected, it is told that too, so that it can refute the suspicion.
   */
  neighbourAdded(peer: PeerId): void {
    this.sendSuspicionsTo(peer)
    this.#node.state.markUnreachable(peer, undefined)
  }

  /**
   * Sends `peer` the current suspicions (reports that a node is unreachable):
   * - A suspicion against `peer` itself is always sent, so that `peer` can refute it.
   * - Any other suspicion is left out if this node is connected to the suspected node, which is then evidently
   *   reachable.
   */
  sendSuspicionsTo(peer: PeerId): void {
    const all = this.#suspicions.report(this.#now()).map(({ key }) => key)
    this.#gossip.sendTo(
      peer,
      all.filter((key) => key === keyOf(peer) || !this.#isConnected(key)),
    )
  }

  changed(neighbours: ReadonlySet<PeerId>): void {
    for (const peer of this.#known) if (!neighbours.has(peer)) this.#gossip.forget(peer)
    this.#known = neighbours
    if (neighbours.size === 0) return this.#detectIsolation()
    this.#joinedAt ??= this.#now()
    this.#cancelAlone?.()
    this.#cancelAlone = undefined
    if (!this.#isCutOff) return
    this.#isCutOff = false
    for (const { key, entry } of [...this.#node.state.store.held()])
      if (entry !== undefined && this.#suspicions.confirmed(key) === undefined) this.#node.state.markUnreachable(entry.peerId, undefined)
  }

  /**
   * Re-evaluates the suspicion against a peer. Called after a new version of the peer's catalog entry, or its notice of
   * departure, has been stored.
   *
   * A suspicion is a report that the peer is unreachable, and it names one version of the peer's entry:
   * - If it names an older version, the new version refutes it.
   * - If it names the new version, it has arrived ahead of that version. It takes effect now.
   */
  arrived({ peerId }: Head): void {
    const key = this.#node.state.store.get(peerId)?.key ?? keyOf(peerId)
    if (!this.#suspicions.arrived(key)) return
    this.#gossip.broadcast([key])
    this.#arm()
  }

  departed(peer: PeerId): void {
    this.#suspicions.forget(keyOf(peer))
  }

  /** Removes the failure detector's state about peers that are gone. */
  prune(): void {
    this.#suspicions.prune(this.#now())
    this.#gossip.prune()
  }

  /**
   * Reports a peer that this node could not dial as possibly failed. Normally the peer's neighbours would report it,
   * but they may have failed together with it.
   */
  undialable(peer: PeerId): void {
    const { endpoint, state } = this.#node
    const key = keyOf(peer)
    const now = this.#now()
    // Make no report in any of these cases:
    // - This node has no neighbours.
    // - The peer has no entry.
    // - This node already suspects the peer.
    // - This node has reached the rate limit for these reports.
    if (this.#neighbours().size === 0 || this.#latest(key) === undefined || this.#suspicions.has(key) || this.#undialable.nextAt() > now)
      return
    this.#undialable.spend(now)
    this.#report(peer, state.store.get(peer)?.entry?.updatedAt ?? endpoint.clock.now())
  }

  /** Tries to restore a broken connection, and suspects the peer if that fails. */
  async #tryReconnect(peer: PeerId, since: number, signal: AbortSignal): Promise<void> {
    if (this.#awaited.has(peer) || this.#awaited.size >= MAX_AWAITED) return
    this.#awaited.add(peer)
    try {
      for (let round = 0; round < MAX_ROUNDS; round++) {
        const before = this.#node.state.store.get(peer)?.statement.head.id
        if (await this.#isBack(peer, signal)) return
        if (this.#node.state.store.get(peer)?.statement.head.id === before) return this.#report(peer, since)
      }
    } finally {
      this.#awaited.delete(peer)
    }
  }

  async #isBack(peer: PeerId, signal: AbortSignal): Promise<boolean> {
    const { clock, connections } = this.#node.endpoint
    const until = clock.monotonic() + RECONNECT_MS
    const late = (): Error => new MosaikError('ERR_TIMEOUT', `could not reconnect to ${peer} within ${RECONNECT_MS} ms`)
    try {
      await deadline(clock, RECONNECT_MS, (inner) => this.#node.endpoint.connect(peer, { signal: inner }), late, { signal })
    } catch {
      signal.throwIfAborted()
      await sleep(clock, Math.max(0, until - clock.monotonic()), { signal })
    }
    return connections.value.has(peer)
  }

  #report(peer: PeerId, since: number): void {
    const { state, log } = this.#node
    const key = keyOf(peer)
    const held = state.store.get(peer)
    if (held?.entry === undefined) return
    const statement = abbreviated(held.statement.head.id)
    log.debug('lost the connection to %s and could not reconnect', peer)
    // Many nodes may have lost their connection to this peer. To avoid duplicates, gossip that the peer is unreachable
    // only if no other node's report has arrived yet.
    if (this.#suspicions.add({ key, statement, since }, this.#now()) === 'news') this.#gossip.broadcast([key])
    else if (this.#suspicions.confirmed(key) !== undefined) this.#mark(key, since)
    this.#arm()
  }

  #receive(suspicions: readonly ReportedSuspicion[]): readonly string[] {
    const now = this.#now()
    const isNewcomer = this.#joinedAt === undefined || now - this.#joinedAt < NEWCOMER_MS
    const news: string[] = []
    for (const { key, statement, since, age } of suspicions) {
      const known = isNewcomer ? age : 0
      if (key === this.#selfKey) this.#refute(statement)
      else if (this.#suspicions.add({ key, statement, since }, now, Math.max(0, REFUTATION_MS - known), known) === 'news') news.push(key)
    }
    this.#arm()
    return news
  }

  /**
   * Responds to a suspicion: a peer's report that this node is unreachable. This node shows that it is alive by
   * announcing its catalog entry with a new date.
   *
   * A suspicion refers to one version of this node's entry. `statement` holds the first digits of that version's id.
   */
  #refute(statement: string): void {
    const { endpoint, state, log, scope } = this.#node
    // Decide whether this node has already refuted this report, and so need not renew its entry again. It assumes so if
    // both of these hold:
    // 1. Its current entry is newer than the version that the report names.
    // 2. It has refuted a report within the last `ECHO_MS`. This report is then probably a late copy of that one.
    //
    // The first condition alone is not enough. The newer entry may have reached no peer, for example if this process
    // was paused.
    const isAnswered = !state.statement().head.id.startsWith(statement) && this.#now() - this.#refutedAt < ECHO_MS
    if (this.#isRefuting || isAnswered) return
    this.#isRefuting = true
    scope.spawn(async (signal) => {
      await sleep(endpoint.clock, Math.max(0, this.#refutedAt + REFUTE_PAUSE_MS - this.#now()), { signal })
      this.#isRefuting = false
      this.#refutedAt = this.#now()
      log.info('a peer suspects that this node is unreachable; this node renews its catalog entry to show that it is alive')
      state.changeOwn((own, now) => {
        own.renew(now)
        return true
      })
    })
  }

  #arm(): void {
    this.#cancelNext()
    const at = this.#suspicions.nextDue()
    this.#cancelNext =
      at === undefined ? () => {} : this.#node.endpoint.clock.after(Math.max(1, at - this.#now()), () => this.#confirmDue())
  }

  #confirmDue(): void {
    for (const { key, since } of this.#suspicions.due(this.#now())) if (!this.#isConnected(key)) this.#mark(key, since)
    this.#arm()
  }

  #mark(key: string, since: number): void {
    const { endpoint, state, log } = this.#node
    const entry = state.store.byKey(key)?.entry
    if (entry === undefined || !state.store.isReachable(entry.peerId)) return
    // The reporting node's clock may be wrong. Clamp `since` so that it is neither before the peer's latest entry nor
    // in the future.
    const now = endpoint.clock.now()
    const at = Math.floor(Math.min(Math.max(since, entry.updatedAt), now))
    state.markUnreachable(entry.peerId, at)
    if (!this.#isCutOff) log.info('%s has been unreachable for %d s', entry.peerId, Math.round((now - at) / 1000))
  }

  /**
   * Marks all peers as unreachable if this node stays without gossip neighbours. A node normally learns of unreachable
   * peers by gossip. An isolated node receives no gossip, so without this it would never mark them.
   */
  #detectIsolation(): void {
    if (this.#joinedAt === undefined || this.#cancelAlone !== undefined) return
    const { clock } = this.#node.endpoint
    const since = clock.now()
    this.#cancelAlone = clock.after(RECONNECT_MS + REFUTATION_MS, () => {
      this.#isCutOff = true
      this.#node.log.info('this node is cut off: it cannot reach any of its %d peers', this.#node.state.store.livePeers)
      for (const { key } of [...this.#node.state.store.held()]) if (key !== this.#selfKey) this.#mark(key, since)
    })
  }

  #isConnected(key: string): boolean {
    const peerId = this.#node.state.store.byKey(key)?.statement.head.peerId
    return peerId !== undefined && this.#node.endpoint.connections.value.has(peerId)
  }

  /** Returns the id of a peer's latest signed entry, if it has one. A suspicion takes effect only if it names this id. */
  #latest(key: string): string | undefined {
    const statement = this.#node.state.store.byKey(key)?.statement
    return statement?.details === undefined ? undefined : statement.head.id
  }

  #now(): number {
    return this.#node.endpoint.clock.monotonic()
  }
}
