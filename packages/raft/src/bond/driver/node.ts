import { type CloseReason, CloseReasons, type GroupId, type Link, MosaikError, type PeerId, type Ticket } from '@mosaik/core'
import { createScope, onPolicyChange, type Scope } from '@mosaik/core/internal'
import { createPeerRoster, type PeerEntry, type PeerFollower, type PeerRoster } from '@mosaik/discovery'
import type { StartFrame } from '../wire/frames.ts'
import { BOND_PROTOCOL } from '../wire/protocol.ts'
import { BondAcceptor } from './connect.ts'
import type { BondContext } from './context.ts'
import type { LocalGroup } from './local-group.ts'
import { PeerState, type PeerStateHost } from './peer-state.ts'

/**
 * Maximum number of bonds (links to peers) on which the peer has not yet completed the handshake for any group. Further
 * bonds are refused with `TooManyRequests`.
 */
const MAX_UNPROVED = 256

/** Each group warns only once about a misconfigured peer. It remembers at most this many such peers. */
const MAX_WARNED_PEERS = 4096

/** Tracks which peers in the catalog advertise each group, and for how long this node has been part of the network. */
class KnownMembers {
  readonly #context: BondContext
  /**
   * The peers that advertise each group. Every leader needs this list every few seconds, and scanning the catalog that
   * often would be too costly.
   */
  readonly #advertisers = new Map<GroupId, Set<PeerId>>()
  /**
   * Monotonic time at which this node entered the network. This is normally its start time. If the node started alone,
   * it is the time when it discovered its first peer.
   */
  #since: number
  #isAlone: boolean

  constructor(context: BondContext) {
    this.#context = context
    this.#since = context.clock.monotonic()
    this.#isAlone = context.discovery.catalog.value.size === 0
    for (const entry of context.discovery.catalog.value) this.#add(entry)
  }

  /**
   * Updates the record of which peers advertise each group, after a peer's catalog entry was added, changed or removed.
   */
  onEntry(entry: PeerEntry | undefined, before: PeerEntry | undefined): void {
    if (before !== undefined) this.#remove(before)
    if (entry !== undefined) this.#add(entry)
    this.#noteFirstPeer()
  }

  #noteFirstPeer(): void {
    if (!this.#isAlone || this.#context.discovery.catalog.value.size === 0) return
    this.#isAlone = false
    this.#since = this.#context.clock.monotonic()
  }

  isBondedWithAll(group: LocalGroup, ms: number): boolean {
    this.#noteFirstPeer()
    if (this.#context.clock.monotonic() - this.#since < ms) return false
    return this.unbonded(group).every(
      ({ peerId, emptyGroups }) => emptyGroups?.has(group.groupId) === true && group.refuserOf(peerId) !== undefined,
    )
  }

  unbonded({ groupId, bonds }: LocalGroup): PeerEntry[] {
    const unbonded = new Set(this.#advertisers.get(groupId))
    for (const { peerId } of bonds.value) unbonded.delete(peerId)
    return [...unbonded].flatMap((peerId) => this.#context.discovery.catalog.value.get(peerId) ?? [])
  }

  #add({ peerId, groups }: PeerEntry): void {
    for (const groupId of groups) this.#advertisers.getOrInsertComputed(groupId, () => new Set()).add(peerId)
  }

  #remove({ peerId, groups }: PeerEntry): void {
    for (const groupId of groups) {
      const peers = this.#advertisers.get(groupId)
      if (peers?.delete(peerId) === true && peers.size === 0) this.#advertisers.delete(groupId)
    }
  }
}

/**
 * Warns about peers that use the key of a local group but advertise a different group id. Such peers are probably
 * configured differently by mistake.
 */
class ConfigMismatchDetector {
  readonly #context: BondContext
  readonly #warned = new WeakMap<LocalGroup, Set<PeerId>>()

  constructor(context: BondContext) {
    this.#context = context
  }

  /**
   * Warns if a peer seems to have joined `group` with different settings. A group's id depends on its settings, so such
   * a peer's catalog entry lists a group with the same key but a different id.
   *
   * There is no warning if this node has joined that other group too, which `isJoined` checks.
   */
  check(group: LocalGroup, { peerId, groups, hints }: PeerEntry, isJoined: (groupId: string) => boolean): void {
    if (hints === undefined || groups.has(group.groupId) || peerId === this.#context.endpoint.id) return
    for (const [groupId, hint] of hints) {
      if (hint === group.hint && !isJoined(groupId)) return this.#warn(group, peerId)
    }
  }

  /** Forgets a peer that has left the network. */
  forget(group: LocalGroup, peerId: PeerId): void {
    this.#warned.get(group)?.delete(peerId)
  }

  #warn(group: LocalGroup, peerId: PeerId): void {
    const warned = this.#warned.getOrInsertComputed(group, () => new Set())
    if (warned.has(peerId)) return
    if (warned.size >= MAX_WARNED_PEERS) warned.delete(warned.values().next().value as PeerId)
    warned.add(peerId)
    this.#context.metrics.configMismatches.add()
    this.#context.logger.warn(
      '%s has the key of %s but different settings, so the two nodes form separate groups; on both, use the same state machine (its name and version, or the kind of collection) and the same consensus, sync and requireTicket options',
      peerId,
      group.title,
    )
  }
}

/**
 * Holds all groups and peers of a node. It watches the catalog to decide which peers need a bond (the link between two
 * nodes with groups in common), and which groups use each bond.
 */
export class BondNode implements PeerStateHost, PeerFollower {
  readonly context: BondContext
  readonly knownMembers: KnownMembers
  readonly #scope: Scope
  readonly #roster: PeerRoster
  readonly #groups = new Map<GroupId, { readonly group: LocalGroup; readonly withdraw: () => void }>()
  /** For each group that this node's entry lists as empty, the function that ends that. */
  readonly #emptyGroups = new Map<LocalGroup, (() => void) | undefined>()
  readonly #peerStates = new Map<PeerId, PeerState>()
  readonly #leaving = new Set<Promise<void>>()
  readonly #configMismatches: ConfigMismatchDetector

  constructor(context: BondContext) {
    this.context = context
    this.knownMembers = new KnownMembers(context)
    this.#configMismatches = new ConfigMismatchDetector(context)
    const { logger } = context
    this.#scope = createScope({
      onError: (error) => {
        if (!MosaikError.is(error, 'ERR_CLOSED'))
          logger.error('watching the catalog failed, so links to group members (bonds) are no longer updated when peers change: %o', error)
      },
    })
    this.#roster = createPeerRoster(context.discovery, this)
    const acceptor = new BondAcceptor(context, (link, start) => this.#accept(link, start))
    context.endpoint.handle(BOND_PROTOCOL, (stream) => acceptor.accept(stream))
    this.#scope.spawn((signal) => this.#roster.follow(signal))
  }

  get isClosed(): boolean {
    return this.#scope.signal.aborted
  }

  groupOf(groupId: GroupId): LocalGroup | undefined {
    return this.#groups.get(groupId)?.group
  }

  isNamed(group: LocalGroup, peerId: PeerId): boolean {
    return group.configured.has(peerId) || this.context.entryOf(peerId)?.groups.has(group.groupId) === true
  }

  /**
   * Lists a group in this node's catalog entry, and starts connecting to the group's members. Throws
   * `ERR_ALREADY_EXISTS` if the group is already joined, and passes on errors from `Discovery.advertise`.
   */
  join(group: LocalGroup): void {
    if (this.#groups.has(group.groupId)) {
      throw new MosaikError('ERR_ALREADY_EXISTS', `group ${group.groupId} is already joined; leave it first`)
    }
    const { groupId, hint, label } = group
    const named = label?.name === undefined ? {} : { name: label.name, kind: label.kind }
    const unlist = this.context.discovery.advertise({ group: groupId, hint, ...named })
    const unsubscribe = onPolicyChange(group.validators, () => this.#onPolicyChange(group))
    const withdraw = (): void => {
      unsubscribe()
      unlist()
      this.setEmpty(group, false)
    }
    this.#groups.set(group.groupId, { group, withdraw })
    for (const entry of [...this.#roster.entries]) {
      if (entry.groups.has(group.groupId)) this.ensurePeer(entry.peerId).consider(group, true)
      else this.#configMismatches.check(group, entry, (id) => this.#groups.has(id as GroupId))
    }
  }

  setEmpty(group: LocalGroup, isEmpty: boolean): void {
    if (isEmpty === this.#emptyGroups.has(group)) return
    if (isEmpty) this.#emptyGroups.set(group, this.context.discovery.advertiseEmptyGroup?.(group.groupId))
    else {
      this.#emptyGroups.get(group)?.()
      this.#emptyGroups.delete(group)
    }
  }

  leave(group: LocalGroup, reason: CloseReason): Promise<void> {
    const joined = this.#groups.get(group.groupId)
    if (joined?.group !== group) return Promise.resolve()
    this.#groups.delete(group.groupId)
    group.left = true
    group.bonds.close(new MosaikError('ERR_CLOSED', `this node has left ${group.title}`))
    joined.withdraw()
    const leaving = this.#leaveAll(group, reason).finally(() => this.#leaving.delete(leaving))
    this.#leaving.add(leaving)
    return leaving
  }

  /** Returns the state for a peer, creating it if needed. */
  ensurePeer(peerId: PeerId): PeerState {
    return this.#peerStates.getOrInsertComputed(peerId, () => new PeerState(this, peerId))
  }

  /** Returns the state for a peer, if this node has or wants a bond with it. */
  findPeer(peerId: PeerId): PeerState | undefined {
    return this.#peerStates.get(peerId)
  }

  forget(peerState: PeerState): void {
    if (this.#peerStates.get(peerState.peerId) === peerState) this.#peerStates.delete(peerState.peerId)
  }

  /** A copy of the list of all peers, so that callers can iterate while peers are added or removed. */
  get peerStates(): PeerState[] {
    return [...this.#peerStates.values()]
  }

  heard(): ReadonlyMap<PeerId, number> {
    const now = this.context.clock.monotonic()
    const heard = new Map<PeerId, number>()
    for (const { peerId, bond } of this.#peerStates.values())
      if (bond?.lastContactAt !== undefined) heard.set(peerId, now - bond.lastContactAt)
    return heard
  }

  onEntry(peerId: PeerId, entry: PeerEntry | undefined, before: PeerEntry | undefined): void {
    if (entry !== undefined && before !== undefined && isSameForBonds(before, entry)) return
    this.knownMembers.onEntry(entry, before)
    for (const { group } of [...this.#groups.values()]) {
      const isNamed = entry?.groups.has(group.groupId) === true || group.configured.has(peerId)
      if (entry !== undefined) this.#configMismatches.check(group, entry, (id) => this.#groups.has(id as GroupId))
      else {
        this.#configMismatches.forget(group, peerId)
        group.forget(peerId)
      }
      if (isNamed) this.ensurePeer(peerId).consider(group, true)
      else if (before?.groups.has(group.groupId) === true || before === undefined) this.#peerStates.get(peerId)?.consider(group, false)
    }
  }

  /**
   * Called when this node's own catalog entry changes. If its tickets (admission credentials) have changed, all groups
   * try again to connect to their peers. Peers that refused the old tickets may accept the new ones.
   */
  onOwnEntry(entry: PeerEntry, before: PeerEntry): void {
    if (hasSameTickets(before, entry)) return
    for (const peerState of this.peerStates) peerState.considerAll(true)
  }

  onConnected(peerId: PeerId): void {
    this.#peerStates.get(peerId)?.connected()
  }

  async close(): Promise<void> {
    const closing = this.#scope.close(new MosaikError('ERR_CLOSED', 'this node has closed its links to group members (bonds)'))
    this.context.endpoint.unhandle(BOND_PROTOCOL)
    for (const { group } of [...this.#groups.values()]) void this.leave(group, CloseReasons.GracefulShutdown)
    await Promise.all([...this.peerStates.map((peerState) => peerState.close()), ...this.#leaving, closing])
  }

  #onPolicyChange(group: LocalGroup): void {
    for (const { bond } of this.peerStates) bond?.recheckTickets(group)
    for (const { peerId } of [...this.#roster.entries]) if (this.isNamed(group, peerId)) this.ensurePeer(peerId).consider(group, true)
  }

  async #leaveAll(group: LocalGroup, reason: CloseReason): Promise<void> {
    await Promise.all(this.peerStates.map((peerState) => peerState.leave(group, reason)))
  }

  #accept(link: Link, start: StartFrame): void {
    if (this.isClosed) return void link.close(CloseReasons.GracefulShutdown)
    const unproved = this.peerStates.filter(({ bond }) => bond?.up.length === 0).length
    if (unproved >= MAX_UNPROVED) {
      return void link.close({
        ...CloseReasons.TooManyRequests,
        detail: `too many bonds (${unproved}) have not completed a group handshake yet`,
      })
    }
    this.ensurePeer(link.peerId).accept(link, start)
  }
}

/**
 * The fields of a peer's catalog entry that affect this node's bond with the peer. A bond is the link that the groups
 * of two nodes share.
 */
interface BondingFields {
  readonly startedAt: number
  readonly groups: ReadonlySet<string>
  readonly tickets: readonly Ticket[]
}

/**
 * Returns whether two catalog entries of a peer are equal in all fields that matter for the bond to that peer. A bond
 * is the link that two nodes share for all their common groups.
 */
function isSameForBonds(a: BondingFields, b: BondingFields): boolean {
  return a === b || (a.startedAt === b.startedAt && isSameSet(a.groups, b.groups) && hasSameTickets(a, b))
}

function hasSameTickets(a: Pick<BondingFields, 'tickets'>, b: Pick<BondingFields, 'tickets'>): boolean {
  return isSameSet(new Set(a.tickets.map(({ id }) => id)), new Set(b.tickets.map(({ id }) => id)))
}

function isSameSet<T>(a: ReadonlySet<T>, b: ReadonlySet<T>): boolean {
  return a.size === b.size && a.isSubsetOf(b)
}
