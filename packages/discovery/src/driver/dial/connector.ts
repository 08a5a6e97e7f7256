import {
  backoff,
  createAllowance,
  createWatch,
  isAddress,
  isPeerId,
  type PeerId,
  sleep,
  splitAddress,
  type WatchSource,
} from '@mosaik/core'
import { keyOf } from '../../logic/catalog/statement.ts'
import { JoinBurst } from '../../logic/join-burst.ts'
import { RedialBook, type RedialTargets } from '../../logic/redial-book.ts'
import { type RingPeer, wantedNeighbours } from '../../logic/ring-neighbours.ts'
import { sample } from '../../logic/schedule.ts'
import { forEachValue, type DiscoveryContext } from '../context.ts'
import { DialQueue } from './dial-queue.ts'
import { isPeerSetName, DnsNameDialer } from './dns-name-dialer.ts'

/** Addresses taken from one find. */
const MAX_HINTS = 8
/** A lonely node tries again after 1 s, then less often, but always within 10 s. */
const REDIAL_BACKOFF = { initial: 1500, factor: 1.5, max: 7500, jitter: 0.33 }
/** Peers tried in one lonely round, of those met before and of the others each, besides all bootstrap addresses. */
const KNOWN_PER_ROUND = 4
/** Changes of the catalog and of connections are gathered before neighbours are chosen anew. */
const PLAN_MS = 200
/** A peer that could not be reached is passed over for this long, doubling up to a minute. */
const AVOID_MS = 5000
const MAX_AVOID_MS = 60_000
const MAX_AVOIDED = 256
/** DNS names that are resolved again and again. A further name is dialled like the address of one peer. */
const MAX_NAMES = 128
/**
 * Neighbours that could not be reached: so many, then one per second. An entry may list anybody's addresses, and with
 * many such entries a hostile member could otherwise have everyone dial a victim without end.
 */
const FAILURES = { burst: 16, everyMs: 1000 }
/**
 * While many peers arrive, each less than `quietMs` after the last, the ring changes faster than neighbours can be dialled. A node with
 * `connections` then dials no neighbour, and a node with fewer dials only the next one on the ring, for `longestMs` at most.
 */
const GROWTH = { quietMs: 2000, longestMs: 60_000, connections: 2 }

/** Keeps this node connected: dials what it is told, the neighbours it should have, and what it lost when it is lonely. */
export class Connector {
  /** Called with a peer that this node has dialled. Resolves when catalogs have been compared, or that has failed. */
  onDialled: (peer: PeerId) => Promise<void> = () => Promise.resolve()
  /** Called with a peer that this node has dialled in vain. */
  onUndialable: (peer: PeerId) => void = () => {}
  readonly #node: DiscoveryContext
  readonly #neighbours: () => ReadonlySet<PeerId>
  readonly #dialQueue: DialQueue
  readonly #book: RedialBook
  readonly #selfKey: string
  readonly #failed = new Map<PeerId, { readonly until: number; readonly pause: number }>()
  readonly #failures = createAllowance(FAILURES.burst, FAILURES.everyMs)
  readonly #growth = new JoinBurst(GROWTH.quietMs, GROWTH.longestMs)
  readonly #isolated: WatchSource<boolean> = createWatch(true)
  /** Connected peers that nothing here needed when last looked at. */
  #idle: ReadonlySet<PeerId> = new Set()
  /** Bootstrap addresses whose first dial and comparison of catalogs are pending. */
  readonly #firstDials = new Set<string>()
  readonly #names = new Map<string, DnsNameDialer>()
  #planned = false
  /** Whom this node wanted as neighbours, and of whom it chose: everybody is looked at for that. */
  #lastWanted:
    | { readonly membershipVersion: number; readonly connected: ReadonlySet<PeerId>; readonly wanted: readonly PeerId[] }
    | undefined
  /** Cancels the timer for the next time at which neighbours are chosen anew. */
  #retry: () => void = () => {}

  constructor(node: DiscoveryContext, neighbours: () => ReadonlySet<PeerId>) {
    this.#node = node
    this.#neighbours = neighbours
    this.#book = new RedialBook(node.config.bootstrap.filter((address) => !this.#isName(address) && !this.#isOwn(address)))
    this.#selfKey = keyOf(node.endpoint.id)
    this.#dialQueue = new DialQueue(node)
    this.#dialQueue.onReached = (to, peer) => this.#reached(to, peer)
    this.#dialQueue.onUnreachable = (to) => {
      this.#firstDials.delete(to)
      if (!isPeerId(to)) return
      this.#avoid(to)
      this.onUndialable(to)
    }
  }

  get isIsolated(): boolean {
    return this.#isolated.value
  }

  get isBootstrapping(): boolean {
    return this.#firstDials.size > 0 || this.#node.config.bootstrap.some((name) => this.#names.get(name)?.isBootstrapping === true)
  }

  start(): void {
    this.#node.scope.add(() => this.#retry())
    this.#node.scope.spawn((signal) => forEachValue(this.#node.endpoint.connections, signal, () => this.changed()))
    this.#node.scope.spawn((signal) => this.#redial(signal))
    for (const address of new Set(this.#node.config.bootstrap)) if (this.#isName(address)) this.#followName(address)
    for (const address of this.#lost().bootstrap) {
      this.#firstDials.add(address)
      this.#dialQueue.dial(address)
    }
  }

  /** Tries once now, and again with everything else that is remembered while the node is lonely. */
  dial(address: string): void {
    if (this.#isOwn(address)) return
    if (this.#isName(address) && this.#names.size < MAX_NAMES) return this.#followName(address)
    this.#book.remember(undefined, [address])
    this.#dialQueue.dial(address)
  }

  #isName(address: string): boolean {
    return this.#node.endpoint.resolve !== undefined && isPeerSetName(address)
  }

  #isOwn(address: string): boolean {
    return this.#node.endpoint.listensAt?.(address) === true
  }

  #followName(name: string): void {
    const known = this.#names.get(name)
    if (known !== undefined) return known.refresh()
    const dialer = new DnsNameDialer(this.#node, name, {
      isAlone: () => this.isIsolated,
      isMissing: (peer) => this.#isMissing(peer),
      onReached: (peer) => {
        this.#dialQueue.reportAnswer(name)
        this.#failed.delete(peer)
        return this.onDialled(peer)
      },
      onUnreachable: (error) => this.#dialQueue.reportFailure(name, error),
    })
    this.#names.set(name, dialer)
    this.#node.scope.spawn((signal) => dialer.run(signal))
  }

  /** Somebody who may be in the network, found by other means. A hint: tried, not remembered. */
  dialFound(addresses: readonly string[]): void {
    const { endpoint } = this.#node
    const usable = addresses.filter(isAddress).slice(0, MAX_HINTS)
    const peer = splitAddress(usable[0] ?? '').peerId
    if (peer === undefined || !usable.every((address) => splitAddress(address).peerId === peer)) {
      for (const address of usable) this.#dialQueue.dial(address)
    } else if (peer !== endpoint.id && !this.#neighbours().has(peer) && (this.isIsolated || !this.#isListed(peer, usable))) {
      endpoint.learn(peer, usable)
      this.#dialQueue.dial(peer)
    }
  }

  /** Whether the catalog has this peer at one of these addresses: others have met it, or it has been here. */
  #isListed(peer: PeerId, addresses: readonly string[]): boolean {
    const listed = this.#node.state.store.get(peer)?.entry?.addresses ?? []
    return addresses.some((address) => listed.includes(address))
  }

  /** Somebody who has answered. */
  remember(peer: PeerId, addresses: readonly string[]): void {
    this.#book.remember(peer, addresses)
  }

  /** Somebody who has become a neighbour. */
  neighbourAdded(peer: PeerId): void {
    this.#book.neighbourAdded(peer)
  }

  /** A peer has entered the catalog. */
  discovered(): void {
    this.#growth.arrival(this.#node.endpoint.clock.monotonic())
  }

  /** Somebody whose entry has expired, and who may still be out there. */
  expired(peer: PeerId, addresses: readonly string[]): void {
    this.#book.expired(peer, addresses)
  }

  /** Somebody who said goodbye. */
  forget(peer: PeerId): void {
    this.#book.forget(peer)
    this.#failed.delete(peer)
  }

  /** Looks for a lost peer or two, so that two halves of a network meet again even when neither is lonely. */
  probe(): void {
    const { prng } = this.#node.endpoint
    const { bootstrap, known, heardOf } = this.#lost()
    for (const address of [...sample([...bootstrap, ...known], 1, prng), ...sample(heardOf, 1, prng)]) this.#dialQueue.dial(address)
  }

  /** The catalog, the neighbours or the connections have changed. */
  changed(): void {
    this.#isolated.set(this.#neighbours().size === 0 || this.#node.state.store.livePeers === 0)
    if (this.#planned) return
    this.#planned = true
    const { clock, prng } = this.#node.endpoint
    const cancel = clock.after(PLAN_MS * (1 + prng.float()), () => {
      forget()
      this.#planned = false
      this.#plan()
    })
    const forget = this.#node.scope.add(cancel)
  }

  /**
   * Gives up connections that are neither to neighbours that this node wants nor in use: they were made for one question, or
   * to whoever was a neighbour in a smaller network. Twice seen idle, and only while this node has the neighbours it wants.
   */
  releaseIdle(isNeeded: (peer: PeerId) => boolean): void {
    const { endpoint, state } = this.#node
    const connected = endpoint.connections.value
    const wanted = new Set(this.#wanted(endpoint.clock.monotonic()))
    const isSettled = [...wanted].every((peer) => connected.has(peer))
    const idle = [...connected].filter((peer) => !wanted.has(peer) && !isNeeded(peer) && state.store.entryOf(peer) !== undefined)
    if (isSettled) for (const peer of idle) if (this.#idle.has(peer)) endpoint.release(peer)
    this.#idle = new Set(idle)
  }

  #wanted(now: number): readonly PeerId[] {
    const connected = this.#node.endpoint.connections.value
    const { membershipVersion } = this.#node.state.store
    const last = this.#lastWanted
    if (last !== undefined && this.#failed.size === 0 && last.membershipVersion === membershipVersion && last.connected === connected)
      return last.wanted
    const isAvoided = (peer: PeerId): boolean => (this.#failed.get(peer)?.until ?? 0) > now
    const wanted = wantedNeighbours(this.#selfKey, this.#peers(), isAvoided, connected)
    this.#lastWanted = this.#failed.size === 0 ? { membershipVersion, connected, wanted } : undefined
    return wanted
  }

  #plan(): void {
    const now = this.#node.endpoint.clock.monotonic()
    const connected = this.#node.endpoint.connections.value
    const growingMs = Math.ceil(this.#growth.left(now))
    if (growingMs > 0 && connected.size >= GROWTH.connections) return this.#planAgain(now, now + growingMs)
    const wanted = growingMs > 0 ? this.#wanted(now).slice(0, 1) : this.#wanted(now)
    const missing = wanted.filter((peer) => !connected.has(peer))
    const allowedAt = this.#failures.nextAt()
    if (allowedAt <= now) for (const peer of missing) this.#dialQueue.dial(peer)
    const retryAt = missing.length > 0 && allowedAt > now ? allowedAt : Number.POSITIVE_INFINITY
    this.#planAgain(now, growingMs > 0 ? Math.min(retryAt, now + growingMs) : retryAt)
  }

  /** At `next`, or when the first of those who are passed over may be tried again. */
  #planAgain(now: number, next: number): void {
    for (const [peer, { until }] of this.#failed) {
      if (this.#node.state.store.get(peer)?.entry === undefined) this.#failed.delete(peer)
      else if (until > now) next = Math.min(next, until)
    }
    this.#retry()
    this.#retry = next === Number.POSITIVE_INFINITY ? () => {} : this.#node.endpoint.clock.after(next - now, () => this.changed())
  }

  async #redial(signal: AbortSignal): Promise<void> {
    const { clock, prng } = this.#node.endpoint
    for (;;) {
      await this.#isolated.until((isolated) => isolated, { signal })
      for (const pause of backoff(REDIAL_BACKOFF, prng)) {
        await sleep(clock, pause, { signal })
        if (!this.#isolated.value) break
        const { bootstrap, known, heardOf } = this.#lost()
        const others = [...heardOf, ...Array.from(this.#peers(), ({ peerId }) => peerId)]
        for (const to of [...bootstrap, ...sample(known, KNOWN_PER_ROUND, prng), ...sample(others, KNOWN_PER_ROUND, prng)])
          this.#dialQueue.dial(to)
      }
    }
  }

  /** Everyone in the catalog. */
  *#peers(): Generator<RingPeer> {
    const { endpoint, state } = this.#node
    for (const { key, entry } of state.store.held())
      if (entry !== undefined && entry.peerId !== endpoint.id) yield { key, peerId: entry.peerId }
  }

  /** Where somebody may be who is missing: from the catalog, and for a lonely node also from its neighbours. */
  #lost(): RedialTargets {
    return this.#book.lost((peer) => this.#isMissing(peer))
  }

  #isMissing(peer: PeerId): boolean {
    const { endpoint, state } = this.#node
    if (peer === endpoint.id) return false
    return state.store.get(peer)?.entry === undefined || (this.isIsolated && !this.#neighbours().has(peer))
  }

  #reached(to: string, peer: PeerId): void {
    if (to !== peer) this.#book.answered(to, peer)
    this.#failed.delete(peer)
    this.#node.scope.spawn(() => this.onDialled(peer).finally(() => this.#firstDials.delete(to)))
  }

  #avoid(peer: PeerId): void {
    const now = this.#node.endpoint.clock.monotonic()
    const pause = Math.min(MAX_AVOID_MS, 2 * (this.#failed.get(peer)?.pause ?? AVOID_MS / 2))
    this.#failed.delete(peer)
    this.#failed.set(peer, { pause, until: now + pause })
    this.#failures.spend(now)
    for (const oldest of this.#failed.keys()) {
      if (this.#failed.size <= MAX_AVOIDED) break
      this.#failed.delete(oldest)
    }
    this.changed()
  }
}
