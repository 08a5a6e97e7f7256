import type { ChannelReport, CollectionReport, NodeReport, StreamReport, Traffic } from '../report.ts'
import { withCallRates } from './calls.ts'

const NOTHING: Traffic = { items: 0, bytes: 0, dropped: 0 }

/**
 * Computes traffic rates from two reports of one node, for example in a dashboard that polls. Returns the later report
 * with its `rate` fields filled in, per second. A stream or channel that appears only in the later report is counted
 * from zero.
 */
export function withRates(before: NodeReport, after: NodeReport): NodeReport {
  const seconds = Math.max(1, after.at - before.at) / 1000
  const known = new Map(before.streams.map((stream) => [keyOf(stream), stream]))
  const streams = after.streams.map((stream): StreamReport => {
    const earlier = known.get(keyOf(stream))
    return {
      ...stream,
      rate: rateOf(earlier?.total, stream.total, seconds),
      peers: stream.peers.map((peer): ChannelReport => {
        const channel = earlier?.peers.find(({ peerId }) => peerId === peer.peerId)
        return { ...peer, rate: rateOf(channel?.total, peer.total, seconds) }
      }),
    }
  })
  const inDatabases = (before.databases ?? []).flatMap(({ collections }) => collections)
  const databases = withWriteRates(before.databases ?? [], after.databases ?? [], seconds).map((database) => ({
    ...database,
    collections: withWriteRates(inDatabases, database.collections, seconds),
  }))
  return {
    ...after,
    streams,
    collections: withWriteRates(before.collections, after.collections, seconds),
    ...(databases.length > 0 && { databases }),
    ...(after.functions !== undefined && { functions: withCallRates(before, after.functions, seconds) }),
  }
}

/** A collection gets no rate if the earlier report lacks it, or if its count has restarted. */
function withWriteRates<T extends Omit<CollectionReport, 'kind'>>(before: readonly T[], after: readonly T[], seconds: number): T[] {
  const known = new Map(before.map(({ group, id, writes }) => [group + id, writes]))
  return after.map((each) => {
    const added = (each.writes ?? NaN) - (known.get(each.group + each.id) ?? NaN)
    return added >= 0 ? { ...each, writeRate: added / seconds } : each
  })
}

/**
 * Computes the traffic per second. If a counter has decreased, the producer or consumer was recreated, so it is counted
 * from 0.
 */
function rateOf(before: Traffic = NOTHING, after: Traffic, seconds: number): Traffic {
  const from = after.items < before.items || after.dropped < before.dropped ? NOTHING : before
  return {
    items: (after.items - from.items) / seconds,
    bytes: (after.bytes - from.bytes) / seconds,
    dropped: (after.dropped - from.dropped) / seconds,
  }
}

function keyOf({ id, role }: StreamReport): string {
  return `${role} ${id}`
}
