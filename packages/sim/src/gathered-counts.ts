import { createMetrics } from '@mosaik/core'
import type { Metrics } from '@mosaik/core'

type Count = 'calls gathered' | 'reads gathered'

const COUNTERS: Readonly<Record<string, Count>> = {
  'mosaik.groups.raft.calls.gathered': 'calls gathered',
  'mosaik.groups.raft.reads.gathered': 'reads gathered',
}

/** Sums the product's counters of gathered calls and strong queries over all processes of a run, also those that have ended. */
export class GatheredCounts {
  readonly counts: Record<Count, number> = { 'calls gathered': 0, 'reads gathered': 0 }

  /** Returns a registry for one machine. */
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
