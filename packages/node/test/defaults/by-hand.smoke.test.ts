/** Compares a node of `createNetwork` with one whose layers are connected by hand, option by option. Both are real, and stay on loopback. */
// @module-tag slow
import { createCollections, openDatabase } from '@mosaik/collections'
import { createDiscovery } from '@mosaik/discovery'
import { createFunctions } from '@mosaik/functions'
import { createInspector, inspect } from '@mosaik/inspect'
import { createEndpoint } from '@mosaik/libp2p'
import { createGroups } from '@mosaik/raft'
import { createStreams } from '@mosaik/streams'
import { describe, expect, it } from 'vitest'
import { NETWORK } from '../../../runtime/src/options.ts'
import { createNetwork, defineMap, defineStream, networkOn } from '../../src/index.ts'

/** These options are features of a whole node, and are off by default. `docs/reference/nodes.md` says what replaces each. */
const OF_THE_NODE = ['dataDir', 'env', 'closeOnSignal']

/** For each other option: the call that takes it by hand, and values that must be refused. */
const OPTIONS = {
  secretKey: ['endpoint', ['short']],
  secret: ['endpoint', [undefined, '']],
  listen: ['endpoint', [['nowhere'], ['0.0.0.0:0']]],
  announce: ['endpoint', [['nowhere']]],
  relay: ['endpoint', ['on']],
  mdns: ['endpoint', ['yes']],
  zeroConfig: ['endpoint', ['everywhere']],
  mainlineNodes: ['endpoint', [7]],
  logger: ['endpoint', ['loud']],
  metrics: ['endpoint', [7]],
  signal: ['endpoint', [7]],
  bootstrap: ['discovery', [['no address']]],
  replicas: ['groups', [0, '3']],
  quorum: ['groups', [256]],
  existing: ['groups', ['yes']],
  client: ['groups', ['yes']],
  zone: ['groups', ['']],
  memoryLimit: ['collections', [0, NaN]],
  discovery: ['itself', [{ purgeAfter: -1 }, { purgeafter: 1 }]],
  streams: ['itself', [{ backoff: 7 }, { requireTicket: [] }]],
  functions: ['itself', [{ timeout: -1 }, { requireTicket: [] }]],
  groups: ['itself', [{ compatibleWith: '0.4' }, { Storage: 1 }, { secret: 'x' }]],
  inspect: ['itself', [{ requireTicket: undefined }, { requireticket: [] }]],
}

async function byHand(options) {
  const of = (call) => Object.fromEntries(Object.entries(options).filter(([name]) => OPTIONS[name][0] === call))
  await using stack = new AsyncDisposableStack()
  const endpoint = stack.use(await createEndpoint('shop', of('endpoint')))
  const discovery = stack.use(await createDiscovery(endpoint, { ...options.discovery, ...of('discovery') }))
  const streams = stack.use(createStreams(discovery, options.streams))
  const groups = stack.use(createGroups(discovery, { ...options.groups, ...of('groups') }))
  const collections = stack.use(createCollections(groups, { total: options.memoryLimit }))
  const functions = stack.use(createFunctions(discovery, options.functions))
  const layers = { discovery, streams, groups, collections, functions }
  stack.use(createInspector(layers, options.inspect))
  const opened = stack.move()
  return { ...layers, [Symbol.asyncDispose]: () => opened.disposeAsync() }
}

async function onEndpoint({ logger, ...options }) {
  return networkOn(await createEndpoint('shop', { logger }), options)
}

const whole = (options) => createNetwork('shop', options)

it('the comparison has every option of createNetwork', () => {
  expect([...Object.keys(OPTIONS), ...OF_THE_NODE].toSorted()).toEqual([...NETWORK.names.keys()].toSorted())
})

describe.each(Object.entries(OPTIONS))('%s', (name, [, values]) => {
  it.each(values.map((value) => [value]))('%o is refused both ways', async (value) => {
    for (const start of [whole, byHand])
      await expect(start({ logger: false, [name]: value }), start.name).rejects.toMatchObject({ code: 'ERR_INVALID_OPTION' })
  })
})

/** Returns the settings that are in effect on a node, as far as a program or an operator can see them. */
async function settingsOf(start, options) {
  await using node = await start({ logger: false, ...options })
  const { endpoint } = node.discovery
  node.streams.produce(defineStream('prices'))
  openDatabase(node.collections, 'orders').writer(defineMap('open'))
  const report = await inspect(node, endpoint.id)
  return {
    interfaces: new Set(endpoint.addresses.map((address) => address.split('/')[2])),
    isLoopbackByDefault: report.node.isLoopbackByDefault,
    quorum: node.groups.quorum,
    memoryLimit: report.memory?.limit,
    streams: report.streams.map(({ name, bufferSize }) => ({ name, bufferSize })),
    groups: report.groupList.map(({ name, role }) => ({ name, role })),
  }
}

it.each([
  {},
  { memoryLimit: 2 ** 21 },
  { memoryLimit: Infinity },
  { replicas: 5 },
  { client: true },
  { discovery: { about: false } },
  { discovery: { about: { names: false } } },
])('%o has the same effect by hand, and with networkOn', async (options) => {
  const expected = await settingsOf(whole, options)
  expect(expected.memoryLimit > 0).toBe(options.memoryLimit !== Infinity)
  expect(expected.streams[0].name).toBe(options.discovery ? undefined : 'prices')
  expect(await settingsOf(byHand, options)).toEqual(expected)
  expect(await settingsOf(onEndpoint, options)).toEqual(expected)
})
