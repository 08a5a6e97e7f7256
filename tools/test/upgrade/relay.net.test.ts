import { mkdtempDisposableSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import * as current from '../../../packages/node/src/index.ts'
import { unpackPrevious } from './previous.ts'

const directory = mkdtempDisposableSync(join(tmpdir(), 'previous-'))
const previous = createRequire(import.meta.url)(unpackPrevious(directory.path)) as typeof current
afterAll(() => directory.remove())

// The copy of the previous release has no Noise, so it cannot be an end of a relayed connection. A test in
// packages/libp2p/test/relay covers ends that speak only yamux.
it('two nodes call each other through a relay of the previous release', async () => {
  const options = { listen: [], zeroConfig: 'off', logger: false } as const
  await using relay = await previous.createNetwork('mixed', { ...options, listen: ['127.0.0.1:0'], relay: { serve: true } })
  await using holder = await current.createNetwork('mixed', { ...options, relay: { servers: [relay.local.addresses[0]!] } })
  await using dialer = await current.createNetwork('mixed', options)
  const Echo = current.defineFunction<string, string>('echo')
  holder.functions.serve(Echo, (text) => text)
  const { endpoint } = holder.discovery
  await endpoint.online.until((is) => is)
  dialer.discovery.dial(...endpoint.addresses)
  const text = 'x'.repeat(500_000)
  expect(await dialer.functions.caller(Echo).call(text)).toBe(text)
  expect(endpoint.connection!(dialer.local.id)!.address).toContain('/p2p-circuit')
})
