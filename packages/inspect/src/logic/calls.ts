import type { DescribedFunction } from '../described.ts'
import type { CallCounts, CallPeerReport, CallTraffic, FunctionReport, NodeReport } from '../report.ts'

const NO_CALLS: CallTraffic = { served: 0, failed: 0, refused: 0, errors: {}, durations: [] }

/**
 * Returns one report for each handler, and one for all callers of each function. The busiest functions and peers come
 * first, so that they remain when the report is truncated.
 */
export function functionReports(described: readonly DescribedFunction[]): readonly FunctionReport[] {
  const reports = Array.from(Map.groupBy(described, keyOf).values(), (alike): FunctionReport => {
    const { id, name, version, role, isStreaming, isIdempotent, concurrency } = alike[0] as DescribedFunction
    const peers = Map.groupBy(alike.flatMap((each) => each.peers), ({ peerId }) => peerId) // prettier-ignore
    return {
      id,
      name,
      version,
      role,
      isStreaming,
      isIdempotent,
      isOnline: alike.some(({ isOnline }) => isOnline),
      concurrency,
      inflight: sum(alike, ({ stats }) => stats.inflight),
      total: sumCalls(alike.map(({ stats, errors, latency }) => ({ ...stats, errors, durations: latency.buckets }))),
      rate: undefined,
      peers: Array.from(peers, ([peerId, counts]) => ({ peerId, total: sumCounts(counts), rate: undefined })).toSorted(
        (a, b) => ended(b.total) - ended(a.total),
      ),
      omittedPeers: 0,
    }
  })
  return reports.toSorted((a, b) => ended(b.total) + b.inflight - ended(a.total) - a.inflight)
}

/** Adds up the totals, or the rates, of several handlers or callers. */
export function sumCalls(parts: readonly CallTraffic[]): CallTraffic {
  const errors = Map.groupBy(parts.flatMap((part) => Object.entries(part.errors)), ([code]) => code) // prettier-ignore
  const buckets = Map.groupBy(parts.flatMap((part) => part.durations), ({ upToMs }) => upToMs) // prettier-ignore
  const durations = Array.from(buckets, ([upToMs, alike]) => ({ upToMs, count: sum(alike, ({ count }) => count) }))
  return {
    ...sumCounts(parts),
    refused: sum(parts, ({ refused }) => refused),
    errors: Object.fromEntries(Array.from(errors, ([code, alike]) => [code, sum(alike, ([, count]) => count)])),
    durations: durations.toSorted((a, b) => a.upToMs - b.upToMs),
  }
}

/**
 * Fills in the rates of `functions`, by comparing them with a report that the same node made `seconds` earlier. A rate
 * stays undefined if that report may have omitted the item, or if a count has decreased because a caller or handler
 * was closed.
 */
export function withCallRates(before: NodeReport, functions: readonly FunctionReport[], seconds: number): readonly FunctionReport[] {
  const known = new Map(before.functions?.map((each) => [keyOf(each), each]))
  return functions.map((later) => {
    const earlier = known.get(keyOf(later))
    if (earlier === undefined && before.omitted.functions !== undefined) return later
    const totals = new Map(earlier?.peers.map(({ peerId, total }) => [peerId, total]))
    const peers = later.peers.map((peer): CallPeerReport => {
      const from = totals.get(peer.peerId)
      if (from === undefined && earlier !== undefined && earlier.omittedPeers > 0) return peer
      return { ...peer, rate: countsPerSecond(from ?? NO_CALLS, peer.total, seconds) }
    })
    return { ...later, rate: callsPerSecond(earlier?.total ?? NO_CALLS, later.total, seconds), peers }
  })
}

function callsPerSecond(before: CallTraffic, after: CallTraffic, seconds: number): CallTraffic | undefined {
  const counts = countsPerSecond(before, after, seconds)
  if (counts === undefined) return undefined
  const rate = (from: number | undefined, to: number): number => Math.max(0, to - (from ?? 0)) / seconds
  const buckets = new Map(before.durations.map(({ upToMs, count }) => [upToMs, count]))
  const errors = Object.entries(after.errors).map(([code, count]) => [code, rate(before.errors[code], count)] as const)
  const durations = after.durations.map(({ upToMs, count }) => ({ upToMs, count: rate(buckets.get(upToMs), count) }))
  return {
    ...counts,
    refused: rate(before.refused, after.refused),
    errors: Object.fromEntries(errors.filter(([, count]) => count > 0)),
    durations: durations.filter(({ count }) => count > 0),
  }
}

function countsPerSecond(before: CallCounts, after: CallCounts, seconds: number): CallCounts | undefined {
  if (after.served < before.served || after.failed < before.failed) return undefined
  return { served: (after.served - before.served) / seconds, failed: (after.failed - before.failed) / seconds }
}

function sumCounts(parts: readonly CallCounts[]): CallCounts {
  return { served: sum(parts, ({ served }) => served), failed: sum(parts, ({ failed }) => failed) }
}

function sum<T>(items: readonly T[], amountOf: (item: T) => number): number {
  return items.reduce((total, item) => total + amountOf(item), 0)
}

function ended({ served, failed }: CallCounts): number {
  return served + failed
}

function keyOf({ id, role }: Pick<FunctionReport, 'id' | 'role'>): string {
  return `${role} ${id}`
}
