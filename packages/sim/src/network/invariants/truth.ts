import type { PeerEntry } from '@mosaik/discovery'
import type { NetworkInvariant } from '../world/network-sim.ts'

/** Every signed entry in any catalog equals what its peer published for that version. */
export const truth: NetworkInvariant = {
  name: 'entries-are-genuine',
  rule: 'a signed entry equals what its peer published at that version (PeerEntry)',
  watch: (sim, fail) => {
    const said = new Map<string, PeerEntry>()
    const version = ({ peerId, startedAt, updatedAt }: PeerEntry): string => `${peerId} ${startedAt} ${updatedAt}`
    return {
      onCatalog: (_life, { me }) => void said.set(version(me), me),
      onEvent: (proc, event) => {
        if ((event.type !== 'discovered' && event.type !== 'updated') || !event.entry.signed) return
        const { entry } = event
        const original = said.get(version(entry))
        if (original === undefined || content(original) === content(entry)) return
        fail(`${proc.name} shows ${content(entry)} for ${sim.nameOf(entry.peerId)}, which published ${content(original)}`)
      },
    }
  },
}

function content({ addresses, tags, streams, groups, tickets }: PeerEntry): string {
  return JSON.stringify([
    addresses,
    [...tags].toSorted(),
    [...streams].toSorted(),
    [...groups].toSorted(),
    tickets.map(({ id }) => id).toSorted(),
  ])
}
