import type { PeerId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import type { BondContext } from './context.ts'
import type { Party } from './local-group.ts'

/** Peers for which a group remembers that it has warned of them. */
const MAX_TOLD = 4096

/** Notices neighbours that have the same key, and whose groups are others nevertheless: they are likely configured differently. */
export class Misfits {
  readonly #context: BondContext
  readonly #told = new WeakMap<Party, Set<PeerId>>()

  constructor(context: BondContext) {
    this.#context = context
  }

  /** `isOurs`: whether this node is in that group, too. */
  look(party: Party, { peerId, groups, hints }: PeerEntry, isOurs: (group: string) => boolean): void {
    if (hints === undefined || groups.has(party.groupId) || peerId === this.#context.endpoint.id) return
    for (const [group, hint] of hints) {
      if (hint === party.hint && !isOurs(group)) return this.#tell(party, peerId)
    }
  }

  /** The peer has left the network. */
  forget(party: Party, peerId: PeerId): void {
    this.#told.get(party)?.delete(peerId)
  }

  #tell(party: Party, peerId: PeerId): void {
    const told = this.#told.get(party) ?? new Set<PeerId>()
    if (told.has(peerId)) return
    if (told.size >= MAX_TOLD) told.delete(told.values().next().value as PeerId)
    this.#told.set(party, told.add(peerId))
    this.#context.meters.misfits.add()
    this.#context.logger.warn(
      '%s has the key of %s and other settings, so the two never meet; give both the same machine (name and version; of a collection, its kind), consensus, sync and requireTicket',
      peerId,
      party.title,
    )
  }
}
