// @module-tag slow
/** A client outlives a restore or a recovery of its replicas. */
import { describe, expect, it } from 'vitest'
import { defineMap, defineTopic, groupKey, type Network } from '../../src/index.ts'
import { DISKS, DisksAndPods } from '../disks-and-pods.ts'

const [A, B, C] = DISKS
const CLIENT = 'client'

function open(node: Network) {
  const db = node.database('shop')
  return { db, prices: db.writer(defineMap('prices')), events: db.writer(defineTopic('events'), { leaseTimeout: '1m' }) }
}

async function start(seed, opener = open) {
  const service = new DisksAndPods(seed, opener)
  await service.start(DISKS)
  await service.start([CLIENT], { client: true })
  return service
}

/** Copies all volumes. Returns the function that stops the replicas, and starts them on those copies. */
async function copyVolumes(service) {
  const { world } = service
  await world.run(2_000)
  const copies = DISKS.map((name) => ({ disk: world.disk(name), copy: world.disk(name).copy() }))
  return async () => {
    await service.stop(DISKS, 'kill')
    for (const { disk, copy } of copies) {
      for (const path of disk.paths()) disk.put(path, undefined)
      for (const path of copy.paths()) disk.put(path, copy.read(path))
    }
    await service.start(DISKS)
  }
}

async function restartAll(service) {
  await service.stop(DISKS, 'kill')
  await service.start(DISKS)
}

/** Runs `work` while the client reaches no replica. */
async function withoutClient(service, work) {
  const heal = service.world.partition(service.node(CLIENT))
  await work()
  heal()
}

async function append(service, name, from, to) {
  for (let id = from; id <= to; id++) await service.world.run(service.at(name).events.append(id))
}

const setbacksOf = ({ warnings }) => warnings.filter((line) => /^client: .*lacks entries that this client has seen/.test(line)).length

describe('after all volumes are restored, a client', () => {
  it.for([
    ['is shorter', { writes: 0 }],
    ['is longer, in another term', { writes: 30 }],
    ['is longer, in the same term', { writes: 30, isTermRepeated: true }],
  ])('warns and reloads if the log %s', async ([name, { writes, isTermRepeated }]) => {
    await using service = await start(name)
    const { world } = service
    const { prices } = service.at(CLIENT)
    await world.run(prices.set('tea', 10))
    const restore = await copyVolumes(service)
    if (isTermRepeated) await restartAll(service)
    for (let price = 11; price <= 20; price++) await world.run(prices.set('tea', price))
    const { term } = prices.group.position.value
    await withoutClient(service, async () => {
      await restore()
      // Another client makes the replicas record the changes with which a copy could continue.
      await service.start(['other client'], { client: true })
      await world.run(1_000)
      for (let i = 0; i < writes; i++) await world.run(service.at(A).prices.set('milk', i))
    })
    await world.run(prices.when.current({ timeout: '1m' }))
    expect(prices.group.position.value.term === term).toBe(isTermRepeated === true)
    expect([prices.get('tea'), setbacksOf(service)]).toEqual([10, 1])
  })

  it('rejects the calls that it had sent, and makes the others', async () => {
    await using service = await start('calls')
    const { world } = service
    const { prices } = service.at(CLIENT)
    await world.run(prices.set('tea', 10))
    const restore = await copyVolumes(service)
    for (let price = 11; price <= 20; price++) await world.run(prices.set('tea', price))
    const outcomeOf = (key) =>
      prices.set(key, 1, { timeout: '5m' }).then(
        () => 'done',
        ({ code }) => code,
      )
    const calls = []
    await withoutClient(service, async () => {
      calls.push(outcomeOf('sent'))
      await restore()
      await service.until(() => !prices.isOnline)
      calls.push(outcomeOf('held'))
    })
    expect(await world.run(Promise.all(calls))).toEqual(['ERR_UNKNOWN', 'done'])
    expect(new Set(prices.keys())).toEqual(new Set(['held', 'tea']))
  })

  it.for([
    ['is gone', 0, 'ERR_SUPERSEDED'],
    ['is another one', 10, 'ERR_SUPERSEDED'],
    ['is another one, with later ones', 30, 'ERR_SUPERSEDED'],
  ])('rejects a read whose last entry %s, and consumes the new entries', async ([name, count, code]) => {
    await using service = await start(name)
    const { world } = service
    const { events } = service.at(CLIENT)
    const consumed = []
    events.consume('billing', ({ value }) => void consumed.push(value))
    const reading = Array.fromAsync(events.read()).catch((error) => error.code)
    await append(service, CLIENT, 1, 5)
    const restore = await copyVolumes(service)
    await append(service, CLIENT, 6, 15)
    await withoutClient(service, () => restore().then(() => append(service, A, 101, 100 + count)))
    expect(await world.run(reading)).toBe(code)
    await append(service, CLIENT, 200, 200)
    await service.until(() => consumed.includes(200))
    expect(consumed.filter((id) => id > 100)).toHaveLength(count + 1)
  })

  it('rejects a read whose last entry has been replaced, and then removed by retention', async () => {
    const Events = defineTopic('events', undefined, { retention: { entries: 20 } })
    await using service = await start('retention', (node) => ({ events: node.database('shop').writer(Events) }))
    const { world } = service
    const reading = Array.fromAsync(service.at(CLIENT).events.read({ to: 45 })).catch((error) => error.code)
    await append(service, CLIENT, 1, 5)
    const restore = await copyVolumes(service)
    await append(service, CLIENT, 6, 15)
    await withoutClient(service, () => restore().then(() => append(service, A, 101, 150)))
    expect(await world.run(reading)).toBe('ERR_SUPERSEDED')
  })

  it('reads on behind an entry that the volumes have', async () => {
    await using service = await start('reads on')
    const { world } = service
    const { events, prices } = service.at(CLIENT)
    const reading = Array.fromAsync(events.read({ to: 3 }), ({ value }) => value)
    await append(service, CLIENT, 1, 2)
    const restore = await copyVolumes(service)
    for (let price = 11; price <= 20; price++) await world.run(prices.set('tea', price))
    await restore()
    await append(service, A, 3, 3)
    expect([await world.run(reading), setbacksOf(service)]).toEqual([[1, 2, 3], 1])
  })

  it("warns also for a program's own machine", async () => {
    const openCounter = (node: Network, name: string) => {
      let count = 0
      const machine = {
        name: 'counter',
        apply: () => ++count,
        query: () => count,
        snapshot: () => count,
        install: (saved) => void (count = saved),
      }
      return node.groups.join({ key: groupKey('counter'), machine, ...(name === CLIENT && { copy: false }) })
    }
    await using service = await start('own machine', openCounter)
    const add = async () => (await service.world.run(service.at(CLIENT).execute(null, { timeout: '1m' }))).reply
    await add()
    const restore = await copyVolumes(service)
    for (let i = 0; i < 10; i++) await add()
    await restore()
    await service.until(() => setbacksOf(service) === 1)
    expect(await add()).toBe(2)
  })
})

it('a client neither warns nor reloads when the replicas restart with their own volumes', async () => {
  await using service = await start('restarts')
  const { world } = service
  const { prices } = service.at(CLIENT)
  await world.run(prices.set('tea', 1))
  const changes = prices.changes()
  for (const [i, name] of DISKS.entries()) {
    await service.stop([name], i === 0 ? 'close' : 'kill')
    await service.start([name])
    await world.run(prices.set('tea', i))
    expect((await changes.next()).value.type).toBe('write')
  }
  await restartAll(service)
  await world.run(prices.set('tea', 9, { timeout: '1m' }))
  expect(setbacksOf(service)).toBe(0)
})

it("a merge after a recovery keeps a client's increments of both sides", async () => {
  await using service = await start('increments')
  const { world } = service
  const { prices } = service.at(CLIENT)
  const raise = async (times) => {
    for (let i = 0; i < times; i++) await world.run(prices.increment('balance', 1, { timeout: '2m' }))
  }
  await raise(20)
  await world.run(2_000)
  await service.stop([C], 'kill')
  await raise(80)
  await service.stop([A, B], 'kill')
  await service.launch([C, 'disk-3', 'disk-4'])
  await world.run(15_000)
  await world.run(service.at(C).db.group.recover())
  await raise(5)
  expect(prices.get('balance')).toBe(25)
  await service.start([A, B])
  await service.until(() => prices.get('balance') !== 25)
  expect(prices.get('balance')).toBe(105)
})
