import { shortId, uniqueId } from '@mosaik/core'
import { connectedProducers } from '../world/channels.ts'
import type { NetworkInvariant, NetworkSim } from '../world/network-sim.ts'
import type { NodeProcess } from '../world/records.ts'

/**
 * Checks that each node's metrics and stream statistics match the simulator's own counts, once the network is quiet.
 */
export const gauges: NetworkInvariant = {
  name: 'gauges-tell-the-truth',
  rule: 'gauges count what is open; stats count every item once (Stats, and docs/reference/metrics.md)',
  watch: (sim, fail) => ({
    quiet: () => {
      for (const proc of sim.open) {
        const shown = series(proc)
        for (const [name, expected] of reality(sim, proc)) {
          const value = shown.get(name) ?? 0
          if (value !== expected) fail(`${proc.name}: the metric ${name} is ${value}, but should be ${expected}`)
        }
        for (const { producer, sendings, id } of proc.producers) {
          const passed = sendings.filter(({ state, undelivered }) => state === 'taken' && !undelivered).length
          if (producer.stats.datums !== passed)
            fail(`${proc.name}: producer ${id} counts ${producer.stats.datums} datums, but ${passed} were sent to some consumer`)
        }
        for (const { consumer, taken, id } of proc.consumers) {
          if (consumer.stats.datums !== taken)
            fail(`${proc.name}: consumer ${id} counts ${consumer.stats.datums} datums, but the application read ${taken}`)
        }
      }
    },
  }),
}

/** Returns the expected value of each metric series. */
function reality(sim: NetworkSim, proc: NodeProcess): Map<string, number> {
  const network = `network="${shortId(proc.network.id)}"`
  const expected = new Map([
    [`mosaik_discovery_catalog_size{${network}}`, proc.network.discovery.catalog.value.size],
    [`mosaik_streams_producers_active{${network}}`, proc.producers.size],
  ])
  for (const [stream, name] of sim.plan.streams.entries()) {
    const labels = `{${network},stream="${shortId(uniqueId(name))}"}`
    const producers = [...proc.producers].filter(({ plan }) => plan.stream === stream)
    const consumers = [...proc.consumers].filter(({ plan }) => plan.stream === stream)
    expected.set(`mosaik_streams_producer_consumers${labels}`, sum(producers.map(({ producer }) => producer.consumers.length)))
    expected.set(`mosaik_streams_consumers_active${labels}`, consumers.length)
    expected.set(`mosaik_streams_consumer_producers${labels}`, sum(consumers.map((run) => connectedProducers(sim, run).length)))
  }
  return expected
}

/**
 * Returns the current value of each metric series of a process. The keys have the form `name{labels}`, with the labels
 * sorted.
 */
function series(proc: NodeProcess): Map<string, number> {
  const lines = proc.network.discovery.endpoint.metrics.text().matchAll(/^(\w+)(?:\{([^}]*)\})? (\S+)$/gm)
  return new Map(
    Array.from(lines, ([, name = '', labels = '', value]) => [`${name}{${labels.split(',').toSorted().join(',')}}`, Number(value)]),
  )
}

function sum(values: readonly number[]): number {
  return values.reduce((all, value) => all + value, 0)
}
