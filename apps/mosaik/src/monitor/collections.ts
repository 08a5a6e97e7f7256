import type { GroupId, PeerId } from '@mosaik/core'
import type { CollectionReport } from '@mosaik/inspect'
import { getOrCreateList } from './groups.ts'
import { byName, type NameOf, type ObservedNode } from './observed-node.ts'
import type { CollectionState, GroupState, ReplicaState } from './types.ts'

interface Replica {
  readonly by: ObservedNode
  readonly report: CollectionReport
}

/** Every collection that a node has open. Those of one name with other options are collections of their own. */
export function collectionStates(
  observed: readonly ObservedNode[],
  groups: readonly GroupState[],
  nameOf: NameOf,
): readonly CollectionState[] {
  const byGroup = new Map<GroupId, Replica[]>()
  for (const by of observed) for (const report of by.report?.collections ?? []) getOrCreateList(byGroup, report.group).push({ by, report })
  const states = Array.from(byGroup, ([id, replicas]) => collectionState(replicas, groups.find((group) => group.id === id)?.leader, nameOf))
  const groupsOf = Map.groupBy(states, ({ id }) => id)
  return states
    .map((state) => ({
      ...state,
      strangers: (groupsOf.get(state.id) ?? []).map(({ group }) => group).filter((group) => group !== state.group),
    }))
    .toSorted(byName)
}

function collectionState(replicas: readonly Replica[], leader: PeerId | undefined, nameOf: NameOf): CollectionState {
  const isLeaders = ({ by }: Replica): number => Number(by.peerId === leader)
  const [best] = replicas.toSorted((a, b) => isLeaders(b) - isLeaders(a) || byProgress(a, b)) as [Replica, ...Replica[]]
  const { id, kind, group, size, version, definition } = best.report
  const [displaced] = replicas
    .flatMap(({ report }) => report.displaced ?? [])
    .toSorted((a, b) => b.count - a.count || b.latest.length - a.latest.length)
  return {
    id,
    name: replicas.find(({ report }) => report.name !== undefined)?.report.name,
    kind,
    group,
    size,
    version: version.index,
    replicas: replicas.map((replica) => replicaState(replica, nameOf)).toSorted(byName),
    ...(displaced !== undefined && { displaced }),
    definition,
    strangers: [],
  }
}

function replicaState({ by: { peerId }, report: { size, version, isCurrent } }: Replica, nameOf: NameOf): ReplicaState {
  return { peerId, name: nameOf(peerId), size, version: version.index, isCurrent }
}

/** Indexes of two histories cannot be compared, so the leader's own replica counts first. */
function byProgress({ report: a }: Replica, { report: b }: Replica): number {
  return Number(b.isCurrent) - Number(a.isCurrent) || b.version.index - a.version.index
}

/** The latest displaced values of a collection, one line each. */
export function displacedLines({ displaced }: CollectionState): readonly string[] {
  return (displaced?.latest ?? []).map(({ key, kept, value }) => {
    const cause = kept === undefined ? 'exceeded the capacity' : `gave way to ${kept}`
    return `${key === undefined ? '' : `${key}: `}${value} ${cause}`
  })
}
