import { createWatch, MosaikError, type PeerId, sleep, type WaitOptions, type Watch } from '@mosaik/core'
import { deadline, TRANSIENT_TAG, UNREADY_TAG, VISITOR_TAG } from '@mosaik/core/internal'
import type { Inspectable, InspectOptions, NodeReport } from '@mosaik/inspect'
import { isBeforePreviousRelease, PREVIOUS_RELEASE } from '@mosaik/raft/internal'
import { awaitedBy } from './awaited-peers.ts'
import { failedAmong } from './failed-tags.ts'
import type { FormerNode, ObservedNode } from './observed-node.ts'
import { buildOverview } from './overview.ts'
import { createFailureMemory } from './recent-failures.ts'
import { createRoster } from './roster.ts'
import { formerNodesOf, type NodeEventLog, timelineOf } from './timeline.ts'
import type { Overview, Problem } from './types.ts'

/** Tag of nodes that only inspect the network, such as `mosaik` itself. Overviews leave them out. */
export const VISITOR: string = VISITOR_TAG

/** Maximum number of nodes that are polled at the same time. */
const MAX_CONCURRENT_POLLS = 24
/** Timeout for one node's report, ms. A node that misses it has no report in this round. */
const POLL_TIMEOUT_MS = 3_000
/** Time within which catalog changes are combined into one update of the overview, ms. */
const DEBOUNCE_MS = 100
/**
 * Maximum number of event logs kept from nodes that no longer respond. Beyond this number, the oldest log is dropped.
 */
const MAX_FORMER = 64

export type FetchReport = (network: Inspectable, peer: PeerId, options: InspectOptions) => Promise<NodeReport>

export interface MonitorOptions {
  readonly ask: FetchReport
  /** Takes two consecutive reports of a node, and returns the later one with rates calculated from their difference. */
  readonly compare: (before: NodeReport, after: NodeReport) => NodeReport
  /**
   * Whether a person watches the overview over time. It then also has the voters that the catalog has dropped, the groups
   * whose voters have all stopped, and the `recent` failures of functions and streams. Default false.
   */
  readonly isWatched?: boolean
  readonly screen?: ReportScreen
}

/** Removes statements from the nodes' reports before they enter the overview. */
export interface ReportScreen {
  /** Called with the reports of each poll. */
  examine(reports: ReadonlyMap<PeerId, NodeReport>, signal: AbortSignal): Promise<void>
  apply(node: ObservedNode): ObservedNode
}

export interface RefreshOptions extends WaitOptions {
  /**
   * Time for which each polled node measures its own rates (such as items per second), in ms, from 100 to 10 000.
   *
   * If omitted, the nodes do not measure. The monitor then calculates each node's rates by comparing its new report
   * with its report from the previous polling round, if there is one.
   */
  readonly measure?: number
  /**
   * A filter that selects the nodes to poll. After the refresh, the overview has no report for the other nodes. By
   * default, all reachable nodes are polled.
   */
  readonly only?: (node: Pick<ObservedNode, 'peerId' | 'groups' | 'streams' | 'functions' | 'isTransient'>) => boolean
}

/** Maintains an overview of the whole network by polling its nodes. */
export interface Monitor extends Disposable {
  /**
   * The current overview. It changes after each polling round, and in between when nodes join, leave or become
   * unreachable.
   */
  readonly overview: Watch<Overview>
  /**
   * Polls all nodes, 24 at a time. Each node has 3 s to respond, plus the time given in `options.measure`. If a node
   * fails to respond, the overview records the reason in that node's `problem` field.
   *
   * Rejects with the signal's reason, or with `ERR_CLOSED`.
   */
  refresh(options?: RefreshOptions): Promise<Overview>
  /**
   * Polls repeatedly, with `pause` ms between rounds, until the signal aborts or the monitor is closed. Never rejects.
   */
  keepFresh(pause: number, options?: RefreshOptions): Promise<void>
}

/** The result of polling one node in the latest round. */
interface PollResult {
  /** Start time of the process that was polled, in ms since the epoch on its own clock. */
  readonly startedAt: number
  readonly report?: NodeReport
  readonly problem?: Problem
  readonly rtt?: number | undefined
  readonly drift?: number
}

export function createMonitor(network: Inspectable, { ask, compare, screen, isWatched = false }: MonitorOptions): Monitor {
  const { discovery } = network
  const { clock, networkId, id: me } = discovery.endpoint
  const closed = new AbortController()
  let findings: ReadonlyMap<PeerId, PollResult> = new Map()
  let at = 0
  const eventLogs = new Map<string, NodeEventLog>()
  let timeline: Overview['timeline'] = []
  let former: readonly FormerNode[] = []
  const roster = isWatched ? createRoster() : undefined
  const failures = isWatched ? createFailureMemory() : undefined

  const observed = (): readonly ObservedNode[] => observedNodes(discovery, findings, isWatched).map((node) => screen?.apply(node) ?? node)
  const overview = createWatch(buildOverview(networkId, at, observed()))
  const build = (): Overview => {
    const catalog = observed()
    const built = buildOverview(networkId, at, roster?.complete(catalog, former, clock.now()) ?? catalog, { me, timeline, former })
    roster?.keepOnly(built.nodes)
    return built
  }
  const show = (built: Overview): Overview => {
    overview.set(failures?.annotate(built) ?? built)
    return overview.value
  }

  const find = async (peer: PeerId, measure: number | undefined, signal: AbortSignal): Promise<Omit<PollResult, 'startedAt'>> => {
    // In the first polling round (`at` is still 0), measure each node's round-trip time just once, because the command
    // may exit after this round. A command that polls again is long-running, so later rounds use continuous
    // measurement.
    const once = at === 0
    const late = (): Error => new MosaikError('ERR_TIMEOUT', `${peer} has not answered within ${POLL_TIMEOUT_MS} ms`)
    const options = measure === undefined ? {} : { measure }
    try {
      const answer = async (inner: AbortSignal): Promise<{ readonly report: NodeReport; readonly drift: number }> => {
        const report = await ask(network, peer, { ...options, signal: inner })
        refuseOldRelease(report)
        return { report, drift: report.at - clock.now() }
      }
      const [{ report, drift }, rtt] = await Promise.all([
        deadline(clock, POLL_TIMEOUT_MS + (measure ?? 0), answer, late, { signal }),
        discovery.measureRtt(peer, { once, signal }).catch(() => undefined),
      ])
      const before = findings.get(peer)?.report
      return { rtt, drift, report: measure === undefined && before !== undefined ? compare(before, report) : report }
    } catch (error) {
      signal.throwIfAborted()
      const code = error instanceof MosaikError ? error.code : undefined
      return { problem: { code, message: error instanceof Error ? error.message : String(error) } }
    }
  }

  const refresh: Monitor['refresh'] = async ({ measure, only = () => true, signal: given } = {}) => {
    const signal = given === undefined ? closed.signal : AbortSignal.any([closed.signal, given])
    signal.throwIfAborted()
    const asked = observed().filter((node) => node.unreachableSince === undefined && !node.isVisitor && only(node))
    const found = new Map<PeerId, PollResult>()
    const waiting = asked.values()
    const askOn = async (): Promise<void> => {
      for (const { peerId, startedAt } of waiting) {
        const result = await find(peerId, measure, signal)
        found.set(peerId, { ...result, startedAt: Math.max(startedAt, result.report?.node.startedAt ?? 0) })
      }
    }
    await Promise.all(Array.from({ length: Math.min(MAX_CONCURRENT_POLLS, asked.length) }, askOn))
    await screen?.examine(reportsAmong(found), signal)
    findings = found
    keepEventLogs(eventLogs, found)
    timeline = timelineOf([...eventLogs.values()])
    former = formerNodesOf([...eventLogs.values()], timeline)
    at = clock.now()
    const built = build()
    failures?.add(built)
    return show(built)
  }

  void followCatalog(discovery, closed.signal, () => show(build()))
  return {
    overview,
    refresh,
    keepFresh: async (pause, options = {}) => {
      const signal = options.signal === undefined ? closed.signal : AbortSignal.any([closed.signal, options.signal])
      try {
        for (;;) {
          await refresh({ ...options, signal })
          await sleep(clock, pause, { signal })
        }
      } catch (error) {
        if (!signal.aborted) throw error
      }
    },
    [Symbol.dispose]: () => {
      closed.abort(new MosaikError('ERR_CLOSED', 'the network monitor was closed'))
      overview.close()
    },
  }
}

/** Joins each entry of the catalog with the result of polling its node. */
function observedNodes(
  discovery: Inspectable['discovery'],
  findings: ReadonlyMap<PeerId, PollResult>,
  isWatched: boolean,
): readonly ObservedNode[] {
  return Array.from(discovery.catalog.value, (entry): ObservedNode => {
    const { peerId, streams, groups, startedAt, about, unreachableSince } = entry
    const found = findings.get(peerId)
    // What an earlier process has reported, or failed to report, says nothing about the present one.
    const isNew = found === undefined || found.startedAt < startedAt
    const { report, problem, rtt, drift }: Partial<PollResult> = isNew ? {} : found
    return {
      peerId,
      label: about?.label,
      version: about?.version,
      mosaik: about?.mosaik,
      names: about?.names ?? new Map(),
      streams,
      functions: entry.functions ?? new Set(),
      groups,
      startedAt,
      unreachableSince,
      isVisitor: entry.hasTag(VISITOR),
      isTransient: entry.hasTag(TRANSIENT_TAG),
      isUnready: entry.hasTag(UNREADY_TAG),
      failed: failedAmong(entry),
      isNew: isWatched && isNew,
      rtt: unreachableSince === undefined ? (discovery.rtt(peerId) ?? rtt) : undefined,
      drift,
      report: unreachableSince === undefined ? report : undefined,
      problem,
      awaited: awaitedBy(entry, discovery.catalog.value),
    }
  })
}

/** An old report lacks facts that the commands rely on, so a backup could omit a failed group and still succeed. */
function refuseOldRelease({ node: { mosaik = '' } }: NodeReport): void {
  if (!isBeforePreviousRelease(mosaik)) return
  throw new MosaikError(
    'ERR_UNSUPPORTED',
    `it runs Mosaik ${mosaik}, and this command needs ${PREVIOUS_RELEASE} or newer; use the command of that node's version, or upgrade the node`,
  )
}

function reportsAmong(found: ReadonlyMap<PeerId, PollResult>): Map<PeerId, NodeReport> {
  return new Map(found.entries().flatMap(([peer, { report }]) => (report === undefined ? [] : [[peer, report] as const])))
}

/**
 * Stores the latest event log of each node. A restarted node gets a separate log. Logs outlive their nodes, so that the
 * web page can still show the events of a node that has been replaced.
 */
function keepEventLogs(eventLogs: Map<string, NodeEventLog>, found: ReadonlyMap<PeerId, PollResult>): void {
  for (const [peerId, { report, drift = 0 }] of found) {
    if (report?.history === undefined || (report.clientOf !== undefined && report.groups.length === 0)) continue
    const run = `${peerId} ${report.node.startedAt}`
    eventLogs.delete(run)
    eventLogs.set(run, { peerId, label: report.node.label, receivedAt: report.at - drift, history: report.history })
  }
  for (const run of eventLogs.keys()) if (eventLogs.size > found.size + MAX_FORMER) eventLogs.delete(run)
}

async function followCatalog({ catalog, endpoint }: Inspectable['discovery'], signal: AbortSignal, draw: () => void): Promise<void> {
  try {
    for (;;) {
      await catalog.changed({ signal })
      await sleep(endpoint.clock, DEBOUNCE_MS, { signal })
      draw()
    }
  } catch {
    // The monitor or the network was closed.
  }
}
