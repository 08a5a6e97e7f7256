import { createTicket, uniqueId } from '@mosaik/core'
import type { FunctionId, GroupId, NetworkId, PeerId, StreamId, Tag, Ticket, UniqueId } from '@mosaik/core'
import type { About, Advertisement, PeerEntry } from '../../types.ts'
import { MAX_KIND, rename, aboutText } from './about.ts'
import { createEntry, freezeDetails } from './entry.ts'
import type { Details } from './statement.ts'

/**
 * Limit on how far rapid changes may push the timestamp of this node's catalog entry ahead of the clock, in ms.
 *
 * Each change normally raises the timestamp by at least 1 ms. With more than one change per ms, the timestamp outruns
 * the clock.
 *
 * At this limit, a change reuses the current timestamp if the current version of the entry has not been signed yet.
 * That is safe, because peers cannot have seen an unsigned version. If the version has been signed, the timestamp is
 * still raised.
 */
const MAX_LEAD_MS = 1000

/** A stream, group or function that an entry lists. */
export type Advertised =
  | Advertisement
  | { readonly function: FunctionId }
  | { readonly consumed: UniqueId }
  | { readonly emptyGroup: GroupId }

export interface OwnIdentity {
  readonly peerId: PeerId
  readonly networkId: NetworkId
}

export interface OwnRules {
  /**
   * Maximum time by which an entry's timestamp may be ahead of a peer's clock, ms. Beyond that, the peer does not
   * accept the entry.
   */
  readonly maxTimeDrift: number
  /** Throws if the entry's content exceeds a limit. */
  readonly checkLimits: (details: Details) => void
  /** Whether the entry includes the names of streams and groups. Default true. */
  readonly names?: boolean
}

export interface OwnInitialState {
  readonly addresses: readonly string[]
  readonly tags: readonly string[]
  readonly about?: About | undefined
}

/**
 * This node's own catalog entry. Each change of the content creates a new entry with a later version. A method that
 * leaves the content as it was returns false. A change that would exceed a limit throws, and leaves the entry
 * unchanged.
 */
export class OwnEntry {
  readonly #identity: OwnIdentity
  readonly #rules: OwnRules
  #startedAt: number
  /** Counts the active `advertise` calls for each stream. `#groups` and `#functions` do the same. */
  readonly #streams = new Map<StreamId, number>()
  readonly #groups = new Map<GroupId, number>()
  readonly #functions = new Map<FunctionId, number>()
  readonly #consumed = new Map<UniqueId, number>()
  readonly #emptyGroups = new Map<GroupId, number>()
  #details: Details
  #updatedAt: number
  /** Whether the current version of this node's entry has been signed, so that peers may have received it. */
  #published = false
  #entry: PeerEntry | undefined

  constructor(identity: OwnIdentity, initial: OwnInitialState, now: number, rules: OwnRules) {
    this.#identity = identity
    this.#rules = rules
    this.#startedAt = Math.floor(now)
    this.#updatedAt = this.#startedAt
    const { addresses, tags, about } = initial
    this.#details = freezeDetails({ addresses, tags: tags.map(uniqueId), streams: [], groups: [], tickets: [], about })
    rules.checkLimits(this.#details)
  }

  get entry(): PeerEntry {
    this.#entry ??= createEntry({ ...this.#identity, ...this.version, signed: true }, this.#details)
    return this.#entry
  }

  get details(): Details {
    return this.#details
  }

  get version(): { readonly startedAt: number; readonly updatedAt: number } {
    return { startedAt: this.#startedAt, updatedAt: this.#updatedAt }
  }

  /**
   * Records that the current version of the entry has been signed. Peers may now hold that version, so the next change
   * must get a later date.
   */
  publish(): void {
    this.#published = true
  }

  setAddresses(addresses: readonly string[], now: number): boolean {
    const same = addresses.length === this.#details.addresses.length && addresses.every((text, i) => text === this.#details.addresses[i])
    return !same && this.#change({ addresses }, now)
  }

  setAskedToDial(askedToDial: ReadonlySet<UniqueId>, now: number): boolean {
    return askedToDial.symmetricDifference(this.#details.askedToDial ?? new Set()).size > 0 && this.#change({ askedToDial }, now)
  }

  addTags(text: readonly string[], now: number): boolean {
    const tags = new Set<Tag>(this.#details.tags)
    for (const one of text) tags.add(uniqueId(one))
    return tags.size !== this.#details.tags.size && this.#change({ tags }, now)
  }

  removeTags(text: readonly string[], now: number): boolean {
    const tags = new Set<Tag>(this.#details.tags)
    for (const one of text) tags.delete(uniqueId(one))
    return tags.size !== this.#details.tags.size && this.#change({ tags }, now)
  }

  addTicket(ticket: Ticket, now: number): boolean {
    const own = createTicket(ticket.class, ticket.data)
    if (this.#details.tickets.some(({ id }) => id === own.id)) return false
    return this.#change({ tickets: [...this.#details.tickets, own] }, now)
  }

  /** Removes the tickets that match. */
  removeTickets(matches: (ticket: Ticket) => boolean, now: number): boolean {
    const tickets = this.#details.tickets.filter((ticket) => !matches(ticket))
    return tickets.length !== this.#details.tickets.length && this.#change({ tickets }, now)
  }

  /** Replaces all tickets of the same class with this one. */
  replaceTicket(ticket: Ticket, now: number): boolean {
    const own = createTicket(ticket.class, ticket.data)
    const others = this.#details.tickets.filter((one) => one.class !== own.class)
    const isAlone = others.length === this.#details.tickets.length - 1
    if (isAlone && this.#details.tickets.some(({ id }) => id === own.id)) return false
    return this.#change({ tickets: [...others, own] }, now)
  }

  advertise(what: Advertised, now: number): boolean {
    const counts = this.#countsOf(what)
    const id = advertisedId(what)
    const count = counts.get(id) ?? 0
    if (count === 0) this.#changeAdvertised(what, true, now)
    counts.set(id, count + 1)
    return count === 0
  }

  withdraw(what: Advertised, now: number): boolean {
    const counts = this.#countsOf(what)
    const id = advertisedId(what)
    const count = counts.get(id) ?? 0
    if (count > 1) {
      counts.set(id, count - 1)
      return false
    }
    return counts.delete(id) && this.#changeAdvertised(what, false, now)
  }

  /** Gives the unchanged entry the current date, which shows peers that this node is alive. */
  renew(now: number): void {
    this.#bump(now)
  }

  /**
   * Tries to make this node's catalog entry newer than a conflicting entry, whose date is `updatedAt`. Returns whether
   * this node's entry is now the newer one.
   *
   * The method does not raise the entry's date beyond `limit`, the latest date that peers accept. The attempt therefore
   * fails if the conflicting entry is dated too far in the future.
   */
  overtake(updatedAt: number, now: number, limit: number): boolean {
    if (this.#updatedAt > updatedAt) return true
    this.#bump(Math.max(now, Math.min(updatedAt + 1, limit)))
    return this.#updatedAt > updatedAt
  }

  #countsOf(what: Advertised): Map<UniqueId, number> {
    if ('consumed' in what) return this.#consumed
    if ('emptyGroup' in what) return this.#emptyGroups
    return 'stream' in what ? this.#streams : 'function' in what ? this.#functions : this.#groups
  }

  #changeAdvertised(what: Advertised, isOffered: boolean, now: number): boolean {
    if ('function' in what) return this.#change({ functions: withOrWithout(this.#details.functions ?? [], what.function, isOffered) }, now)
    if ('consumed' in what) return this.#change({ consumed: withOrWithout(this.#details.consumed ?? [], what.consumed, isOffered) }, now)
    if ('emptyGroup' in what)
      return this.#change({ emptyGroups: withOrWithout(this.#details.emptyGroups ?? [], what.emptyGroup, isOffered) }, now)
    const isNamed = isOffered && what.name !== undefined && this.#rules.names !== false
    const kind = 'stream' in what ? 'stream' : aboutText(what.kind ?? 'group', MAX_KIND)
    const name = isNamed ? Object.freeze({ kind, name: aboutText(what.name) }) : undefined
    const about = rename(this.#details.about, 'stream' in what ? what.stream : what.group, name)
    if ('stream' in what) return this.#change({ streams: withOrWithout(this.#details.streams, what.stream, isOffered), about }, now)
    const groups = withOrWithout(this.#details.groups, what.group, isOffered)
    const hints = new Map(this.#details.hints)
    hints.delete(what.group)
    if (isOffered && what.hint !== undefined) hints.set(what.group, what.hint)
    return this.#change({ groups, hints, about }, now)
  }

  #change(parts: Partial<Omit<Details, 'about'>> & { readonly about?: About | undefined }, now: number): true {
    const details = freezeDetails({ ...this.#details, ...parts })
    this.#rules.checkLimits(details)
    this.#details = details
    this.#bump(now)
    return true
  }

  #bump(now: number): void {
    this.#updatedAt = this.#nextVersion(Math.floor(now))
    this.#published = false
    this.#entry = undefined
  }

  #nextVersion(now: number): number {
    if (this.#updatedAt > now + this.#rules.maxTimeDrift + MAX_LEAD_MS) {
      // This node's last catalog entry is dated far in the future. That means that the clock was ahead and has since
      // been corrected. Peers refuse entries with such dates, so go back to the current time.
      //
      // Also reset `startedAt`, as if the node had restarted. A peer that does hold the future-dated entry then accepts
      // the new one, despite its earlier date.
      this.#startedAt = now
      return now
    }
    const next = this.#updatedAt + 1
    if (next <= now) return now
    return !this.#published && next > now + MAX_LEAD_MS ? this.#updatedAt : next
  }
}

export function advertisedId(what: Advertised): UniqueId {
  if ('consumed' in what) return what.consumed
  if ('emptyGroup' in what) return what.emptyGroup
  return 'stream' in what ? what.stream : 'function' in what ? what.function : what.group
}

function withOrWithout(ids: Iterable<UniqueId>, id: UniqueId, isIn: boolean): ReadonlySet<UniqueId> {
  const changed = new Set(ids)
  changed.delete(id)
  return isIn ? changed.add(id) : changed
}
