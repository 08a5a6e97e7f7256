import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import { gossipsub } from '@libp2p/gossipsub'
import { identify } from '@libp2p/identify'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import { defineMap, defineStream, networkOn } from 'mosaik'
import { generateSecretKey, seedOf } from 'mosaik/core'
import { systemClock } from 'mosaik/core/system'
import { endpointSuite } from 'mosaik/core/testing'
import { logStoreSuite } from 'mosaik/raft/testing'
import { afterAll, describe, expect, it } from 'vitest'
import { operate } from '../tools/test/composed-nodes.ts'
import { killAll, start } from '../tools/test/terminal.ts'
import { TIME_FACTOR } from '../tools/test/time.ts'
import { libp2pEndpoint } from './composing/libp2p-endpoint.ts'
import { sqliteLog } from './composing/sqlite-log.ts'

const directory = mkdtempSync(join(tmpdir(), 'mosaik-composing-'))
const newDirectory = () => mkdtempSync(join(directory, 'store-'))
afterAll(() => {
  killAll()
  rmSync(directory, { recursive: true })
})

async function startNode(key) {
  return createLibp2p({
    privateKey: await generateKeyPairFromSeed('Ed25519', seedOf(key)),
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { identify: identify(), pubsub: gossipsub() },
  })
}

function endpoints() {
  const nodes = new Map()
  return {
    clock: systemClock,
    async create(network, { secretKey = generateSecretKey() }) {
      const node = await startNode(secretKey)
      const endpoint = libp2pEndpoint(node, network, secretKey)
      nodes.set(endpoint, node)
      // The suite expects that nothing listens at the address of a closed endpoint.
      const close = endpoint.close.bind(endpoint)
      return Object.assign(endpoint, { close: () => close().then(() => node.stop()) })
    },
    async kill(endpoint) {
      for (const connection of nodes.get(endpoint).getConnections()) connection.abort(new Error('killed'))
      await endpoint.close()
    },
  }
}

function stores() {
  let current = newDirectory()
  return {
    create: (place) => sqliteLog(join(current, place)),
    // The next store opens the files as a killed process would have left them.
    crash: () => cpSync(current, (current = newDirectory()), { recursive: true }),
  }
}

endpointSuite("the program's libp2p node", endpoints, { describe, it: it.concurrent }, { timeFactor: TIME_FACTOR })
logStoreSuite('SQLite', stores, { describe, it })

it.concurrent('three replicas on both parts keep their data through a restart, and leave the libp2p nodes connected', async () => {
  await using stack = new AsyncDisposableStack()
  const keys = Array.from({ length: 3 }, () => generateSecretKey())
  const nodes = await Promise.all(keys.map(async (key) => stack.adopt(await startNode(key), (node) => node.stop())))
  expect(() => libp2pEndpoint(nodes[0], 'shop', keys[1])).toThrow('pass the key of the node')
  const replica = (node, i) =>
    networkOn(libp2pEndpoint(node, 'shop', keys[i]), {
      replicas: 3,
      discovery: { bootstrap: i === 0 ? [] : nodes[0].getMultiaddrs().map(String) },
      groups: { storage: (group) => sqliteLog(join(directory, `${i}-${group}`)) },
    })

  for (const round of [1, 2]) {
    const networks = (await Promise.all(nodes.map(replica))).map((network) => stack.use(network))
    const maps = networks.map((network) => network.database('shop', { retention: { entries: 16 } }).writer(defineMap('visits')))
    await Promise.all(networks.map((network) => network.ready()))
    for (let i = 0; i < 60; i++) await maps[i % 3].increment('home')
    expect(await maps[0].fetch('home')).toBe(60 * round)

    const consumer = networks[1].streams.consume(defineStream('ticks'))
    await networks[2].streams.produce(defineStream('ticks')).send(round)
    expect(await consumer.receive()).toBe(round)
    await Promise.all(networks.map((network) => network.close()))
    expect(nodes[0].getPeers()).toHaveLength(2)
  }
})

it.concurrent('the program that uses both parts counts, and ends', async () => {
  const program = start('examples/composing/own-parts.ts')
  await program.first(/^visits: 1$/m)
  expect(await program.ended).toBe(0)
})

it.concurrent.each([
  ['examples/composing/streams-node.ts', 'temperatures', false],
  ['examples/composing/collections-node.ts', 'stock', true],
])('%s answers its probes, shows in the tools, and stops at SIGTERM', { timeout: 60_000 * TIME_FACTOR }, (program, shown, isBackedUp) =>
  operate(['--conditions=@mosaik/source', program], shown, isBackedUp),
)
