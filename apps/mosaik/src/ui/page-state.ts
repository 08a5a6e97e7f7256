import { listAlerts } from '../monitor/alerts.ts'
import type { Overview, StreamEdge } from '../monitor/index.ts'
import type { Trends } from './trends.ts'
import type { PageState } from './types.ts'

/**
 * Maximum number of stream edges (producer-to-consumer connections) sent to the page. Above this limit, the page gets
 * the edges that are dropping items first, and then the busiest ones.
 */
const MAX_EDGES = 4_000
const MAX_WARNINGS = 100

export interface PageContext {
  readonly network: string
  readonly canWrite: boolean
  readonly now: number
  readonly trends: Trends
}

export function pageStateOf(overview: Overview, { network, canWrite, now, trends }: PageContext): PageState {
  const { groups, collections, warnings } = overview
  const edges = overview.streams.flatMap((stream) => stream.edges)
  const least = edges.length <= MAX_EDGES ? -1 : (edges.map(weightOf).toSorted((a, b) => b - a)[MAX_EDGES] ?? -1)
  const streams = overview.streams.map((stream) => ({
    ...stream,
    edges: least < 0 ? stream.edges : stream.edges.filter((edge) => weightOf(edge) > least),
    trend: trends.recent(stream.id),
  }))
  const kept = streams.reduce((sum, stream) => sum + stream.edges.length, 0)
  return {
    now,
    network,
    canWrite,
    notices: listAlerts(overview, now),
    nodes: overview.nodes.filter(({ isVisitor }) => !isVisitor).map(({ report: _, ...node }) => node),
    groups,
    streams,
    collections,
    warnings: warnings.slice(0, MAX_WARNINGS),
    timeline: overview.timeline.map(({ seenBy: _, ...event }) => event),
    trend: trends.recent(),
    omitted: { edges: edges.length - kept, warnings: Math.max(0, warnings.length - MAX_WARNINGS) },
  }
}

function weightOf({ rate, total }: StreamEdge): number {
  return (rate?.dropped ?? 0) * 1e9 + (rate?.items ?? 0) * 1e3 + total.items / (1 + total.items)
}
