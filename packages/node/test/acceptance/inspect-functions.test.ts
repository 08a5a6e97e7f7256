import { silentLogger, sleep } from '@mosaik/core'
import { defineFunction, defineStreamingFunction, inspect } from '@mosaik/node'
import type { Network } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import type { SimNodeOptions, SimWorld } from '@mosaik/node/testing'
import { expect, test } from 'vitest'

const Quote = defineFunction<string, string, string>('quote', {}, { version: 2, idempotent: true })

async function pair(world: SimWorld, options: SimNodeOptions = {}): Promise<readonly [server: Network, client: Network]> {
  const server = await world.node('net', options)
  const client = await world.node('net', { discovery: { bootstrap: server.local.addresses } })
  await world.run(Promise.all([server, client].map(({ discovery }) => discovery.catalog.until(({ size }) => size === 1))))
  return [server, client]
}

test('a report has the calls of handlers and callers, with their errors, durations and peers', async () => {
  await using world = simWorld({ seed: 'calls' })
  const [server, client] = await pair(world)
  expect(await world.run(inspect(client, server.local.id))).not.toHaveProperty('functions')
  const implementation = async (symbol: string): Promise<string> => {
    await sleep(world.clock, 100)
    if (symbol === 'ETH') return '3200'
    throw symbol === 'XYZ' ? Quote.error('unknown') : new Error('broken')
  }
  server.functions.serve(Quote, implementation, { concurrency: 7 })
  server.functions.serve(defineStreamingFunction('idle'), async function* () {})
  const [first, second] = [client.functions.caller(Quote), client.functions.caller(Quote)]
  await world.run(Promise.allSettled([first.call('ETH'), first.call('XYZ'), second.call('ETH'), second.call('')]))

  const common = { id: Quote.id, name: 'quote', version: 2, isStreaming: false, isIdempotent: true, isOnline: true, inflight: 0 }
  const total = { served: 3, failed: 1, refused: 0, errors: { ERR_APPLICATION: 1, ERR_HANDLER_FAILED: 1 } }
  const peers = ({ local }: Network): unknown => [{ peerId: local.id, total: { served: 3, failed: 1 } }]
  const { functions } = await world.run(inspect(client, server.local.id))
  expect(functions).toMatchObject([
    { ...common, role: 'handler', concurrency: 7, total, peers: peers(client) },
    { name: 'idle', isStreaming: true, version: undefined, peers: [] },
  ])
  expect(functions?.[0]?.total.durations).toEqual([{ upToMs: expect.closeTo(107.6, 0), count: 4 }])
  expect((await world.run(inspect(server, client.local.id))).functions).toMatchObject([
    { ...common, role: 'caller', total, peers: peers(server) },
  ])

  await world.run(client.close())
  await world.run(server.discovery.catalog.until(({ size }) => size === 0))
  expect((await world.run(inspect(server, server.local.id))).functions?.[0]).toMatchObject({ total, peers: [] })
})

test.each([true, false])('a report holds nothing of a call itself; names shown: %s', async (names) => {
  await using world = simWorld({ seed: 'private' })
  const [server, client] = await pair(world, { logger: { ...silentLogger }, discovery: { about: { names } } })
  server.functions.serve(Quote, (input, { metadata }) => {
    if (input === 'private-1') return 'private-result'
    throw input === 'private-2' ? Quote.error('private-error') : new Error(`cannot quote ${input} for ${metadata['user']}`)
  })
  const quote = client.functions.caller(Quote)
  const options = { key: 'private-key', metadata: { user: 'private-user' } }
  await world.run(Promise.allSettled([1, 2, 3].map((n) => quote.call(`private-${n}`, options))))
  const report = await world.run(inspect(client, server.local.id))
  expect(report.warnings.map(({ text }) => text)).toEqual([
    `function ${names ? 'quote' : '…'} failed in a call from ${client.local.id}: (details in the node's log)`,
  ])
  expect(JSON.stringify([report, await world.run(inspect(server, client.local.id))])).not.toContain('private')
  expect(JSON.stringify(report).includes('quote')).toBe(names)
})

test('a node with 4 096 functions reports the busiest, with rates', { tags: ['slow'] }, async () => {
  await using world = simWorld({ seed: 'many' })
  const [server, client] = await pair(world)
  const all = Array.from({ length: 4_096 }, (_, i) => defineFunction(`function-${i}`))
  for (const each of all) server.functions.serve(each, () => {})
  const last = client.functions.caller(all[4_095]!)
  await world.run(last.call())
  const measured = inspect(client, server.local.id, { measure: '2s' })
  await world.run('500ms')
  await world.run(Promise.all(Array.from({ length: 10 }, () => last.call())))
  const { functions, omitted } = await world.run(measured)
  expect([functions?.length, omitted]).toEqual([256, { functions: 3_840 }])
  expect(functions?.[0]).toMatchObject({ name: 'function-4095', rate: { served: expect.closeTo(5, 0) } })
})
