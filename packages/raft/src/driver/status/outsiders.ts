import type { PeerId } from '@mosaik/core'
import { groupHint } from '../../group-id.ts'
import type { MemberEnvironment } from '../context.ts'

/** See `Surroundings.outsiders`. */
export function countOutsiders({ ready, catalog, groupId }: MemberEnvironment): number {
  const outsiders = new Set<PeerId>()
  for (const [peerId, peer] of ready.values().flatMap(({ peers }) => peers)) {
    if (peer.mayVote && !peer.isLeaving && catalog.value.get(peerId)?.groups.has(groupId) === false) outsiders.add(peerId)
  }
  return outsiders.size
}

/**
 * Whether a node has the group open only with other settings. A release that has changed them by mistake must not become
 * ready, because its rollout would replace every copy of the data with an empty group.
 */
export function hasOtherSettings({ ready, catalog, groupId, key }: MemberEnvironment): boolean {
  const own = Buffer.from(groupHint(key)).toString('hex')
  const others = [...catalog.value].filter(({ groups }) => !groups.has(groupId))
  return others.some(({ hints = [] }) => [...hints].some(([id, hint]) => hint === own && !ready.has(id)))
}
