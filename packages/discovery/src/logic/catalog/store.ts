import type { NetworkId, PeerId } from '@mosaik/core'
import type { DiscoveryEvent, PeerEntry } from '../../types.ts'
import type { RingPeer } from '../ring-neighbours.ts'
import { type CatalogDigest, createDigest } from '../sync/digest.ts'
import { type AdmissionRules, admit, isFuture, type AdmissionResult } from './admission.ts'
import { signedEntry } from './entry.ts'
import { type Head, keyOf, type Statement } from './statement.ts'

export interface StoreRules extends AdmissionRules {
  /** Maximum number of entries of other peers, counting both signed and manually inserted ones. */
  readonly maxPeers: number
  /** Maximum number of departures (signed notices that a peer has left) that the store remembers. */
  readonly maxDeparted: number
  /** Maximum total size of the content of all signed entries, in bytes. */
  readonly maxBytes: number
}

/** A change of the catalog, as `events()` reports it. */
export type StoreChange = Exclude<DiscoveryEvent, { type: 'lagged' }>

export interface Held {
  readonly key: string
  readonly statement: Statement
  /** The peer's entry, or undefined if the peer has left. */
  readonly entry: PeerEntry | undefined
}

/**
 * An `AdmissionResult` with two more cases: `own` if the entry is about this node, and `full` if storing it would
 * exceed a limit.
 */
export type StoreAdmission = AdmissionResult | 'own' | 'full'

/**
 * Stores the data behind the catalog of peers. For each peer it keeps the latest signed statement: a catalog entry, or
 * a notice that the peer has left. It also keeps *local* entries, which are not synced: those that were inserted manually, and the
 * signed ones that connected peers have presented.
 *
 * The store is synchronous and has no clock. Each modifying method returns the resulting change of the catalog.
 */
export class Store {
  readonly digest: CatalogDigest = createDigest()
  /** Earliest time at which another peer's entry or departure can expire, in ms since the epoch. */
  nextExpiry: number = Number.POSITIVE_INFINITY
  /** Incremented whenever a peer with a signed entry and an address is added or removed. */
  membershipVersion = 0
  /** Called when the store no longer holds an entry or a departure for a peer. */
  onDropped: (peerId: PeerId) => void = () => {}
  readonly #self: PeerId
  readonly #networkId: NetworkId
  readonly #rules: StoreRules
  readonly #held = new Map<PeerId, Held>()
  readonly #byKey = new Map<string, Held>()
  /** Peers that have left, in the order in which their departures were stored. */
  readonly #departed = new Set<PeerId>()
  readonly #local = new Map<PeerId, PeerEntry>()
  readonly #unreachable = new Set<PeerId>()
  /**
   * Substitute dates for stored catalog entries and departure notices that are dated in the future. That happens when
   * the local clock is set back. Expiry is computed from the date, so these entries and notices would expire too late.
   *
   * The substitute is the time at which this node noticed the future date. It is used for computing expiry until the
   * clock catches up with the real date.
   */
  readonly #redated = new WeakMap<Head, number>()
  /**
   * An upper bound on the dates of all stored catalog entries and departure notices of other peers. It is used to
   * detect that the local clock has been set back: the bound then lies in the future.
   *
   * Once an entry has been found to be dated in the future, it gets a substitute date in `#redated`. The bound then
   * uses that date instead of the entry's own.
   */
  #latestDate = Number.NEGATIVE_INFINITY
  #bytes = 0

  constructor(self: PeerId, networkId: NetworkId, rules: StoreRules) {
    this.#self = self
    this.#networkId = networkId
    this.#rules = rules
  }

  /** Number of other peers with a signed entry. */
  get livePeers(): number {
    return this.#held.size - this.#departed.size - (this.#held.has(this.#self) ? 1 : 0)
  }

  /** Number of peers that are marked as unreachable. */
  get unreachablePeers(): number {
    return this.#unreachable.size
  }

  /** Whether a peer has a signed entry and is not marked as unreachable. An entry alone outlasts a killed peer by minutes. */
  isReachable(peerId: PeerId): boolean {
    const entry = this.#held.get(peerId)?.entry
    return entry !== undefined && entry.unreachableSince === undefined
  }

  /** Returns the latest signed entry or departure of a peer, or of this node. */
  get(peerId: PeerId): Held | undefined {
    return this.#held.get(peerId)
  }

  byKey(key: string): Held | undefined {
    return this.#byKey.get(key)
  }

  /** Returns a peer's signed entry or, if there is none, its local one. */
  entryOf(peerId: PeerId): PeerEntry | undefined {
    return this.#held.get(peerId)?.entry ?? this.#local.get(peerId)
  }

  /** Returns all signed entries and departures, including this node's own. */
  held(): Iterable<Held> {
    return this.#held.values()
  }

  /** Yields the other peers that have a signed entry with an address, and so can be dialled. */
  *ringPeers(): Generator<RingPeer> {
    for (const [peerId, { key, entry }] of this.#held) if (hasAddress(entry) && peerId !== this.#self) yield { key, peerId }
  }

  check(head: Head, now: number): StoreAdmission {
    if (head.peerId === this.#self) return 'own'
    const known = this.#held.get(head.peerId)
    const verdict = admit(head, known?.statement.head, now, this.#rules)
    return verdict === 'new' && !this.#hasRoomFor(head) ? 'full' : verdict
  }

  /**
   * Stores a peer's catalog entry, or its notice that it has left. Call this only after `check` has returned `new` or
   * `newer`. Returns false if the store's total size would exceed `maxBytes`.
   */
  put(statement: Statement): StoreChange | undefined | false {
    const { head, details } = statement
    const before = this.#held.get(head.peerId)
    const growth = (details?.bytes.length ?? 0) - (before?.statement.details?.bytes.length ?? 0)
    if (growth > 0 && this.#bytes + growth > this.#rules.maxBytes) return false
    const wasVisible = this.entryOf(head.peerId) !== undefined
    this.#set(statement, before)
    this.#local.delete(head.peerId)
    this.nextExpiry = Math.min(this.nextExpiry, this.#lastMoment(head))
    this.#latestDate = Math.max(this.#latestDate, head.updatedAt)
    this.#departed.delete(head.peerId)
    if (details === undefined) {
      this.#departed.add(head.peerId)
      this.#forgetOldDepartures()
      return wasVisible ? { type: 'departed', peerId: head.peerId } : undefined
    }
    return { type: wasVisible ? 'updated' : 'discovered', entry: this.#held.get(head.peerId)?.entry as PeerEntry }
  }

  /**
   * Marks a peer as unreachable from the time `since`, or as reachable if `since` is undefined. Storing a newer entry
   * of the peer also makes it reachable.
   */
  markUnreachable(peerId: PeerId, since: number | undefined): StoreChange | undefined {
    const held = this.#held.get(peerId)
    if (held?.entry === undefined || peerId === this.#self || held.entry.unreachableSince === since) return undefined
    const { unreachableSince: _, ...reachable } = held.entry
    const entry = Object.freeze(since === undefined ? reachable : { ...reachable, unreachableSince: since })
    const marked = { ...held, entry }
    this.#held.set(peerId, marked)
    this.#byKey.set(held.key, marked)
    if (since === undefined) this.#unreachable.delete(peerId)
    else this.#unreachable.add(peerId)
    return { type: 'updated', entry }
  }

  /** Stores this node's own signed entry. It is included in the catalog digest, but is never reported as a change. */
  putOwn(statement: Statement): void {
    this.#set(statement, this.#held.get(this.#self))
  }

  /** Whether `purge` may have work to do: an entry or departure may have expired, or the clock has been set back. */
  isPurgeDue(now: number): boolean {
    return now > this.nextExpiry || isFuture({ updatedAt: this.#latestDate }, now, this.#rules)
  }

  /**
   * Removes entries older than `purgeAfter`, and returns them.
   *
   * Also removes old departures. A departure records that a peer has left, so that a late copy of the peer's entry is
   * not accepted again. It is no longer needed once such a copy would be refused anyway for being too old.
   */
  purge(now: number): PeerEntry[] {
    const stale: PeerEntry[] = []
    this.nextExpiry = Number.POSITIVE_INFINITY
    this.#latestDate = Number.NEGATIVE_INFINITY
    for (const [peerId, held] of this.#held) {
      if (peerId === this.#self) continue
      const { head } = held.statement
      if (!isFuture(head, now, this.#rules)) this.#redated.delete(head)
      else if (isFuture({ updatedAt: this.#dateOf(head) }, now, this.#rules)) this.#redated.set(head, now)
      this.#latestDate = Math.max(this.#latestDate, this.#dateOf(head))
      const last = this.#lastMoment(head)
      if (last >= now) {
        this.nextExpiry = Math.min(this.nextExpiry, last)
        continue
      }
      this.#drop(held)
      if (held.entry !== undefined) stale.push(held.entry)
    }
    return stale
  }

  /**
   * Inserts a local entry. Returns false if the peer is this node, if a signed entry takes precedence, or if the store is full.
   */
  insert(entry: PeerEntry): StoreChange | false {
    const { peerId } = entry
    if (peerId === this.#self || this.#held.get(peerId)?.entry !== undefined) return false
    const known = this.#local.get(peerId)
    if (known?.signed === true && (!entry.signed || entry.updatedAt === known.updatedAt)) return false
    if (known === undefined && this.livePeers + this.#local.size >= this.#rules.maxPeers) return false
    this.#local.set(peerId, entry)
    return { type: known === undefined ? 'discovered' : 'updated', entry }
  }

  /** Removes a manually inserted entry, or a presented one if `signed` is true. */
  remove(peerId: PeerId, signed = false): StoreChange | undefined {
    return this.#local.get(peerId)?.signed === signed && this.#local.delete(peerId) ? { type: 'departed', peerId } : undefined
  }

  clearUnsigned(): StoreChange[] {
    return [...this.#local.keys()].flatMap((peerId) => this.remove(peerId) ?? [])
  }

  /**
   * Whether the store has room for a peer that it does not hold yet. `head` is either the peer's catalog entry or its
   * departure (the notice that it has left). Entries and departures have separate limits.
   *
   * At the limit on departures, the store does not evict an older departure to make room. That would give up the
   * departure of a peer that this node knew, in favour of one that it did not know.
   */
  #hasRoomFor(head: Head): boolean {
    if (head.details === undefined) return this.#departed.size < this.#rules.maxDeparted
    return this.#local.has(head.peerId) || this.livePeers + this.#local.size < this.#rules.maxPeers
  }

  #set(statement: Statement, before: Held | undefined): void {
    const { head, details } = statement
    const key = before?.key ?? keyOf(head.peerId)
    const entry = details && signedEntry(head, this.#networkId, details)
    const held: Held = { key, statement, entry }
    if (hasAddress(before?.entry) !== hasAddress(entry)) this.membershipVersion++
    this.#held.set(head.peerId, held)
    this.#byKey.set(key, held)
    this.#unreachable.delete(head.peerId)
    this.digest.set(key, head.id)
    this.#bytes += (details?.bytes.length ?? 0) - (before?.statement.details?.bytes.length ?? 0)
  }

  #drop(held: Held): void {
    const { peerId } = held.statement.head
    if (held.entry !== undefined) this.membershipVersion++
    this.#held.delete(peerId)
    this.#byKey.delete(held.key)
    this.#unreachable.delete(peerId)
    this.#departed.delete(peerId)
    this.digest.delete(held.key)
    this.#bytes -= held.statement.details?.bytes.length ?? 0
    this.onDropped(peerId)
  }

  /**
   * Returns the time until which the store keeps a peer's entry, or its departure (a signed notice that it has left).
   *
   * A stored departure stops a late copy of the peer's earlier entry from bringing the peer back. It must therefore
   * stay until such a copy would be refused anyway for being too old. For that, a departure is kept `maxTimeDrift`
   * longer than an entry.
   */
  #lastMoment(head: Head): number {
    return this.#dateOf(head) + this.#rules.purgeAfter + (head.details === undefined ? this.#rules.maxTimeDrift : 0)
  }

  #dateOf(head: Head): number {
    return this.#redated.get(head) ?? head.updatedAt
  }

  #forgetOldDepartures(): void {
    for (const peerId of this.#departed) {
      if (this.#departed.size <= this.#rules.maxDeparted) return
      this.#drop(this.#held.get(peerId) as Held)
    }
  }
}

function hasAddress(entry: PeerEntry | undefined): boolean {
  return entry !== undefined && entry.addresses.length > 0
}
