import type { PeerId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import type { BondContext } from './context.ts'
import type { LocalGroup } from './local-group.ts'

/** Each group warns only once about a misconfigured peer. It remembers at most this many such peers. */
const MAX_WARNED_PEERS = 4096

/**
 * Warns about peers that use the key of a local group but advertise a different group id. Such peers are probably
 * configured differently by mistake.
 */
export class ConfigMismatchDetector {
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
    const warned = this.#warned.get(group) ?? new Set<PeerId>()
    if (warned.has(peerId)) return
    if (warned.size >= MAX_WARNED_PEERS) warned.delete(warned.values().next().value as PeerId)
    this.#warned.set(group, warned.add(peerId))
    this.#context.metrics.configMismatches.add()
    this.#context.logger.warn(
      '%s has the key of %s but different settings, so the two nodes form separate groups; give both the same machine (its name and version, or the kind of collection) and the same consensus, sync and requireTicket options',
      peerId,
      group.title,
    )
  }
}
