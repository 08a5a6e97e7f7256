import { shortId } from '@mosaik/core'
import type { Counter, Gauge, Metrics, NetworkId } from '@mosaik/core'

/** Why a statement was not taken. */
export type StatementRefusal = 'malformed' | 'signature' | 'network' | 'future' | 'stale' | 'full'

/** The metrics of discovery, each with the label `network` (10 digits of its id). */
export interface DiscoveryMetrics {
  readonly catalogSize: Gauge
  /** Entries of peers that nobody reaches. */
  readonly unreachable: Gauge
  readonly neighbours: Gauge
  readonly discovered: Counter
  readonly updated: Counter
  readonly departed: Counter
  /** Comparisons that this node began and that came to their end. */
  readonly syncs: Counter
  readonly syncsFailed: Counter
  readonly fetches: Counter
  /** Announced statements whose details nobody would give; the next comparison brings them. */
  readonly unfetched: Counter
  /** Inbound exchanges turned away because too many were open. */
  readonly inboundRefused: Counter
  /** Exchanges in which the two clocks turned out to be too far apart. */
  readonly skewed: Counter
  /** Messages on lost peers: told here, and received. */
  readonly lossesTold: Counter
  readonly lossesHeard: Counter
  /** Peers reported as lost by neighbours that reported too many. */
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
