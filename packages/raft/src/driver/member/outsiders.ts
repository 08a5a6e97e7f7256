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

/** See `Surroundings.misfit`. */
export function findMisfit({ ready, catalog, groupId, key }: MemberEnvironment): PeerId | undefined {
  const own = Buffer.from(groupHint(key)).toString('hex')
  const others = [...catalog.value].filter(({ groups, unreachableSince }) => !groups.has(groupId) && unreachableSince === undefined)
  return others.find(({ hints = [] }) => [...hints].some(([id, hint]) => hint === own && !ready.has(id)))?.peerId
}

/** Returns what an error adds about the nodes outside a group that has no leader. */
export function adviceOnOutsiders(env: MemberEnvironment, isExcused: boolean, defersToMisfit: boolean): string {
  const misfit = defersToMisfit ? findMisfit(env) : undefined
  if (misfit !== undefined) return `; ${misfit} has it open with other settings: give all nodes the same, or raise its version`
  if (!isExcused || countOutsiders(env) === 0) return ''
  return '; other replicas do not have it open, or their stores have failed: finish the release, or check their logs. The collections of a database need not be open on other replicas'
}
