import type { Metrics, Network } from '@mosaik/node'

/** Returns the sum of all series of a metric, or of those that have `label`, such as `reason="crossed"`. */
export function metricSum(metrics: Metrics, name: string, label = ''): number {
  const series = metrics.text().matchAll(new RegExp(`^${name}(\\{.*\\})? (\\S+)$`, 'gm'))
  return series.reduce((sum, [, labels = '', value]) => sum + (labels.includes(label) ? Number(value) : 0), 0)
}

/** Returns the bytes that the node's catalog syncs have sent. */
export const syncBytes = ({ discovery }: Network): number => metricSum(discovery.endpoint.metrics, 'mosaik_discovery_sync_bytes_sent')
