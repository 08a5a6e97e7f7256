import type { NetworkId, PeerId } from '@mosaik/core'
import { clientStates, exitedAmong } from './clients.ts'
import { collectionStates, databaseStates } from './collections.ts'
import { functionStates } from './functions.ts'
import { groupStates } from './groups.ts'
import { byName, type FormerNode, type NameOf, namesOf, type ObservedNode, readable, stemOf } from './observed-node.ts'
import { storeStates } from './stores.ts'
import { streamStates } from './streams.ts'
import type { GroupState, NodeState, Overview, NodeWarning } from './types.ts'

/**
 * Returns the warnings of all nodes, the latest first. Warnings about waiting for peers or for a leader are left out
 * once the wait has ended. They are expected while nodes start one after another, or while a node is being replaced.
 */
function warningsOf(observed: readonly ObservedNode[], nameOf: NameOf): readonly NodeWarning[] {
  const members = new Set(observed.filter(({ isVisitor }) => !isVisitor).map(({ peerId }) => peerId))
  const all = observed.flatMap(({ peerId, report }) => {
    if (report === undefined) return []
    const hasPeers = report.links.some((link) => members.has(link.peerId))
    const hasLeaders = report.groupList.every(({ state }) => state !== 'waiting' && state !== 'loading')
    return report.warnings
      .filter(({ reason }) => !(hasPeers && reason === 'no-peer') && !(hasLeaders && reason === 'no-leader'))
      .map((warning) => ({ ...warning, text: readable(warning.text, nameOf), peerId, name: nameOf(peerId) }))
  })
  return all.toSorted((a, b) => b.lastAt - a.lastAt)
}

interface Viewpoint {
  /** Peer id of the node that runs the monitor. */
  readonly me?: PeerId
  readonly timeline?: Overview['timeline']
  /** The nodes that the timeline's events name. */
  readonly former?: readonly FormerNode[]
}

/** Merges the information about all nodes into one overview of the network. */
export function buildOverview(
  network: NetworkId,
  at: number,
  all: readonly ObservedNode[],
  { me, timeline = [], former = [] }: Viewpoint = {},
): Overview {
  const exited = exitedAmong(all)
  const catalog = all.filter((node) => !exited.has(node))
  const unlisted = all.filter((node) => node.isVisitor || exited.has(node))
  const visitors = new Set([...unlisted.map(({ peerId }) => peerId), ...(me === undefined ? [] : [me])])
  const awaited = awaitedAmong(former, catalog)
  const nameInCatalog = namesOf([...catalog, ...awaited])
  const groupsInCatalog = groupStates(catalog, nameInCatalog, visitors)
  const successors = findReplacements(catalog, groupsInCatalog)
  const observed = catalog.filter((observedNode) => !successors.has(observedNode))
  const nameOf = namesOf([...observed, ...awaited])
  const groups = successors.size === 0 ? groupsInCatalog : groupStates(observed, nameOf, visitors)
  return {
    at,
    network,
    nodes: observed.map((observedNode) => nodeState(observedNode, nameOf)).toSorted(byName),
    groups: groups.map((group) => withDepartures(group, awaited)),
    streams: streamStates(observed, nameOf),
    functions: functionStates(observed, nameOf),
    collections: collectionStates(observed, groups, nameOf),
    databases: databaseStates(observed, groups, nameOf),
    clients: clientStates(observed, nameOf),
    unopened: storeStates(observed, nameOf),
    warnings: warningsOf(observed, nameInCatalog),
    replaced: Array.from(successors, ([lost, by]) => ({ name: nameInCatalog(lost.peerId), by: nameInCatalog(by.peerId) })),
    timeline,
  }
}

/** Returns the former nodes that the catalog has dropped, but that a group still lists as members. */
function awaitedAmong(former: readonly FormerNode[], catalog: readonly ObservedNode[]): readonly FormerNode[] {
  const listed = new Set(catalog.map(({ peerId }) => peerId))
  const groups = catalog.flatMap(({ report }) => report?.groups ?? [])
  const members = new Set(groups.flatMap((group) => group.members.map(({ peerId }) => peerId)))
  return former.filter(({ peerId }) => members.has(peerId) && !listed.has(peerId))
}

/** Dates the absence of members by the timeline. A leader's own count is too short, because an idle group's clock runs slow. */
function withDepartures(group: GroupState, awaited: readonly FormerNode[]): GroupState {
  const members = group.members.map((member) => {
    const goneAt = member.isReachable ? undefined : awaited.find(({ peerId }) => peerId === member.peerId)?.goneAt
    return goneAt === undefined ? member : { ...member, missingSince: goneAt }
  })
  return { ...group, members }
}

function nodeState(observedNode: ObservedNode, nameOf: NameOf): NodeState {
  const { peerId, label, version, mosaik, startedAt, unreachableSince, isVisitor, rtt, drift, report, problem } = observedNode
  const status = unreachableSince !== undefined ? 'unreachable' : report === undefined ? 'silent' : 'up'
  const facts = { label, version, mosaik, startedAt, unreachableSince, isVisitor, rtt, drift, report, problem }
  const isClient = observedNode.isTransient === true && (report?.clientOf !== undefined || observedNode.groups.size === 0)
  // A node that its peers cannot dial often cannot be asked for a report either.
  const undialable = (status === 'silent' && problem !== undefined ? observedNode.awaited : report?.undialable) ?? []
  return { peerId, name: nameOf(peerId), status, ...facts, ...(isClient && { isClient }), ...(undialable.length > 0 && { undialable }) }
}

/**
 * Maximum time that it takes to detect a failed node, ms. A replacement may start before the failure is detected. So a
 * node that started up to this long before the detection can still count as the failed node's replacement.
 */
const DETECTION_MS = 10_000

/**
 * Maps each unreachable node to the node that has replaced it, if any. This lets the overview show a restart as one
 * event, instead of one lost node and one unrelated new node. The two look unrelated because a restarted process
 * usually has a new peer id, while the catalog keeps the old id for minutes.
 *
 * The rules are:
 * - A replacement must run the same program, and must have started after the old node was lost.
 * - One node can replace only one other node.
 * - An unreachable node that is still a voter of some group never counts as replaced.
 */
function findReplacements(observed: readonly ObservedNode[], groups: readonly GroupState[]): ReadonlyMap<ObservedNode, ObservedNode> {
  const nodes = observed.filter(({ isVisitor, isTransient }) => !isVisitor && isTransient !== true)
  const lost = nodes
    .filter(({ unreachableSince }) => unreachableSince !== undefined)
    .toSorted((a, b) => (a.unreachableSince ?? 0) - (b.unreachableSince ?? 0))
  const free = new Set(nodes.filter(({ isRememberedVoter }) => isRememberedVoter !== true).toSorted((a, b) => startOf(a) - startOf(b)))
  const successors = new Map<ObservedNode, ObservedNode>()
  for (const isAlike of [hasSameLabel, runsSameProgram]) {
    for (const node of lost.filter((each) => !successors.has(each))) {
      const successor = free.values().find((other) => startedAfterLoss(node, other) && isAlike(node, other))
      if (successor === undefined) continue
      successors.set(node, successor)
      free.delete(successor)
    }
  }
  const voters = new Set(
    groups.flatMap(({ members }) => members.filter(({ standing }) => standing === 'voter').map(({ peerId }) => peerId)),
  )
  return new Map([...successors].filter(([{ peerId }]) => !voters.has(peerId)))
}

/** Returns a node's start time, converted to this machine's clock if the drift is known. */
function startOf({ startedAt, drift = 0 }: ObservedNode): number {
  return startedAt - drift
}

/**
 * Returns whether `other` started late enough to be the replacement of the unreachable node `lost`. Both of these must
 * hold:
 * - `other` started at most `DETECTION_MS` before `lost` was marked unreachable. It may start before that mark, because
 *   a failure is detected with a delay.
 * - `other` started after the midpoint of `lost`'s uptime. If `lost` ran only briefly, the first rule alone would
 *   accept nodes that started together with it.
 */
function startedAfterLoss(lost: ObservedNode, other: ObservedNode): boolean {
  const { startedAt, unreachableSince = 0 } = lost
  return other !== lost && startOf(other) > Math.max(unreachableSince - DETECTION_MS, (startedAt + unreachableSince) / 2)
}

function hasSameLabel(lost: ObservedNode, other: ObservedNode): boolean {
  return lost.label !== undefined && lost.label === other.label
}

/**
 * Guesses whether two nodes run the same program. Either of these signs is enough:
 * - Their labels differ only in the host name and a trailing number, as in `shop-1@alpha` and `shop-2@beta`.
 * - The second node (`other`) has all the groups and streams of the first.
 */
function runsSameProgram({ label, groups, streams }: ObservedNode, other: ObservedNode): boolean {
  if (stemOf(label) !== '' && stemOf(label) === stemOf(other.label)) return true
  return groups.size + streams.size > 0 && groups.isSubsetOf(other.groups) && streams.isSubsetOf(other.streams)
}
