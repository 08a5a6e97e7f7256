import { type Counter, type Gauge, type Labels, type Metrics, type NetworkId, shortId } from '@mosaik/core'
import { metricsScope } from '@mosaik/core/internal'

/** The metrics of an endpoint. All have the label `network`. */
export interface NetworkMetrics {
  readonly opened: Counter
  readonly active: Gauge
  readonly egress: Counter
  readonly ingress: Counter
  readonly suspects: Counter
  readonly dialFailures: Counter
  /**
   * Counts the dials that were abandoned before they could succeed or fail. Either the dial was cancelled, or another
   * connection to the peer was used instead.
   */
  dialsAbandoned(reason: 'cancelled' | 'crossed' | 'superseded'): Counter
  /** Connections that were closed without being verified, by reason. */
  refused(reason: string): Counter
  /** Verified connections that ended, by reason. */
  lost(reason: string): Counter
  /** Streams refused or reset by this endpoint, by reason. */
  streamRefused(reason: string): Counter
}

export function networkMetrics(metrics: Metrics, labels: Labels): NetworkMetrics {
  const name = (suffix: string): string => `mosaik.network.${suffix}`
  return {
    opened: metrics.counter(name('connections.opened'), labels),
    active: metrics.gauge(name('connections.active'), labels),
    egress: metrics.counter(name('egress.bytes'), labels),
    ingress: metrics.counter(name('ingress.bytes'), labels),
    suspects: metrics.counter(name('connections.suspect'), labels),
    dialFailures: metrics.counter(name('dials.failed'), labels),
    dialsAbandoned: (reason) => metrics.counter(name('dials.abandoned'), { ...labels, reason }),
    refused: (reason) => metrics.counter(name('connections.refused'), { ...labels, reason }),
    lost: (reason) => metrics.counter(name('connections.lost'), { ...labels, reason }),
    streamRefused: (reason) => metrics.counter(name('streams.refused'), { ...labels, reason }),
  }
}

/**
 * Publishes the network's name as a metric until `closing` aborts.
 *
 * If the name contains the network's id, the metric shows only the id's first digits. An application may use an id as
 * the name so that nobody can guess it, and the metric must not reveal it.
 */
export function publishNetworkName(metrics: Metrics, name: string, id: NetworkId, closing: AbortSignal): void {
  const scope = metricsScope(metrics)
  const network = shortId(id)
  scope.gauge('mosaik.network.info', { network, name: name.toLowerCase().includes(id) ? network : name }).set(1)
  closing.addEventListener('abort', () => scope.close(), { once: true })
}
