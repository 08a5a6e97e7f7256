import { shortId } from '@mosaik/core'
import type { Counter, Gauge, Metrics, NetworkId } from '@mosaik/core'

/** The reason why a received entry or departure was not stored. */
export type StatementRefusal = 'malformed' | 'signature' | 'network' | 'future' | 'stale' | 'full'

/** The metrics of discovery. Each has the label `network`, which holds 10 digits of the network id. */
export interface DiscoveryMetrics {
  readonly catalogSize: Gauge
  /** Number of peers that are marked as unreachable. */
  readonly unreachable: Gauge
  /** Number of live peers that this node needs, and cannot connect to. */
  readonly undialable: Gauge
  readonly neighbours: Gauge
  readonly discovered: Counter
  readonly updated: Counter
  readonly departed: Counter
  /** Completed catalog syncs that this node started. */
  readonly syncs: Counter
  readonly syncsFailed: Counter
  readonly fetches: Counter
  /**
   * Number of gossiped announcements of a catalog entry for which the entry's content could not be fetched. The next
   * catalog sync delivers such an entry.
   */
  readonly unfetched: Counter
  /** Inbound sync streams that were refused because too many were open. */
  readonly inboundRefused: Counter
  /** Number of catalog syncs that found the two nodes' clocks too far apart. */
  readonly skewed: Counter
  /**
   * Number of messages with suspicions (reports of unreachable peers) that this node has sent. `lossesHeard` counts the
   * received ones.
   */
  readonly lossesTold: Counter
  readonly lossesHeard: Counter
  /**
   * Number of suspicions (reports of unreachable peers) that were ignored because the neighbour that sent them exceeded
   * the rate limit.
   */
  readonly lossesIgnored: Counter
  readonly messagesSent: Counter
  readonly bytesSent: Counter
  readonly bytesReceived: Counter
  readonly announced: Counter
  readonly dials: Counter
  refused(reason: StatementRefusal): Counter
}

export function createDiscoveryMetrics(metrics: Metrics, networkId: NetworkId): DiscoveryMetrics {
  const network = shortId(networkId)
  const counter = (name: string): Counter => metrics.counter(`mosaik.discovery.${name}`, { network })
  const gauge = (name: string): Gauge => metrics.gauge(`mosaik.discovery.${name}`, { network })
  return {
    catalogSize: gauge('catalog.size'),
    unreachable: gauge('peers.unreachable'),
    undialable: gauge('peers.undialable'),
    neighbours: gauge('gossip.neighbors'),
    discovered: counter('peers.discovered'),
    updated: counter('peers.updated'),
    departed: counter('peers.departed'),
    syncs: counter('catalog.syncs'),
    syncsFailed: counter('catalog.syncs.failed'),
    fetches: counter('catalog.fetches'),
    unfetched: counter('catalog.fetches.given_up'),
    inboundRefused: counter('inbound.refused'),
    skewed: counter('clock.skewed'),
    lossesTold: counter('losses.told'),
    lossesHeard: counter('losses.heard'),
    lossesIgnored: counter('losses.ignored'),
    messagesSent: counter('sync.messages.sent'),
    bytesSent: counter('sync.bytes.sent'),
    bytesReceived: counter('sync.bytes.received'),
    announced: counter('gossip.announced'),
    dials: counter('dials'),
    refused: (reason) => metrics.counter('mosaik.discovery.entries.refused', { network, reason }),
  }
}
