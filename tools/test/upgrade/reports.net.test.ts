import { mkdtempDisposableSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as current from '@mosaik/node'
import { createNode } from '@mosaik/runtime'
import { createStreams } from '@mosaik/streams'
import { afterAll, expect, it } from 'vitest'
import { LOOPBACK } from '../transports.ts'
import { unpackPrevious } from './previous.ts'

const unpacked = mkdtempDisposableSync(join(tmpdir(), 'previous-'))
afterAll(() => unpacked.remove())
const previous = createRequire(import.meta.url)(unpackPrevious(unpacked.path))

it('each release reads the warnings of the other, and this one knows their reasons', async () => {
  const options = { listen: [LOOPBACK.tls], zeroConfig: 'off', logger: { debug() {}, info() {}, warn() {}, error() {} } }
  await using stranger = await current.createNetwork('mixed', { ...options, secret: 'x'.repeat(32) })
  const gone = await current.createNetwork('mixed', options)
  const bootstrap = [...stranger.local.addresses, ...gone.local.addresses]
  await gone.close()
  await using older = await previous.createNetwork('mixed', { ...options, bootstrap })
  await using newer = await current.createNetwork('mixed', { ...options, bootstrap: [...bootstrap, ...older.local.addresses] })
  await newer.discovery.syncWith(older.local.addresses[0])
  const reasonsOf = async (node) => (await current.inspect(newer, node.local.id)).warnings.map(({ reason }) => reason).sort()
  for (const node of [older, newer])
    await expect.poll(() => reasonsOf(node), { interval: 250, timeout: 20_000 }).toEqual(['no-peer', 'secret-mismatch'])
  const { warnings } = await previous.inspect(older, newer.local.id)
  expect(warnings.map(({ text }) => text).sort()).toEqual([
    expect.stringMatching(/^no connection: .* network secret/),
    expect.stringMatching(/^the bootstrap address \S+ cannot be reached/),
  ])
})

it('the previous release and a node with only streams read the reports of each other', async () => {
  const options = { listen: [LOOPBACK.tls], logger: false }
  await using older = await previous.createNetwork('mixed', options)
  await using newer = await createNode('mixed', { streams: createStreams }, { ...options, bootstrap: older.local.addresses })
  older.database('shop')
  newer.streams.produce(current.defineStream('prices'))
  expect(await previous.inspect(older, newer.local.addresses[0])).toMatchObject({ streams: [{ name: 'prices' }], groups: [] })
  expect(await current.inspect(newer, older.local.addresses[0])).toMatchObject({ streams: [], groupList: [{ name: 'shop' }] })
})
