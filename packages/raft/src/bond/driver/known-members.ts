import type { GroupId, PeerId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import type { BondContext } from './context.ts'
import type { LocalGroup } from './local-group.ts'

/** Tracks which peers in the catalog advertise each group, and for how long this node has been part of the network. */
export class KnownMembers {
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
    return this.unbonded(group).length === 0
  }

  unbonded({ groupId, bonds }: LocalGroup): PeerEntry[] {
    const unbonded = new Set(this.#advertisers.get(groupId))
    for (const { peerId } of bonds.value) unbonded.delete(peerId)
    return [...unbonded].flatMap((peerId) => this.#context.discovery.catalog.value.get(peerId) ?? [])
  }

  #add({ peerId, groups }: PeerEntry): void {
    for (const groupId of groups) this.#advertisers.set(groupId, (this.#advertisers.get(groupId) ?? new Set<PeerId>()).add(peerId))
  }

  #remove({ peerId, groups }: PeerEntry): void {
    for (const groupId of groups) {
      const peers = this.#advertisers.get(groupId)
      if (peers?.delete(peerId) === true && peers.size === 0) this.#advertisers.delete(groupId)
    }
  }
}
