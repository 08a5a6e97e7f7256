import { createWatch, deadline, MosaikError, type PeerId, sleep, type WaitOptions, type Watch } from '@mosaik/core'
import { type Inspectable, type InspectOptions, type NodeReport, VISITOR_TAG } from '@mosaik/inspect'
import type { ObservedNode } from './observed-node.ts'
import { buildOverview } from './overview.ts'
import { type NodeEventLog, timelineOf } from './timeline.ts'
import type { Overview, Problem } from './types.ts'

/** Tag of those who look: others leave them out of their picture. */
export const VISITOR: string = VISITOR_TAG

/** Nodes that are asked at a time. */
const MAX_CONCURRENT_POLLS = 24
/** A node that has not answered by then is left out of the round, ms. */
const POLL_TIMEOUT_MS = 3_000
/** Changes of the catalog within this time make one picture, ms. */
const DEBOUNCE_MS = 100
/** Histories that are kept of nodes that no longer answer. The one that was received first is dropped. */
const MAX_FORMER = 64

export type FetchReport = (network: Inspectable, peer: PeerId, options: InspectOptions) => Promise<NodeReport>

export interface MonitorOptions {
  readonly ask: FetchReport
  /** Later of two reports of a node, with rates between them. */
  readonly compare: (before: NodeReport, after: NodeReport) => NodeReport
}

export interface RefreshOptions extends WaitOptions {
  /** Let each node count for this long and give rates, ms, 100 to 10 000. Default: rates since the round before, if there was one. */
  readonly measure?: number
  /** Whom to ask. Default: everyone who can be reached. Others keep no report. */
  readonly only?: (node: Pick<ObservedNode, 'peerId' | 'groups' | 'streams'>) => boolean
}

/** Keeps a picture of the whole network that a node takes part in. */
export interface Monitor extends Disposable {
  /** Changes with each round, and in between when the catalog does: nodes that come, leave, or cannot be reached. */
  readonly overview: Watch<Overview>
  /**
   * Asks all nodes, 24 at a time; each has 3 s beside `measure`. Rejects with the signal's reason, and with `ERR_CLOSED`; a node that fails
   * says so in its state.
   */
  refresh(options?: RefreshOptions): Promise<Overview>
  /** Refreshes again and again, `pause` ms after each round, until the signal aborts or it is closed. Never rejects. */
  keepFresh(pause: number, options?: RefreshOptions): Promise<void>
}

/** What the last round has found of a node. */
interface PollResult {
  readonly report?: NodeReport
  readonly problem?: Problem
  readonly rtt?: number | undefined
  readonly drift?: number
}

export function createMonitor(network: Inspectable, { ask, compare }: MonitorOptions): Monitor {
  const { discovery } = network
  const { clock, networkId, id: me } = discovery.endpoint
  const closed = new AbortController()
  let findings: ReadonlyMap<PeerId, PollResult> = new Map()
  let at = 0
  const eventLogs = new Map<string, NodeEventLog>()
  let timeline: Overview['timeline'] = []

  const observed = (): readonly ObservedNode[] =>
    Array.from(discovery.catalog.value, (entry): ObservedNode => {
      const { peerId, streams, groups, startedAt, about, unreachableSince } = entry
      const { report, problem, rtt, drift } = findings.get(peerId) ?? {}
      return {
        peerId,
        label: about?.label,
        version: about?.version,
        mosaik: about?.mosaik,
        names: about?.names ?? new Map(),
        streams,
        groups,
        startedAt,
        unreachableSince,
        isVisitor: entry.hasTag(VISITOR),
        rtt: unreachableSince === undefined ? (discovery.rtt(peerId) ?? rtt) : undefined,
        drift,
        report: unreachableSince === undefined ? report : undefined,
        problem,
      }
    })
  const overview = createWatch(buildOverview(networkId, at, observed()))
  const draw = (): Overview => {
    overview.set(buildOverview(networkId, at, observed(), { me, timeline }))
    return overview.value
  }

  const find = async (peer: PeerId, measure: number | undefined, signal: AbortSignal): Promise<PollResult> => {
    // Whoever asks a second time goes on looking: then round trips are measured again and again.
    const once = at === 0
    const late = (): Error => new MosaikError('ERR_TIMEOUT', `${peer} has not answered within ${POLL_TIMEOUT_MS} ms`)
    const options = measure === undefined ? {} : { measure }
    try {
      const answer = async (inner: AbortSignal): Promise<{ readonly report: NodeReport; readonly drift: number }> => {
        const report = await ask(network, peer, { ...options, signal: inner })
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
      for (const { peerId } of waiting) found.set(peerId, await find(peerId, measure, signal))
    }
    await Promise.all(Array.from({ length: Math.min(MAX_CONCURRENT_POLLS, asked.length) }, askOn))
    findings = found
    keepEventLogs(eventLogs, found)
    timeline = timelineOf([...eventLogs.values()])
    at = clock.now()
    return draw()
  }

  void followCatalog(discovery, closed.signal, draw)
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
      closed.abort(new MosaikError('ERR_CLOSED', 'the overview was closed'))
      overview.close()
    },
  }
}

/** Keeps the latest history of each run of a node, so that a page that stays open still shows what replaced nodes have witnessed. */
function keepEventLogs(eventLogs: Map<string, NodeEventLog>, found: ReadonlyMap<PeerId, PollResult>): void {
  for (const [peerId, { report, drift = 0 }] of found) {
    if (report?.history === undefined) continue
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
    // Closed, or the network has ended.
  }
}
