import type { NetworkId, PeerId } from '@mosaik/core'
import type { DiscoveryEvent, PeerEntry } from '../../types.ts'
import { type CatalogDigest, createDigest } from '../sync/digest.ts'
import { type AdmissionRules, admit, isFuture, type AdmissionResult } from './admission.ts'
import { signedEntry } from './entry.ts'
import { type Head, keyOf, type Statement } from './statement.ts'

export interface StoreRules extends AdmissionRules {
  /** Live entries of others, signed and inserted together. */
  readonly maxPeers: number
  /** Departures remembered. */
  readonly maxDeparted: number
  /** Details of all signed entries together. */
  readonly maxBytes: number
}

/** A change of the catalog, as `events()` tells it. */
export type StoreChange = Exclude<DiscoveryEvent, { type: 'lagged' }>

export interface Held {
  readonly key: string
  readonly statement: Statement
  /** Undefined after a departure. */
  readonly entry: PeerEntry | undefined
}

/** A verdict, or: `own` says something about this node, `full` would exceed a limit. */
export type StoreAdmission = AdmissionResult | 'own' | 'full'

/**
 * Who is in the network: for every peer the latest thing it said (its entry or its departure), and entries inserted
 * by hand. Synchronous, without a clock; every change answers what it changed.
 */
export class Store {
  readonly digest: CatalogDigest = createDigest()
  /** No entry of others becomes stale before this moment. */
  nextExpiry: number = Number.POSITIVE_INFINITY
  /** Grows whenever a signed entry comes or goes. */
  membershipVersion = 0
  /** Called when the last statement of a peer has been removed. */
  onDropped: (peerId: PeerId) => void = () => {}
  readonly #self: PeerId
  readonly #networkId: NetworkId
  readonly #rules: StoreRules
  readonly #held = new Map<PeerId, Held>()
  readonly #byKey = new Map<string, Held>()
  /** Who has departed, the oldest news first. */
  readonly #departed = new Set<PeerId>()
  readonly #unsigned = new Map<PeerId, PeerEntry>()
  readonly #unreachable = new Set<PeerId>()
  /** For statements that a step of the clock has left in the future: the time at which that was noticed. They age from then on, while they lie in the future. */
  readonly #redated = new WeakMap<Head, number>()
  /** No statement of others ages from a later time than this. */
  #latestDate = Number.NEGATIVE_INFINITY
  #bytes = 0

  constructor(self: PeerId, networkId: NetworkId, rules: StoreRules) {
    this.#self = self
    this.#networkId = networkId
    this.#rules = rules
  }

  /** Signed entries of others. */
  get livePeers(): number {
    return this.#held.size - this.#departed.size - (this.#held.has(this.#self) ? 1 : 0)
  }

  /** Entries that are marked so. */
  get unreachablePeers(): number {
    return this.#unreachable.size
  }

  /** The latest statement of a peer, of this node too. */
  get(peerId: PeerId): Held | undefined {
    return this.#held.get(peerId)
  }

  byKey(key: string): Held | undefined {
    return this.#byKey.get(key)
  }

  /** The entry that stands for a peer: signed before unsigned. */
  entryOf(peerId: PeerId): PeerEntry | undefined {
    return this.#held.get(peerId)?.entry ?? this.#unsigned.get(peerId)
  }

  /** Everyone's statements, departures and the own one included. */
  held(): Iterable<Held> {
    return this.#held.values()
  }

  check(head: Head, now: number): StoreAdmission {
    if (head.peerId === this.#self) return 'own'
    const known = this.#held.get(head.peerId)
    const verdict = admit(head, known?.statement.head, now, this.#rules)
    return verdict === 'new' && !this.#hasRoomFor(head) ? 'full' : verdict
  }

  /** Takes a statement that was judged new or newer. False: it would exceed the limit on bytes. */
  put(statement: Statement): StoreChange | undefined | false {
    const { head, details } = statement
    const before = this.#held.get(head.peerId)
    const growth = (details?.bytes.length ?? 0) - (before?.statement.details?.bytes.length ?? 0)
    if (growth > 0 && this.#bytes + growth > this.#rules.maxBytes) return false
    const wasVisible = this.entryOf(head.peerId) !== undefined
    this.#set(statement, before)
    this.#unsigned.delete(head.peerId)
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

  /** Notes since when nobody reaches a peer, or that it can be reached. Its next statement says the latter, too. */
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

  /** What this node says of itself now. It stands in the digest, never in changes. */
  putOwn(statement: Statement): void {
    this.#set(statement, this.#held.get(this.#self))
  }

  /** Whether `purge` may have work to do: a statement may have expired, or the clock has been set back. */
  isPurgeDue(now: number): boolean {
    return now > this.nextExpiry || isFuture({ updatedAt: this.#latestDate }, now, this.#rules)
  }

  /** Drops what is older than `purgeAfter`, and departures that nothing admissible could contradict any more. Answers the entries. */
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

  /** An entry by hand. False for self, where a signed entry stands, and over the limit. */
  insert(entry: PeerEntry): StoreChange | false {
    const { peerId } = entry
    if (peerId === this.#self || this.#held.get(peerId)?.entry !== undefined) return false
    const known = this.#unsigned.has(peerId)
    if (!known && this.livePeers + this.#unsigned.size >= this.#rules.maxPeers) return false
    this.#unsigned.set(peerId, entry)
    return { type: known ? 'updated' : 'discovered', entry }
  }

  /** Takes an inserted entry out again. */
  remove(peerId: PeerId): StoreChange | undefined {
    return this.#unsigned.delete(peerId) ? { type: 'departed', peerId } : undefined
  }

  clearUnsigned(): StoreChange[] {
    const changes = [...this.#unsigned.keys()].map((peerId): StoreChange => ({ type: 'departed', peerId }))
    this.#unsigned.clear()
    return changes
  }

  /** A stranger's departure never pushes out one that somebody relies on. */
  #hasRoomFor(head: Head): boolean {
    if (head.details === undefined) return this.#departed.size < this.#rules.maxDeparted
    return this.#unsigned.has(head.peerId) || this.livePeers + this.#unsigned.size < this.#rules.maxPeers
  }

  #set(statement: Statement, before: Held | undefined): void {
    const { head, details } = statement
    const key = before?.key ?? keyOf(head.peerId)
    const entry = details && signedEntry(head, this.#networkId, details)
    const held: Held = { key, statement, entry }
    if ((before?.entry === undefined) !== (entry === undefined)) this.membershipVersion++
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

  /** The last moment at which a statement counts; departures outlive everything that they refuse. */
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
