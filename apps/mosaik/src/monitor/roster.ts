/** Remembers the voters of each group, so that a watched network does not look healthy once the catalog has dropped them. */
import type { GroupId, PeerId } from '@mosaik/core'
import type { GroupReport } from '@mosaik/inspect'
import { MIN_SAFE_VOTERS } from './advice.ts'
import { byAuthority } from './groups.ts'
import type { FormerNode, ObservedNode } from './observed-node.ts'

/** Time that a restarted voter gets to open its group again, ms. After that, its program is taken to have dropped the group. */
const REOPEN_MS = 30_000
/** Maximum number of remembered groups that no node has open. */
const MAX_DESERTED = 256

/** A voter as it was last seen with its group. */
type Voter = Pick<ObservedNode, 'peerId' | 'label' | 'version' | 'mosaik' | 'startedAt' | 'unreachableSince'>

interface KnownGroup {
  readonly title: { readonly kind: string; readonly name: string } | undefined
  readonly voters: readonly Voter[]
  /** Whether a member has had it on disk. */
  readonly isDurable: boolean
  /** Whether it has had a store on disk, or several voters. Any other group simply ends with its only process. */
  readonly outlivesVoters: boolean
  /** Time since which one of its voters has run without it, ms since the epoch. */
  readonly closedSince?: number | undefined
}

export interface Roster {
  /**
   * Returns the catalog's nodes, followed by the voters that the catalog no longer has, which count as unreachable. A voter that
   * has just restarted still counts as a member of its groups.
   */
  complete(catalog: readonly ObservedNode[], former: readonly FormerNode[], now: number): readonly ObservedNode[]
  /** Forgets the voters and lost nodes that are not among these nodes, because other nodes have replaced them. */
  keepOnly(nodes: readonly { readonly peerId: PeerId }[]): void
}

interface Sighting {
  readonly nodes: ReadonlyMap<PeerId, ObservedNode>
  readonly former: ReadonlyMap<PeerId, FormerNode>
  readonly now: number
}

export function createRoster(): Roster {
  const groups = new Map<GroupId, KnownGroup>()
  /** The catalog's unreachable nodes, and those among them that have been replaced. */
  let lost = new Set<PeerId>()
  let replaced = new Set<PeerId>()
  return {
    complete(catalog, former, now) {
      const sighting = { nodes: byPeer(catalog), former: byPeer(former), now }
      const reports = Map.groupBy(
        catalog.flatMap(({ report }) => report?.groups ?? []),
        ({ id }) => id,
      )
      const announced = new Set(catalog.flatMap((node) => (node.unreachableSince === undefined ? [...node.groups] : [])))
      for (const [id, those] of reports) groups.set(id, reported(those, groups.get(id), sighting))
      const deserted: GroupId[] = []
      for (const [id, group] of groups) {
        if (reports.has(id)) continue
        const next = unreported(group, announced.has(id), sighting)
        if (next === undefined) groups.delete(id)
        else groups.set(id, next)
        if (next !== undefined && !announced.has(id)) deserted.push(id)
      }
      for (const id of deserted.slice(0, -MAX_DESERTED)) groups.delete(id)
      lost = new Set(catalog.filter(({ unreachableSince }) => unreachableSince !== undefined).map(({ peerId }) => peerId))
      replaced = replaced.intersection(lost)
      // Once a whole group has stopped, the catalog no longer shows that one of its nodes was replaced.
      const isObsolete = (node: ObservedNode): boolean =>
        replaced.has(node.peerId) && node.groups.values().some((id) => groups.has(id) && !reports.has(id))
      return withVoters(groups, new Set(reports.keys()), sighting).filter((node) => !isObsolete(node))
    },
    keepOnly(nodes) {
      const kept = byPeer(nodes)
      replaced = replaced.union(lost.difference(kept))
      for (const [id, group] of groups) groups.set(id, { ...group, voters: group.voters.filter(({ peerId }) => kept.has(peerId)) })
    },
  }
}

function byPeer<T extends { readonly peerId: PeerId }>(all: readonly T[]): ReadonlyMap<PeerId, T> {
  return new Map(all.map((each) => [each.peerId, each]))
}

function reported(reports: readonly GroupReport[], before: KnownGroup | undefined, sighting: Sighting): KnownGroup {
  const { kind, name, members, isDurable } = reports.toSorted(byAuthority)[0] as GroupReport
  const known = byPeer(before?.voters ?? [])
  const seated = members.filter(({ standing }) => standing === 'voter').map(({ peerId }) => peerId)
  // A group in memory drops a lost voter, but needs it for as long as it has too few.
  const dropped = [...known.keys()].filter((peerId) => !seated.includes(peerId)).slice(0, Math.max(0, MIN_SAFE_VOTERS - seated.length))
  const voters = [...seated, ...dropped].map((peerId) => {
    const node = sighting.nodes.get(peerId)
    return node === undefined ? absent(known.get(peerId) ?? unseen(peerId, sighting), sighting) : voterOf(node)
  })
  return {
    title: name === undefined ? undefined : { kind, name },
    voters,
    isDurable: before?.isDurable === true || reports.some((report) => report.isDurable),
    outlivesVoters: before?.outlivesVoters === true || isDurable || voters.length > 1,
  }
}

/** Returns what to remember of a group on which no node has reported, or undefined to forget it. */
function unreported(group: KnownGroup, isAnnounced: boolean, sighting: Sighting): KnownGroup | undefined {
  const { nodes, now } = sighting
  const voters = group.voters.map((voter) => {
    const node = nodes.get(voter.peerId)
    return node === undefined ? absent(voter, sighting) : { ...voter, unreachableSince: node.unreachableSince }
  })
  if (isAnnounced) return { ...group, voters, closedSince: undefined }
  if (!group.outlivesVoters || voters.length === 0) return undefined
  const hasRunningVoter = voters.some(({ unreachableSince }) => unreachableSince === undefined)
  const closedSince = hasRunningVoter ? (group.closedSince ?? now) : undefined
  return closedSince !== undefined && now - closedSince > REOPEN_MS ? undefined : { ...group, voters, closedSince }
}

function voterOf({ peerId, label, version, mosaik, startedAt, unreachableSince }: ObservedNode): Voter {
  return { peerId, label, version, mosaik, startedAt, unreachableSince }
}

/** Describes a voter that had stopped before the monitor started. Only the other nodes' events can name it. */
function unseen(peerId: PeerId, { former }: Sighting): Voter {
  const { label, startedAt = 0 } = former.get(peerId) ?? {}
  return { peerId, label, version: undefined, mosaik: undefined, startedAt, unreachableSince: undefined }
}

function absent(voter: Voter, { former, now }: Sighting): Voter {
  const witnessed = former.get(voter.peerId)
  const goneAt = witnessed !== undefined && witnessed.startedAt >= voter.startedAt ? witnessed.goneAt : undefined
  return { ...voter, unreachableSince: goneAt ?? voter.unreachableSince ?? now }
}

function withVoters(
  groups: ReadonlyMap<GroupId, KnownGroup>,
  reportedIds: ReadonlySet<GroupId>,
  { nodes }: Sighting,
): readonly ObservedNode[] {
  const all = new Map(nodes)
  for (const [id, { title, voters, isDurable }] of groups) {
    for (const voter of voters) {
      const listed = nodes.get(voter.peerId)
      const isRunning = listed !== undefined && listed.unreachableSince === undefined
      // A running voter speaks for itself, unless it has restarted and nobody has reported on the group since.
      if (isRunning && (reportedIds.has(id) || listed.startedAt === voter.startedAt)) continue
      const node = all.get(voter.peerId) ?? withoutEntry(voter)
      const names = title === undefined ? node.names : new Map(node.names).set(id, title)
      all.set(voter.peerId, {
        ...node,
        groups: new Set(node.groups).add(id),
        names,
        ...(!reportedIds.has(id) && { isRememberedVoter: true }),
        ...(!isDurable && { hadInMemory: new Set(node.hadInMemory).add(id) }),
      })
    }
  }
  return [...all.values()]
}

function withoutEntry(voter: Voter): ObservedNode {
  return {
    ...voter,
    names: new Map(),
    streams: new Set(),
    functions: new Set(),
    groups: new Set(),
    isVisitor: false,
    rtt: undefined,
    drift: undefined,
    report: undefined,
    problem: undefined,
  }
}
