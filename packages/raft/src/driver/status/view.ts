import { type Clock, createWatch, type PeerId, type WatchSource } from '@mosaik/core'
import { type Broadcast, createBroadcast } from '@mosaik/core/internal'
import type { PeerEntry } from '@mosaik/discovery'
import type { GroupTransport } from '../../bond/types.ts'
import type { Configuration } from '../../logic/configuration.ts'
import type { Core } from '../../logic/core.ts'
import type { Role } from '../../logic/effects.ts'
import { areAllVoters } from '../../logic/membership/reconfiguration.ts'
import type { Cursor, Index, LineageId } from '../../logic/types.ts'
import type { Bond, GroupEvent, Member } from '../../types.ts'
import { membersOf, sameMembers } from './members.ts'
import { Rebuild } from './rebuild.ts'

const EVENTS_BACKLOG = 256

/**
 * The parts of a running member (its current `Incarnation`) from which `MemberView` derives the group's observable
 * state.
 */
interface ViewSource {
  readonly membership: GroupTransport
  readonly core: Core
}

/** The observable state of a member's group, shared by all its handles. */
export class MemberView {
  readonly leader: WatchSource<PeerId | undefined> = createWatch<PeerId | undefined>(undefined)
  /** Whether a leader is known, and this member has caught up with it. */
  readonly online: WatchSource<boolean> = createWatch(false)
  readonly role: WatchSource<Role> = createWatch<Role>('follower')
  readonly committed: WatchSource<Index> = createWatch(0)
  readonly position: WatchSource<Cursor> = createWatch<Cursor>({ term: 0, index: 0 })
  readonly members: WatchSource<readonly Member[]> = createWatch<readonly Member[]>([])
  readonly bonds: WatchSource<readonly Bond[]> = createWatch<readonly Bond[]>([])
  readonly events: Broadcast<GroupEvent>
  readonly rebuild: Rebuild = new Rebuild()
  lineage: LineageId | undefined
  /** Nodes of the group that this leader cannot reach, as last reported by the `apart` event. */
  apart: readonly PeerId[] = []
  readonly #unreachable = new UnreachableMembers()
  readonly #clock: Clock
  #leaderLostAt: number
  /** Always false on a client, which has nothing to catch up with. */
  #isBehind = false
  #onlyVoters: Configuration | undefined

  constructor(clock: Clock) {
    this.#clock = clock
    this.events = createBroadcast({ backlog: EVENTS_BACKLOG, clock })
    this.#leaderLostAt = clock.monotonic()
    // This listener comes first, because the others may read the state.
    this.position.listen(({ index }) => this.rebuild.follow({ lineage: this.lineage, index }))
  }

  /** Time since the last leader was lost, or since the member started, ms. Meaningless while a leader is known. */
  get leaderless(): number {
    return this.#clock.monotonic() - this.#leaderLostAt
  }

  leaderChanged(leader: PeerId | undefined): void {
    if (this.leader.value !== undefined) this.#leaderLostAt = this.#clock.monotonic()
    this.leader.set(leader)
    this.online.set(leader !== undefined && !this.#isBehind)
  }

  setBehind(isBehind: boolean): void {
    this.#isBehind = isBehind
    this.online.set(this.leader.value !== undefined && !isBehind)
  }

  /** Updates `members` and `bonds` from the current configuration and bonds. */
  update({ membership, core }: ViewSource): void {
    const bonds = membership.bonds.value
    if (!sameBonds(bonds, this.bonds.value)) this.bonds.set(bonds)
    // Skip rebuilding the member list if it cannot have changed. That is the case if all members are voters, now and at
    // the last rebuild, and the Raft configuration is still the same. `#onlyVoters` holds the configuration from the
    // last rebuild, or undefined if some member was not a voter then.
    const onlyVoters = areAllVoters(core.state) ? core.state.log.configuration : undefined
    if (onlyVoters !== undefined && onlyVoters === this.#onlyVoters) return
    this.#onlyVoters = onlyVoters
    const members = membersOf(core.state)
    if (sameMembers(members, this.members.value)) return
    this.members.set(members)
    this.events.publish({ type: 'membership', members })
  }

  /**
   * Updates the list of the group's nodes that this member cannot reach. Only a leader tracks such nodes; on other
   * members the list is empty.
   *
   * If the list has changed, the method publishes the new list in an event of type `apart`, and returns it. Otherwise
   * it returns undefined.
   */
  checkUnreachable({ membership, core }: ViewSource): readonly PeerId[] | undefined {
    const unbonded = core.state.leading === undefined ? [] : membership.unbonded()
    const apart = this.#unreachable.update(unbonded, this.#clock.monotonic())
    if (apart === undefined) return undefined
    this.apart = apart
    this.events.publish({ type: 'apart', peers: apart })
    return apart
  }

  /** Closes all watches with `error`, and ends the event streams. */
  close(error: Error): void {
    for (const watch of [this.leader, this.online, this.role, this.committed, this.position, this.members, this.bonds]) watch.close(error)
    this.events.close()
  }
}

function sameBonds(a: readonly Bond[], b: readonly Bond[]): boolean {
  return a === b || (a.length === b.length && a.every(({ peerId, since }, i) => peerId === b[i]?.peerId && since === b[i].since))
}

/**
 * Time for which a node must be without a link (bond) to the leader before the `apart` event reports it, ms. This is
 * long enough to establish a link. It is also long enough to tell a running node from a stopped one, because a running
 * node renews its catalog entry within this time.
 */
const GRACE_MS = 30_000

interface Unbonded {
  readonly since: number
  readonly entry: PeerEntry
}

/**
 * Finds the nodes that list the group in their catalog entries, but have no bond (group connection) with the leader.
 * Those nodes may be in another lineage.
 */
class UnreachableMembers {
  readonly #seen = new Map<PeerId, Unbonded>()
  #reported = ''

  /**
   * Returns the nodes that are still running, but have had no connection to the leader for `GRACE_MS`. Returns
   * undefined if the result is the same as in the previous call.
   *
   * `unbonded` holds the catalog entries of all nodes that have no connection to the leader now. Some of them may be
   * dead. So a node counts as running only if it has renewed its entry since it first appeared in `unbonded`.
   */
  update(unbonded: readonly PeerEntry[], now: number): readonly PeerId[] | undefined {
    if (unbonded.length === 0 && this.#seen.size === 0) return undefined
    const present = new Map(unbonded.map((entry) => [entry.peerId, entry]))
    for (const peerId of this.#seen.keys()) if (!present.has(peerId)) this.#seen.delete(peerId)
    for (const entry of unbonded) if (!this.#seen.has(entry.peerId)) this.#seen.set(entry.peerId, { since: now, entry })
    const unreachable = [...this.#seen]
      .filter(([peerId, { since, entry }]) => now - since >= GRACE_MS && present.get(peerId)?.updatedAt !== entry.updatedAt)
      .map(([peerId]) => peerId)
      .sort()
    const text = unreachable.join()
    if (text === this.#reported) return undefined
    this.#reported = text
    return unreachable
  }
}
