import { createCollections, defineMap, openDatabase } from '@mosaik/collections'
import { createMetrics } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { createFunctions, defineFunction } from '@mosaik/functions'
import { inspect } from '@mosaik/inspect'
import { createGroups, groupKey } from '@mosaik/raft'
import { createStreams, defineStream } from '@mosaik/streams'
import { expect, it } from 'vitest'
import { healthFetchHandler, nodeOn } from '../src/index.ts'

const FACTORIES = { streams: createStreams, functions: createFunctions, groups: createGroups, collections: createCollections }
const SUBSETS = [[], ['groups'], ['groups', 'collections']].flatMap((lower) =>
  [[], ['streams'], ['functions'], ['streams', 'functions']].map((upper) => [...upper, ...lower]),
)

it.each(SUBSETS.map((names) => [names]))('a node with %j is probed, inspected and closed', { tags: ['slow'] }, async (names) => {
  await using world = simWorld({ seed: 1 })
  await world.run(async () => {
    const layers = Object.fromEntries(names.map((name) => [name, FACTORIES[name]]))
    const node = await nodeOn(await world.endpoint('shop', { metrics: createMetrics() }), layers, { replicas: 1 })
    const tool = await nodeOn(await world.endpoint('shop'), {}, { discovery: { bootstrap: node.local.addresses } })
    expect(Object.keys(FACTORIES).filter((name) => name in node)).toEqual(names)
    node.streams?.produce(defineStream('prices'))
    node.functions?.serve(defineFunction('quote'), () => 1)
    node.groups?.join({ key: groupKey('leader'), name: 'leader' })
    if (node.collections) openDatabase(node.collections, 'orders').writer(defineMap('open'))
    const health = healthFetchHandler(node)
    const probe = (path) => health(new Request(`http://node${path}`))
    expect(probe('/readyz').status).toBe(names.includes('groups') ? 503 : 200)

    await node.ready()
    expect([probe('/readyz').status, probe('/healthz').status]).toEqual([200, 200])
    expect(node.metrics.text()).toMatch(/^mosaik_network_ready\{.*\} 1$/m)
    const report = await inspect(tool, node.local.addresses[0])
    const namesIn = (list = []) => list.map(({ name }) => String(name)).toSorted()
    const ifHas = (layer, name) => (names.includes(layer) ? [name] : [])
    expect(namesIn(report.streams)).toEqual(ifHas('streams', 'prices'))
    expect(namesIn(report.functions)).toEqual(ifHas('functions', 'quote'))
    expect(namesIn(report.groupList)).toEqual([...ifHas('groups', 'leader'), ...ifHas('collections', 'orders')])
    expect(namesIn(report.databases)).toEqual(ifHas('collections', 'orders'))

    await node.close()
    expect(node.whyNotReady()).toEqual(['the node is stopping'])
    await tool.discovery.catalog.until((catalog) => !catalog.has(node.local.id))
  })
})

it.each([
  [undefined, {}, 'the layers are not an object'],
  [[createStreams], {}, 'the layers are not an object'],
  [{ env: true }, {}, 'env is not a layer'],
  [{ streams: true }, {}, 'the layer streams is true'],
  [{ groups: (discovery) => createGroups(discovery, { zone: 'a' }) }, {}, 'pass groups: createGroups itself'],
  [{ groups: createGroups, collections: (groups) => createCollections(groups) }, {}, 'put its options into the third argument'],
  [{ streams: createFunctions }, {}, 'the function that creates functions; pass streams: createStreams'],
  [{ groups: createCollections }, {}, 'the function that creates collections; pass groups: createGroups'],
  [{ collections: createCollections }, {}, 'add groups: createGroups'],
  [{ streams: createStreams }, { functions: { timeout: '1s' } }, 'add functions: createFunctions'],
])('the layers %o with the options %j are refused', async (layers, options, text) => {
  await using world = simWorld({ seed: 1 })
  const refusal = { code: 'ERR_INVALID_OPTION', message: expect.stringContaining(text) }
  await expect(nodeOn(await world.endpoint('shop'), layers, options)).rejects.toMatchObject(refusal)
})

it('openDatabase names the layer that the node lacks', async () => {
  await using world = simWorld({ seed: 1 })
  const node = await world.run(nodeOn(await world.endpoint('shop'), { groups: createGroups }))
  expect(() => openDatabase(node.collections, 'orders')).toThrow('lacks the layer collections')
  await world.run(node.close())
})

it('a layer that fails to start closes those before it, and leaves the endpoint usable', async () => {
  await using world = simWorld({ seed: 1 })
  const endpoint = await world.endpoint('shop')
  await expect(world.run(nodeOn(endpoint, FACTORIES, { memoryLimit: 'much' }))).rejects.toThrow('memoryLimit is "much"')
  await world.run((await nodeOn(endpoint, FACTORIES)).close())
})
