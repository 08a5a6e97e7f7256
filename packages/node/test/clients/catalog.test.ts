import { expect, it, onTestFinished } from 'vitest'
import { createTicket, defineFunction, defineMap, defineStream, type Network, networkOn, secretKey } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

const Log = defineMap<string, number>('log')
const Echo = defineFunction<number, number>('echo')
const Ticks = defineStream<number>('ticks')
const entryAt = (node: Network, peer: Network) => node.discovery.catalog.value.get(peer.local.id)

async function service() {
  const world = simWorld({ seed: 'catalog' })
  onTestFinished(() => world.close())
  const replica = await networkOn(await world.endpoint('net'), { replicas: 1 })
  const bootstrap = replica.local.addresses
  const bystander = await networkOn(await world.endpoint('net'), { discovery: { bootstrap } })
  replica.functions.serve(Echo, (n) => n)
  await world.run(replica.database('shop').writer(Log).set('a', 0))
  const start = async (discovery = {}, endpoint = {}) => {
    const client = await networkOn(await world.endpoint('net', endpoint), { client: true, discovery: { bootstrap, ...discovery } })
    await world.run(client.database('shop').writer(Log).set('a', 1))
    return client
  }
  return { world, replica, bystander, start }
}

it('lists a script at its replica while it runs, and leaves no trace of it elsewhere', async () => {
  const { world, replica, bystander, start } = await service()
  const script = await start()
  expect(entryAt(replica, script)?.signed).toBe(true)
  script.discovery.addTicket(createTicket('pass', 'word'))
  await world.run(script.functions.caller(Echo).call(1))
  await world.run('1s')
  replica.discovery.clearUnsigned()
  expect(entryAt(replica, script)?.tickets).toHaveLength(1)
  await world.run(bystander.discovery.syncWith(replica.local.id))
  expect(entryAt(bystander, script)).toBeUndefined()
  const exported = script.discovery.exportMe()
  await world.run(script.close())
  await world.run('1s')
  expect(entryAt(replica, script)).toBeUndefined()
  expect(bystander.discovery.feed(exported)).toBe(true) // a stored departure would refuse it
})

it('lists a client everywhere after three seconds, without a gap at its replica', { tags: ['slow'] }, async () => {
  const { world, replica, bystander, start } = await service()
  const [client, quiet] = [await start(), await start({ announceAfter: '60m' })]
  const gone = replica.discovery.catalog.until((catalog) => !catalog.has(client.local.id)).then(() => world.now)
  await world.run('3s')
  expect(entryAt(bystander, client)).toBeDefined()
  await world.run('6m')
  expect([entryAt(replica, quiet)?.signed, entryAt(bystander, quiet)]).toEqual([true, undefined])
  const closedAt = world.now
  await world.run(client.close())
  expect(await world.run(gone)).toBeGreaterThan(closedAt)
})

it.each<[string, (client: Network) => unknown]>([
  ['has a tag', (client) => client.discovery.addTags('web')],
  ['produces', (client) => client.streams.produce(Ticks)],
  ['consumes', (client) => client.streams.consume(Ticks)],
  ['serves a function', (client) => client.functions.serve(Echo, (n) => n)],
])('lists a client everywhere as soon as it %s', async (_, offer) => {
  const { world, bystander, start } = await service()
  const client = await start()
  offer(client)
  await world.run(200)
  expect(entryAt(bystander, client)).toBeDefined()
})

it('replaces the entry of an earlier run with the same key at once', async () => {
  const { world, bystander, start } = await service()
  const key = { secretKey: secretKey('script') }
  world.crash(await start({ tags: 'old' }, key))
  const client = await start({}, key)
  await world.run(200)
  expect(entryAt(bystander, client)?.hasTag('old')).toBe(false)
})
