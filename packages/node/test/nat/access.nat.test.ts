// The nodes run in the lab, so that a broken guard reaches no real network.
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { generateSecretKey, peerIdOf } from '@mosaik/core'
import { expect, test } from 'vitest'
import { sized, TIME_FACTOR } from '../../../../tools/test/time.ts'
import { describeInLab } from '../../../libp2p/test/nat/in-lab.ts'
import { makeLab, publicAddress } from '../../../libp2p/test/nat/lab.ts'

const STARTER = fileURLToPath(new URL('starter.ts', import.meta.url))
const SECRET = 'f3a1c07be95d4862a0c4d7e1b9528f63'
const [OWN, OTHER] = [publicAddress(1), publicAddress(2)]
const PEER = peerIdOf(generateSecretKey())
const [NEAR, FAR] = ['127.0.0.1', OTHER].map((host) => `/ip4/${host}/tcp/4002/p2p/${PEER}`)

/** Each row has options, the outcome without `secret`, and the outcome with it. `limit` is `MOSAIK_ZERO_CONFIG`, and `layers` selects `createEndpoint`. */
const TABLE = [
  [{}, 'loopback', 'beyond'],
  [{ zeroConfig: 'machine' }, 'loopback', 'beyond'],
  [{ relay: { serve: true } }, 'loopback', 'beyond'],
  [{ listen: [] }, 'nowhere', 'nowhere'],
  [{ listen: ['127.0.0.2:4001', '/memory/table'] }, 'loopback:4001', 'loopback:4001'],
  [{ bootstrap: ['localhost:4001', '127.0.0.1:4002', '[::1]:4003', NEAR, PEER] }, 'loopback:4001', 'beyond:4001'],
  [{ discovery: { dht: { bootstrap: [NEAR] } } }, 'loopback', 'beyond'],
  [{ listen: ['4001'] }, 'refused', 'beyond:4001'],
  [{ listen: ['127.0.0.1:0', `${OWN}:4001`] }, 'refused', 'beyond:4001'],
  [{ listen: ['4001'], client: true }, 'refused', 'beyond:4001'],
  [{ announce: [`/ip4/${OWN}/tcp/4002`], listen: [] }, 'refused', 'beyond'],
  [{ relay: { servers: [FAR] }, listen: [] }, 'refused', 'nowhere'],
  [{ bootstrap: ['127.0.0.1:4001', `${OTHER}:4001`] }, 'refused', 'beyond:4001'],
  [{ bootstrap: `${OWN}:4001`, listen: [] }, 'refused', 'nowhere'],
  [{ bootstrap: 'localhost.test:4001', client: true }, 'refused', 'beyond'],
  [{ bootstrap: '127.0.0.1.test:4001', client: true }, 'refused', 'beyond'],
  [{ discovery: { bootstrap: [FAR] } }, 'refused', 'beyond'],
  [{ discovery: { dht: { bootstrap: [FAR] } }, listen: [] }, 'refused', 'nowhere'],
  [{ zeroConfig: 'lan' }, 'refused', 'beyond'],
  [{ zeroConfig: 'internet', mdns: false, discovery: { dht: false } }, 'refused', 'beyond'],
  [{ mdns: true }, 'refused', 'beyond'],
  [{ discovery: { dht: 'public' } }, 'refused', 'beyond'],
  [{ zeroConfig: 'internet', limit: 'lan' }, 'refused', 'beyond'],
  [{ zeroConfig: 'internet', mdns: true, limit: 'machine' }, 'loopback', 'beyond'],
  [{ env: { MOSAIK_LISTEN: '4001' } }, 'refused', 'beyond:4001'],
  [{ env: { MOSAIK_BOOTSTRAP: `${OTHER}:4001` } }, 'refused', 'beyond:4001'],
  [{ env: { MOSAIK_ANNOUNCE: `/ip4/${OWN}/tcp/4002` } }, 'refused', 'beyond'],
  [{ env: { MOSAIK_LISTEN: '4001', MOSAIK_NETWORK_SECRET: 'none' } }, 'beyond:4001', 'beyond:4001'],
  [{ layers: {} }, 'loopback', 'beyond'],
  [{ layers: {}, listen: 4001 }, 'refused', 'beyond:4001'],
  [{ layers: {}, upnp: true }, 'refused', 'beyond'],
  [{ layers: { bootstrap: [FAR] } }, 'refused', 'beyond'],
  [{ layers: { dht: 'public' } }, 'refused', 'beyond'],
]

describeInLab('the options that lead beyond a machine', () => {
  test.each([
    ['without a secret', {}],
    ['with a secret', { secret: SECRET }],
    ...sized([], [['with a secret and false', { secret: [SECRET, false] }]]),
    ['with false', { secret: false }],
  ])('%s', { timeout: 90_000 * TIME_FACTOR }, async (_, secret) => {
    await using lab = await makeLab({ own: 'public', other: 'public' })
    const rows = JSON.stringify(TABLE.map(([options]) => ({ ...options, ...secret })))
    const [command, ...args] = [...lab.on('own'), process.execPath, '--conditions=@mosaik/source', STARTER, rows]
    const outcomes = (await promisify(execFile)(command, args)).stdout.trim().split('\n')
    expect(TABLE.map(([options], i) => [options, outcomes[i]])).toEqual(TABLE.map((row) => [row[0], row['secret' in secret ? 2 : 1]]))
  })
})
