import { type Alert, listAlerts } from '../monitor/alerts.ts'
import { unreportedCount } from '../monitor/collections.ts'
import { type CallEdge, type FunctionState, functionTitle, isFailing, isInTrouble } from '../monitor/index.ts'
import type { GroupState, Overview, StreamEdge } from '../monitor/index.ts'
import { unopenedGroups } from '../monitor/stores.ts'
import { collectionCommand, streamCommand } from './suggested-commands.ts'
import type { Trends } from './trends.ts'
import type { PageFunction, PageState } from './types.ts'

/**
 * Maximum number of stream edges (producer-to-consumer connections) sent to the page. Above this limit, the page gets
 * the edges that are dropping items first, and then the busiest ones.
 */
const MAX_EDGES = 4_000
const MAX_WARNINGS = 100
/** Maximum number of functions sent to the page, and of their handlers and callers together. */
const MAX_FUNCTIONS = 500
const MAX_FUNCTION_ENDS = 4_000

export interface PageContext {
  readonly network: string
  readonly canWrite: boolean
  readonly now: number
  readonly trends: Trends
  /** The notices of the previous state. */
  readonly before?: readonly Alert[]
}

export function pageStateOf(overview: Overview, { network, canWrite, now, trends, before }: PageContext): PageState {
  const { collections, databases, warnings } = overview
  // A poll fails to connect to a dead node before the catalog marks it.
  const undialable = new Set(overview.nodes.filter(({ problem }) => problem?.code === 'ERR_UNREACHABLE').map(({ peerId }) => peerId))
  const groups = overview.groups.map((group) => stoppedIfDeserted(group, undialable))
  const edges = overview.streams.flatMap((stream) => stream.edges)
  const least = edges.length <= MAX_EDGES ? -1 : (edges.map(weightOf).toSorted((a, b) => b - a)[MAX_EDGES] ?? -1)
  const streams = overview.streams.map((stream) => ({
    ...stream,
    edges: least < 0 ? stream.edges : stream.edges.filter((edge) => weightOf(edge) > least),
    trend: trends.recent(stream.id),
    command: streamCommand(stream, network),
  }))
  const kept = streams.reduce((sum, stream) => sum + stream.edges.length, 0)
  const functions = pageFunctions(overview.functions, trends)
  const omittedCalls = callEdgesOf(overview.functions).length - callEdgesOf(functions).length
  return {
    now,
    polledAt: overview.at,
    network,
    canWrite,
    notices: listAlerts({ ...overview, groups }, now, before),
    nodes: overview.nodes.filter(({ isVisitor }) => !isVisitor).map(({ report: _, ...node }) => node),
    groups: [...groups, ...unopenedGroups(overview)],
    streams,
    functions,
    collections: collections.map((each) => ({ ...each, command: collectionCommand(each, network) })),
    // A database counts only the collections that were written, but the page also lists those that are merely open.
    databases: databases.map((each) => ({
      ...each,
      size: collections.filter(({ group }) => group === each.group).length + unreportedCount(each, overview),
    })),
    clients: overview.clients,
    warnings: warnings.slice(0, MAX_WARNINGS),
    timeline: overview.timeline.map(({ seenBy: _, ...event }) => event),
    trend: trends.recent(),
    omitted: {
      edges: edges.length - kept + omittedCalls,
      functions: overview.functions.length - functions.length,
      collections: databases.reduce((sum, each) => sum + unreportedCount(each, overview), 0),
      warnings: Math.max(0, warnings.length - MAX_WARNINGS),
    },
  }
}

/** A group whose members are all unreachable has nobody left to report that it has stopped. */
function stoppedIfDeserted(group: GroupState, undialable: ReadonlySet<string>): GroupState {
  if (group.health !== 'unknown' || group.members.length === 0) return group
  if (group.members.some(({ peerId, isReachable }) => isReachable && !undialable.has(peerId))) return group
  return { ...group, health: 'stopped', members: group.members.map((member) => ({ ...member, standing: 'gone', isReachable: false })) }
}

/**
 * Selects the functions that the page gets, without changing their order. Functions that need attention are preferred,
 * and then the busiest ones. Their edges are selected in the same way, up to `MAX_EDGES` besides those of streams.
 */
function pageFunctions(all: readonly FunctionState[], trends: Trends): readonly PageFunction[] {
  const ranked = all.toSorted((a, b) => Number(isInTrouble(b)) - Number(isInTrouble(a)) || byCalls(a, b)).slice(0, MAX_FUNCTIONS)
  let room = MAX_FUNCTION_ENDS
  const chosen = new Set(ranked.filter(({ handlers, callers }) => (room -= handlers.length + callers.length) >= 0))
  const edges = new Set(
    callEdgesOf([...chosen])
      .toSorted(byCalls)
      .slice(0, MAX_EDGES),
  )
  return all
    .filter((state) => chosen.has(state))
    .map((state) => ({
      ...state,
      edges: state.edges.filter((edge) => edges.has(edge)),
      title: functionTitle(state),
      isFailing: isFailing(state),
      trend: trends.calls.recent(state.id),
    }))
}

function callEdgesOf(functions: readonly FunctionState[]): readonly CallEdge[] {
  return functions.flatMap(({ edges }) => edges)
}

function byCalls(a: CallEdge | FunctionState, b: CallEdge | FunctionState): number {
  const weight = ({ rate, total }: typeof a): number => (rate?.failed ?? 0) * 1e9 + (rate?.calls ?? 0) * 1e3 + Math.sign(total?.calls ?? 0)
  return weight(b) - weight(a)
}

function weightOf({ rate, total }: StreamEdge): number {
  return (rate?.dropped ?? 0) * 1e9 + (rate?.items ?? 0) * 1e3 + total.items / (1 + total.items)
}
