import { inspect } from 'node:util'
import { silentLogger, uniqueId } from '@mosaik/core'
import { createNetwork, defineMap } from '@mosaik/node'
import type { Network, NetworkSecret } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { expect, it } from 'vitest'

const [OLD, NEW] = ['canary-4f1c9a7e52d8b3e6', 'canary-0b6d2e91c7a4f358']
const Stock = defineMap<string, number>('stock')
const logger = { ...silentLogger }
const warningsOf = (network: Network) => network.discovery.endpoint.warnings!()

it('rolling releases close a network and rotate its secret without losing state', { tags: ['slow'] }, async () => {
  await using world = simWorld({ seed: 1 })
  await world.run(async () => {
    const replicas: Network[] = []
    const start = async (secret: NetworkSecret) => {
      const network = await world.node('shop', { secret, discovery: { bootstrap: replicas.flatMap(({ local }) => local.addresses) } })
      replicas.push(network)
      const stock = network.collections.writer(Stock)
      await stock.when.online()
      return stock
    }
    for (const key of ['a', 'b', 'c']) await (await start(false)).insert(key, 1)
    let size = 3
    for (const secret of [[OLD, false], OLD, [NEW, OLD], NEW] satisfies NetworkSecret[]) {
      for (let i = 0; i < 3; i++) {
        const stock = await start(secret)
        await stock.insert(`key ${size}`, 1)
        expect(stock.size).toBe(++size)
        await replicas.shift()!.close()
      }
    }
    for (const secret of [false, OLD] as const) {
      const late = await world.node('shop', { secret })
      await expect(late.discovery.syncWith(replicas[0]!.local.addresses[0]!)).rejects.toMatchObject({ code: 'ERR_DIFFERENT_NETWORK' })
    }
  })
})

it('a node without the secret stays alone, and each side warns once in ten minutes', async () => {
  await using world = simWorld({ seed: 1 })
  const member = await world.node('shop', { secret: NEW, logger })
  const stranger = await world.node('shop', { logger, discovery: { bootstrap: member.local.addresses } })
  await world.run('9m')
  expect([member, stranger].map(({ discovery }) => discovery.catalog.value.size)).toEqual([0, 0])
  expect(warningsOf(member)).toMatchObject([{ count: 1, text: expect.stringContaining(`${stranger.local.id} has no network secret`) }])
  expect(warningsOf(stranger)).toMatchObject([{ count: 1, text: expect.stringContaining(`${member.local.id} requires a network secret`) }])
  await world.run('3m')
  expect(warningsOf(member)).toMatchObject([{ count: 2 }])
})

it('a private DHT returns records only to nodes with the secret', async () => {
  await using world = simWorld({ seed: 1 })
  const server = await world.endpoint('shop', { secret: NEW })
  const key = uniqueId('key')
  await (await server.rendezvous.join({ kind: 'private', bootstrap: [], serve: true })).provide(key)
  const find = async (secret: NetworkSecret): Promise<string[]> => {
    const { rendezvous } = await world.endpoint('shop', { secret })
    for await (const found of (await rendezvous.join({ kind: 'private', bootstrap: server.addresses, serve: false })).find(key))
      return [...found]
    return []
  }
  expect(await world.run(() => Promise.all([find(NEW), find(OLD), find(false)]))).toEqual([server.addresses, [], []])
})

it.each<[NetworkSecret, readonly string[]]>([
  [NEW, []],
  [false, []],
  ['password', ['shorter than 16 bytes']],
  [[NEW, false], ['the network is still open']],
])('the secret %j warns of %j', async (secret, texts) => {
  await using world = simWorld({ seed: 1 })
  expect(warningsOf(await world.node('shop', { secret, logger }))).toMatchObject(
    texts.map((text) => ({ text: expect.stringContaining(text) })),
  )
})

it.each<[unknown, string]>([
  [undefined, 'secret is undefined'],
  [null, 'secret is null'],
  ['', 'secret is empty'],
  [new Uint8Array(), 'secret is empty'],
  [[], 'secret is "0 items"'],
  [[NEW, undefined], 'secret[1] is undefined'],
  [['', NEW], 'secret[0] is empty'],
  [Object.assign([NEW], { length: 2 }), 'secret[1] is undefined'],
  [[NEW, OLD, false], 'secret is "3 items"'],
  [{ current: NEW }, 'secret is of type object'],
  [true, 'secret is of type boolean'],
])('the secret %j is refused without being shown', async (secret, message) => {
  const error = await createNetwork('shop', { listen: [], secret: secret as NetworkSecret }).catch((thrown: unknown) => thrown)
  expect(error).toMatchObject({ code: 'ERR_INVALID_OPTION', message: expect.stringContaining(message) })
  expect(inspect(error, { depth: null, showHidden: true })).not.toContain('canary')
})
