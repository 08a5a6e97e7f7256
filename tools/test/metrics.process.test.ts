import { builtInMetrics, createMetrics, createNetwork, defineMap, defineStream, randomId } from '@mosaik/node'
import { describe, expect, it } from 'vitest'
import { canRun } from './prerequisite.ts'
import { missingPromtool, promtoolProblems } from './promtool.ts'

const listen = ['/ip4/127.0.0.1/tcp/0/tls']

it('a network is named until it closes, unless its name is an unguessable id', async () => {
  const [metrics, id] = [createMetrics(), randomId()]
  const networks = [await createNetwork('shop', { listen, metrics }), await createNetwork(id.toUpperCase(), { listen, metrics })]
  const text = metrics.text()
  await Promise.all(networks.map((network) => network.close()))
  expect(text.match(/^mosaik_network_info.*/gm)).toEqual([
    `mosaik_network_info{name="shop",network="${networks[0]?.id.slice(0, 10)}"} 1`,
    `mosaik_network_info{name="${id.slice(0, 10)}",network="${id.slice(0, 10)}"} 1`,
  ])
  expect(metrics.text()).not.toContain('mosaik_network_info')
})

describe.runIf(canRun('promtool check metrics', missingPromtool))('promtool check metrics', () => {
  it('accepts the OpenMetrics text of a node that has every metric', async () => {
    const metrics = createMetrics()
    await using network = await createNetwork('a "network"\\\n', { listen, metrics })
    const stream = defineStream('größe {a="b"}')
    network.streams.produce(stream)
    network.streams.consume(stream)
    await network.collections.writer(defineMap('# EOF\n', undefined, { consensus: 'fast' })).insert(1, 2)
    // Many metrics appear only after a rare event, so the test creates them all. That throws if the node has used one
    // of the names for another kind of metric.
    for (const [name, { kind }] of builtInMetrics) metrics[kind](name, { network: 'other' })
    expect(promtoolProblems(['check', 'metrics'], metrics.text({ format: 'openmetrics' }))).toBeUndefined()
    const problems = promtoolProblems(['check', 'metrics'], metrics.text())?.trim().split('\n')
    expect(new Set(problems?.map((line) => line.replace(/^\w+ /, '')))).toEqual(new Set(['counter metrics should have "_total" suffix']))
  })
})
