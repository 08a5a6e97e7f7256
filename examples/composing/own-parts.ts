import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import { gossipsub } from '@libp2p/gossipsub'
import { identify } from '@libp2p/identify'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import { defineMap, networkOn } from 'mosaik'
import { generateSecretKey, seedOf } from 'mosaik/core'
import { libp2pEndpoint } from './libp2p-endpoint.ts'
import { sqliteLog } from './sqlite-log.ts'

// A real program keeps its key and its directory, because a store belongs to one peer id.
const key = generateSecretKey()
using directory = mkdtempDisposableSync(`${tmpdir()}/mosaik-`)

const node = await createLibp2p({
  privateKey: await generateKeyPairFromSeed('Ed25519', seedOf(key)),
  addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
  transports: [tcp()],
  connectionEncrypters: [noise()],
  streamMuxers: [yamux()],
  services: { identify: identify(), pubsub: gossipsub() },
})

const network = await networkOn(libp2pEndpoint(node, 'my-app', key), {
  discovery: { bootstrap: process.argv.slice(2) },
  groups: { storage: (group) => sqliteLog(`${directory.path}/${group}.db`) },
})
const visits = network.database('shop').writer(defineMap<string, number>('visits'))
console.log('visits:', (await visits.increment('home')).result)

await network.close()
await node.stop()
