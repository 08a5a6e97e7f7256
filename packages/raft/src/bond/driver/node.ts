import {
  type CloseReason,
  CloseReasons,
  createScope,
  type GroupId,
  type Link,
  MosaikError,
  type PeerId,
  type Scope,
  type Ticket,
} from '@mosaik/core'
import { createPeerRoster, type PeerEntry, type PeerFollower, type PeerRoster } from '@mosaik/discovery'
import type { Start } from '../wire/frames.ts'
import { PROTOCOL } from '../wire/protocol.ts'
import { Misfits } from './config-mismatch.ts'
import { Acceptor } from './connect.ts'
import type { BondContext } from './context.ts'
import { Company } from './known-members.ts'
import type { Party } from './local-group.ts'
import { Pair, type PairHost } from './peer-state.ts'

/** Bonds with peers that have proved no group yet; more are refused with `TooManyRequests`. */
const MAX_UNPROVED = 256

/** All groups of a node and all its peers. */
export class BondNode implements PairHost, PeerFollower {
  readonly context: BondContext
  readonly company: Company
  readonly #scope: Scope
  readonly #roster: PeerRoster
  readonly #parties = new Map<GroupId, { readonly party: Party; readonly withdraw: () => void }>()
  readonly #pairs = new Map<PeerId, Pair>()
  readonly #leaving = new Set<Promise<void>>()
  readonly #misfits: Misfits

  constructor(context: BondContext) {
    this.context = context
    this.company = new Company(context)
    this.#misfits = new Misfits(context)
    const { logger } = context
    this.#scope = createScope({
      onError: (error) => {
        if (!MosaikError.is(error, 'ERR_CLOSED')) logger.error('bonds no longer follow the catalog: %o', error)
      },
    })
    this.#roster = createPeerRoster(context.discovery, this)
    const acceptor = new Acceptor(context, (link, start) => this.#accept(link, start))
    context.endpoint.handle(PROTOCOL, (stream) => acceptor.accept(stream))
    this.#scope.spawn((signal) => this.#roster.follow(signal))
  }

  get isClosed(): boolean {
    return this.#scope.signal.aborted
  }

  partyOf(groupId: GroupId): Party | undefined {
    return this.#parties.get(groupId)?.party
  }

  isNamed(party: Party, peerId: PeerId): boolean {
    return party.configured.has(peerId) || this.context.entryOf(peerId)?.groups.has(party.groupId) === true
  }

  /** Throws `ERR_ALREADY_EXISTS`, and what `advertise` throws. */
  join(party: Party): void {
    if (this.#parties.has(party.groupId)) {
      throw new MosaikError('ERR_ALREADY_EXISTS', `group ${party.groupId} is joined already; leave it first`)
    }
    const { groupId: group, hint, label } = party
    const named = label?.name === undefined ? {} : { name: label.name, kind: label.kind }
    const withdraw = this.context.discovery.advertise({ group, hint, ...named })
    this.#parties.set(party.groupId, { party, withdraw })
    for (const entry of [...this.#roster.entries]) {
      if (entry.groups.has(party.groupId)) this.pairWith(entry.peerId).consider(party, true)
      else this.#misfits.look(party, entry, (group) => this.#parties.has(group as GroupId))
    }
  }

  leave(party: Party, reason: CloseReason): Promise<void> {
    const joined = this.#parties.get(party.groupId)
    if (joined?.party !== party) return Promise.resolve()
    this.#parties.delete(party.groupId)
    party.left = true
    party.bonds.close(new MosaikError('ERR_CLOSED', `${party.title} was left`))
    joined.withdraw()
    const leaving = this.#leaveAll(party, reason).finally(() => this.#leaving.delete(leaving))
    this.#leaving.add(leaving)
    return leaving
  }

  /** The pair with a peer; made when there is none. */
  pairWith(peerId: PeerId): Pair {
    let pair = this.#pairs.get(peerId)
    if (pair === undefined) {
      pair = new Pair(this, peerId)
      this.#pairs.set(peerId, pair)
    }
    return pair
  }

  /** The pair with a peer, if anything is between us. */
  findPair(peerId: PeerId): Pair | undefined {
    return this.#pairs.get(peerId)
  }

  forget(pair: Pair): void {
    if (this.#pairs.get(pair.peerId) === pair) this.#pairs.delete(pair.peerId)
  }

  /** Of every pair, also of those that are made or forgotten meanwhile. */
  get pairs(): Pair[] {
    return [...this.#pairs.values()]
  }

  heard(): ReadonlyMap<PeerId, number> {
    const now = this.context.clock.monotonic()
    const heard = new Map<PeerId, number>()
    for (const { peerId, bond } of this.#pairs.values()) if (bond?.heardAt !== undefined) heard.set(peerId, now - bond.heardAt)
    return heard
  }

  onEntry(peerId: PeerId, entry: PeerEntry | undefined, before: PeerEntry | undefined): void {
    if (entry !== undefined && before !== undefined && isSameOffer(before, entry)) return
    this.company.onEntry(entry, before)
    for (const { party } of [...this.#parties.values()]) {
      const isNamed = entry?.groups.has(party.groupId) === true || party.configured.has(peerId)
      if (entry !== undefined) this.#misfits.look(party, entry, (group) => this.#parties.has(group as GroupId))
      else {
        this.#misfits.forget(party, peerId)
        party.forget(peerId)
      }
      if (isNamed) this.pairWith(peerId).consider(party, true)
      else if (before?.groups.has(party.groupId) === true || before === undefined) this.#pairs.get(peerId)?.consider(party, false)
    }
  }

  /** Whoever has refused this node may decide otherwise now. */
  onOwnEntry(entry: PeerEntry, before: PeerEntry): void {
    if (hasSameTickets(before, entry)) return
    for (const pair of this.pairs) pair.considerAll(true)
  }

  onConnected(peerId: PeerId): void {
    this.#pairs.get(peerId)?.connected()
  }

  async close(): Promise<void> {
    const closing = this.#scope.close(new MosaikError('ERR_CLOSED', 'the bonds of this node are closed'))
    this.context.endpoint.unhandle(PROTOCOL)
    for (const { party } of [...this.#parties.values()]) void this.leave(party, CloseReasons.GracefulShutdown)
    await Promise.all([...this.pairs.map((pair) => pair.close()), ...this.#leaving, closing])
  }

  async #leaveAll(party: Party, reason: CloseReason): Promise<void> {
    await Promise.all(this.pairs.map((pair) => pair.leave(party, reason)))
  }

  #accept(link: Link, start: Start): void {
    if (this.isClosed) return void link.close(CloseReasons.GracefulShutdown)
    const unproved = this.pairs.filter(({ bond }) => bond?.up.length === 0).length
    if (unproved >= MAX_UNPROVED) {
      return void link.close({ ...CloseReasons.TooManyRequests, detail: `${unproved} bonds have proved no group yet` })
    }
    this.pairWith(link.peerId).accept(link, start)
  }
}

/** The part of a peer's entry that decides on bonds. */
interface Offer {
  readonly startedAt: number
  readonly groups: ReadonlySet<string>
  readonly tickets: readonly Ticket[]
}

/** Does this entry say the same as that one, as far as bonds are concerned? */
function isSameOffer(a: Offer, b: Offer): boolean {
  return a === b || (a.startedAt === b.startedAt && isSameSet(a.groups, b.groups) && hasSameTickets(a, b))
}

function hasSameTickets(a: Pick<Offer, 'tickets'>, b: Pick<Offer, 'tickets'>): boolean {
  return isSameSet(new Set(a.tickets.map(({ id }) => id)), new Set(b.tickets.map(({ id }) => id)))
}

function isSameSet<T>(a: ReadonlySet<T>, b: ReadonlySet<T>): boolean {
  return a.size === b.size && a.isSubsetOf(b)
}
