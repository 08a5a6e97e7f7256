import { createMetrics } from '@mosaik/core'
import type { Metrics } from '@mosaik/core'
import { createNetwork } from '@mosaik/node'
import { defineStream } from '@mosaik/streams'
import { expect, it } from 'vitest'
import { metric } from './support.ts'

const Ticks = defineStream<number>('ticks')
const nodeValue = (metrics: Metrics, name: string): number | undefined => metric(metrics, `mosaik_${name}`)

it('each node has its own metrics of the network', async () => {
  const metrics = [createMetrics(), createMetrics()]
  const listen = ['/ip4/127.0.0.1/udp/0/quic-v1']
  await using a = await createNetwork('metrics', { listen, metrics: metrics[0]! })
  await using b = await createNetwork('metrics', { listen, metrics: metrics[1]!, discovery: { bootstrap: a.local.addresses } })
  await b.discovery.catalog.until(({ size }) => size === 1)
  const consumer = b.streams.consume(Ticks)
  await a.streams.produce(Ticks).send(1)
  await consumer.receive()
  for (const one of metrics) {
    expect(nodeValue(one, 'network_connections_opened')).toBe(1)
    expect(nodeValue(one, 'network_egress_bytes')).toBeGreaterThan(100)
    expect(nodeValue(one, 'network_ingress_bytes')).toBeGreaterThan(100)
    for (const line of one.text().trim().split('\n'))
      expect(line).toMatch(/^(?:# (?:TYPE|HELP) \w+ .+|\w+(?:\{(?:\w+="[^"]*",?)*\})? [\d.e+-]+|\w+.* \+Inf)$/)
  }
  expect([nodeValue(metrics[0]!, 'streams_producers_active'), nodeValue(metrics[1]!, 'streams_producers_active')]).toEqual([1, 0])
})
