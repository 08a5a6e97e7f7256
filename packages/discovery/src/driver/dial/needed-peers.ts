import { MosaikError, type PeerId, uniqueId, type UniqueId } from '@mosaik/core'
import { withoutContext } from '@mosaik/core/internal'
import type { PeerEntry, PeerNeed, UndialablePeer } from '../../types.ts'
import type { DiscoveryContext } from '../context.ts'

/** Interval at which the layers are asked which peers they need, ms. */
const CHECK_MS = 5_000
/** Time without a connection after which this node asks a peer to dial it, ms. By then, a killed peer is marked as unreachable. */
const ASK_MS = 10_000
/** Time without a connection after which a live peer is reported, and the pause between two dials of one peer, ms. */
const PATIENCE_MS = 30_000
/** Maximum number of peers that this node's entry asks to dial it. */
const MAX_ASKED = 64
/** Time for which a peer that is asked for the first time keeps its place among those, ms. */
const FIRST_TURN_MS = 20_000
/** Interval at which the peers that have not responded take turns in the remaining places, ms. Each turn changes the entry. */
const TURN_MS = 60_000
/** Maximum number of pending dials. A further dial waits for a later check. */
const MAX_DIALS = 32
/** Maximum number of peers that warnings name. One more warning stands for all others. */
const MAX_NAMED = 10
const MAX_NAMED_ADDRESSES = 8
/** Time after which a peer that was reached in the meantime may be named again, ms. */
const NAMED_MS = 3_600_000

const CONSEQUENCES: Readonly<Record<PeerNeed, string>> = {
  producer: "this node's subscriptions get none of its items",
  voter: 'a group of this node lacks one of its voters',
  handler: 'calls of a function do not reach its handler',
}
const REMEDY = 'open the port of that peer, let that peer dial this node, or set `relay` on both'

/** A needed peer to which this node has no connection. */
interface MissingPeer {
  /** Undefined if the peer is only wanted. It is then asked to dial, but neither dialled nor reported. */
  need: PeerNeed | undefined
  /** Monotonic time at which this node first asked the peer to dial it. */
  askedAt?: number
  /** Monotonic time at which the connection was first missed. */
  readonly since: number
  /** The peer's `startedAt`. A restart begins a new wait. */
  readonly startedAt: number
  /** The peer is live once its entry has a later date than this. */
  readonly renewedAfter: number
  /** Monotonic time from which the peer may be dialled. */
  dialAt: number
  /** The outcome of the last dial. */
  verdict: 'none' | 'undialable' | 'refuses'
}

/**
 * Watches the connections to the peers that the layers need. The layers dial those peers themselves. If that gives no
 * connection, this node asks the peer, in its entry, to dial in the other direction. If that fails too, and the peer is
 * live, this node warns.
 */
export class NeededPeers {
  readonly #node: DiscoveryContext
  readonly #ownId: UniqueId
  readonly #sources = new Map<() => Iterable<PeerId>, PeerNeed | undefined>()
  #missing = new Map<PeerId, MissingPeer>()
  /** The peers that ask this node to dial them, each with the monotonic time from which it may be dialled. */
  readonly #askers = new Map<PeerId, { dialAt: number }>()
  readonly #dialling = new Set<PeerId>()
  /** The monotonic time at which a warning has named each peer. */
  readonly #named = new Map<PeerId, number>()
  #hasWarnedOfMore = false
  #cancelCheck: (() => void) | undefined

  constructor(node: DiscoveryContext) {
    this.#node = node
    this.#ownId = uniqueId(node.endpoint.id)
    node.scope.add(() => this.#cancelCheck?.())
  }

  get undialable(): UndialablePeer[] {
    const now = this.#node.endpoint.clock.monotonic()
    return [...this.#missing]
      .filter(([peerId, { verdict }]) => verdict === 'undialable' && this.#isMissing(peerId))
      .flatMap(([peerId, { need, since }]) => (need === undefined ? [] : { peerId, need, duration: now - since }))
  }

  add(need: PeerNeed | undefined, peers: () => Iterable<PeerId>): () => void {
    this.#sources.set(peers, need)
    this.#schedule()
    return () => {
      this.#sources.delete(peers)
    }
  }

  /** Notes whether a peer's new entry asks this node to dial it. */
  onEntry({ peerId, askedToDial }: PeerEntry): void {
    if (askedToDial?.has(this.#ownId) !== true) this.#askers.delete(peerId)
    else if (!this.#askers.has(peerId)) {
      this.#askers.set(peerId, { dialAt: Number.MIN_SAFE_INTEGER }) // ahead of all repeated dials
      this.#schedule()
    }
  }

  departed(peerId: PeerId): void {
    this.#askers.delete(peerId)
  }

  #schedule(): void {
    const { endpoint, scope } = this.#node
    if (this.#cancelCheck !== undefined || scope.signal.aborted) return
    this.#cancelCheck = withoutContext(() => endpoint.clock.after(CHECK_MS, () => this.#check()))
  }

  #check(): void {
    const { endpoint, state, metrics } = this.#node
    const now = endpoint.clock.monotonic()
    this.#cancelCheck = undefined
    if (this.#sources.size + this.#askers.size > 0) this.#schedule()
    this.#missing = this.#findMissing(now)
    const ids = new Set(this.#chooseAsked(now).map((peerId) => uniqueId(peerId)))
    state.changeOwn((own, date) => own.setAskedToDial(ids, date))
    this.#dialDue(now)
    for (const [peerId, at] of this.#named) if (now - at >= NAMED_MS && !this.#missing.has(peerId)) this.#named.delete(peerId)
    if (this.#named.size < MAX_NAMED) this.#hasWarnedOfMore = false
    metrics.undialable.set(this.undialable.length)
  }

  /** Peers that have had their first turn come last, so that those that cannot dial either do not keep all places. */
  #chooseAsked(now: number): PeerId[] {
    const due = [...this.#missing].filter(([, { since, verdict }]) => now - since >= ASK_MS && verdict !== 'refuses')
    const {
      first = [],
      waiting = [],
      silent = [],
    } = Object.groupBy(due, ([, { askedAt }]) => (askedAt === undefined ? 'waiting' : now - askedAt < FIRST_TURN_MS ? 'first' : 'silent'))
    const start = (Math.floor(now / TURN_MS) * MAX_ASKED) % Math.max(1, silent.length)
    const asked = [...first, ...waiting, ...silent.slice(start), ...silent.slice(0, start)].slice(0, MAX_ASKED)
    for (const [, missing] of asked) missing.askedAt ??= now
    return asked.map(([peerId]) => peerId)
  }

  #findMissing(now: number): Map<PeerId, MissingPeer> {
    const { endpoint, state } = this.#node
    const missing = new Map<PeerId, MissingPeer>()
    for (const [peers, need] of this.#sources) {
      for (const peerId of peers()) {
        const entry = missing.get(peerId)?.need !== undefined || !this.#isMissing(peerId) ? undefined : state.store.entryOf(peerId)
        if (entry === undefined) continue
        const { startedAt, updatedAt } = entry
        const known = this.#missing.get(peerId)
        // An entry from before the peer's death may still arrive, so a renewal must also be dated after this moment.
        const renewedAfter = Math.max(updatedAt, endpoint.clock.now())
        if (known?.startedAt === startedAt) missing.set(peerId, Object.assign(known, { need }))
        else missing.set(peerId, { need, since: now, startedAt, renewedAfter, dialAt: now + PATIENCE_MS, verdict: 'none' })
      }
    }
    return missing
  }

  /** Whether this node has no connection to a peer that other nodes seem to reach. */
  #isMissing(peerId: PeerId): boolean {
    const { endpoint, state } = this.#node
    return peerId !== endpoint.id && !endpoint.connections.value.has(peerId) && state.store.isReachable(peerId)
  }

  /** Dials the live missing peers, since a layer's last attempt may be old, and the peers that have asked for it. */
  #dialDue(now: number): void {
    const { state, scope } = this.#node
    const live = [...this.#missing].filter(
      ([peerId, { need, renewedAfter }]) => need !== undefined && (state.store.entryOf(peerId)?.updatedAt ?? 0) > renewedAfter,
    )
    const due = [...live, ...this.#askers].filter(([peerId, { dialAt }]) => dialAt <= now && this.#isMissing(peerId))
    for (const [peerId, turn] of due.sort(([, a], [, b]) => a.dialAt - b.dialAt)) {
      if (this.#dialling.size >= MAX_DIALS) return
      if (this.#dialling.has(peerId)) continue
      this.#dialling.add(peerId)
      turn.dialAt = now + PATIENCE_MS
      const missing = this.#missing.get(peerId)
      scope.spawn((signal) => this.#dial(peerId, missing === turn ? missing : undefined, signal))
    }
  }

  async #dial(peerId: PeerId, missing: MissingPeer | undefined, signal: AbortSignal): Promise<void> {
    const { endpoint, state, log, metrics } = this.#node
    try {
      endpoint.learn(peerId, state.store.entryOf(peerId)?.addresses ?? [])
      await endpoint.connect(peerId, { signal })
      this.#missing.delete(peerId)
    } catch (error) {
      log.debug('could not dial %s: %o', peerId, error)
      if (signal.aborted || missing === undefined || missing !== this.#missing.get(peerId) || !this.#isMissing(peerId)) return
      missing.verdict = MosaikError.is(error, 'ERR_DIFFERENT_NETWORK') ? 'refuses' : 'undialable'
      if (missing.verdict === 'undialable') this.#warn(peerId, missing)
      metrics.undialable.set(this.undialable.length)
    } finally {
      this.#dialling.delete(peerId)
    }
  }

  #warn(peerId: PeerId, { need, since }: MissingPeer): void {
    const { endpoint, state, log } = this.#node
    if (need === undefined || this.#named.has(peerId) || this.#hasWarnedOfMore) return
    if (this.#named.size >= MAX_NAMED) {
      this.#hasWarnedOfMore = true
      log.warn(
        'this node cannot connect to more than %d running peers that it needs, and names no further ones; `mosaik doctor` lists them, and the metric mosaik.discovery.peers.undialable counts them',
        MAX_NAMED,
      )
      return
    }
    const now = endpoint.clock.monotonic()
    this.#named.set(peerId, now)
    log.warn(
      'this node has had no connection to the running peer %s for %d s, so %s; %s. Its addresses: %s',
      peerId,
      Math.round((now - since) / 1_000),
      CONSEQUENCES[need],
      REMEDY,
      listAddresses(state.store.entryOf(peerId)?.addresses ?? []),
    )
  }
}

/** Lists loopback addresses last, since a long list is cut. */
function listAddresses(all: readonly string[]): string {
  const isLoopback = (address: string): number => Number(/^\/(?:ip4\/127\.|ip6\/::1\/)/.test(address))
  const addresses = all.toSorted((a, b) => isLoopback(a) - isLoopback(b))
  const more = addresses.length > MAX_NAMED_ADDRESSES ? ` and ${addresses.length - MAX_NAMED_ADDRESSES} more` : ''
  return addresses.length === 0 ? 'none, since it does not listen' : addresses.slice(0, MAX_NAMED_ADDRESSES).join(', ') + more
}
