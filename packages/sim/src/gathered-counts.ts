import { createMetrics } from '@mosaik/core'
import type { Metrics } from '@mosaik/core'

type Count = 'calls gathered' | 'reads gathered'

const COUNTERS: Readonly<Record<string, Count>> = {
  'mosaik.groups.raft.calls.gathered': 'calls gathered',
  'mosaik.groups.raft.reads.gathered': 'reads gathered',
}

/**
 * Counts the calls and linearizable queries that Mosaik has combined into batches. The counts are summed over all
 * simulated processes, including those that have ended.
 */
export class GatheredCounts {
  readonly counts: Record<Count, number> = { 'calls gathered': 0, 'reads gathered': 0 }

  /**
   * Returns a metrics registry for one simulated machine. Its counters of batched calls and queries add to `counts`,
   * which all machines share.
   */
  metrics(): Metrics {
    const registry = createMetrics()
    return {
      counter: (name, labels) => {
        const count = COUNTERS[name]
        return count === undefined ? registry.counter(name, labels) : { add: (n = 1) => void (this.counts[count] += n) }
      },
      gauge: (name, labels) => registry.gauge(name, labels),
      histogram: (name, labels, buckets) => registry.histogram(name, labels, buckets),
      text: (options) => registry.text(options),
    }
  }
}
