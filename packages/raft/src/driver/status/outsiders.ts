import type { PeerId } from '@mosaik/core'
import type { PeerEntry } from '@mosaik/discovery'
import { groupHint } from '../../group-id.ts'
import type { MemberEnvironment } from '../context.ts'

/**
 * Returns the function `Surroundings.outsiders`. A replica that has the group open with other settings is no outsider:
 * a release that has changed them by mistake would replace every copy of the data with an empty group.
 */
export function outsiderCounter({ ready, catalog, groupId, key }: MemberEnvironment): () => number {
  const own = Buffer.from(groupHint(key)).toString('hex')
  const isOutsider = (entry: PeerEntry | undefined): boolean =>
    entry?.groups.has(groupId) === false && [...(entry.hints ?? [])].every(([id, hint]) => hint !== own || ready.has(id))
  return () => {
    const outsiders = new Set<PeerId>()
    for (const [peerId, peer] of ready.values().flatMap(({ peers }) => peers)) {
      if (peer.mayVote && !peer.isLeaving && isOutsider(catalog.value.get(peerId))) outsiders.add(peerId)
    }
    return outsiders.size
  }
}
