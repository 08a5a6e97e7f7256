import { AsyncLocalStorage } from 'node:async_hooks'
import { definePubSub, defineStream } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'

const News = definePubSub('news')
const upTo = (count) => Array.from({ length: count }, (_, i) => i)

function replicas(seed) {
  const world = simWorld({ seed, latency: { min: 0.2, max: 2 } })
  const [bootstrap, logged] = [[], []]
  const log = (...args) => logged.push(args.join(' '))
  const start = async () => {
    const node = await world.node('app', { bootstrap: bootstrap.slice(0, 1), logger: { debug() {}, info() {}, warn: log, error: log } })
    bootstrap.push(...node.local.addresses)
    return node
  }
  const listen = async (definition = News) => {
    const node = await start()
    const [bus, heard] = [node.streams.pubSub(definition), []]
    bus.subscribe('>', (value) => heard.push(value))
    await world.run(node.ready())
    return { node, bus, heard }
  }
  return Object.assign(world, { start, listen, logged })
}

describe('pubSub', () => {
  it('matches patterns as NATS does, from the first message on its own node', async () => {
    await using world = replicas(1)
    const bus = (await world.start()).streams.pubSub(News)
    const heard = { a: '', 'a.*': '', 'a.>': '', '*.b': '', '*.*.c': '', 'a*': '' }
    for (const pattern in heard) bus.subscribe(pattern, (_, subject) => (heard[pattern] += `${subject} `))
    bus.subscribe('a.*', () => (heard.a += 'disposed'))[Symbol.dispose]()
    for (const subject of ['a', 'a.b', 'a.b.c', 'x.b', 'ab']) bus.publish(subject, null)
    await world.run('1s')
    expect(heard).toEqual({ a: 'a ', 'a.*': 'a.b ', 'a.>': 'a.b a.b.c ', '*.b': 'a.b x.b ', '*.*.c': 'a.b.c ', 'a*': '' })
    expect(() => bus.publish('a.*', 1)).toThrow('"a.*" has a wildcard')
    expect(() => bus.publish('a..b', 1)).toThrow('has an empty part')
    expect(() => bus.subscribe('>.a', () => {})).toThrow('continues after >')
    expect(() => bus.publish('a', new Uint8Array(2 ** 24))).toThrow('can be published')
    await world.run(bus.close())
    expect(() => bus.publish('a', 1)).toThrow('is closed')
  })

  it.each([1, 2, 3])('connects a ready node in both directions, and delivers what it sends before it closes (seed %d)', async (seed) => {
    await using world = replicas(seed)
    const all = [await world.listen(), await world.listen(), await world.listen()]
    const next = await world.listen()
    expect(next.bus.peers.value).toEqual(new Set(all.map(({ node }) => node.local.id)))
    all[2].bus.publish('room.0', -1)
    await world.run('10ms')
    expect(next.heard).toEqual([-1])
    for (const i of upTo(5_000)) next.bus.publish(`room.${i}`, i)
    await world.run(next.node.close())
    await world.run('1s')
    for (const { heard, bus } of all) expect([heard, bus.peers.value.size]).toEqual([[-1, ...upTo(5_000)], 2])
  })

  it('delays nobody for a node that has stopped, and counts what that node misses', async () => {
    await using world = replicas(1)
    const [a, b, c] = [await world.listen(), await world.listen(), await world.listen()]
    world.pause(c.node)
    for (const i of upTo(80)) {
      a.bus.publish('large', new Uint8Array(2 ** 20))
      await world.run('50ms')
      expect([a.heard.splice(0).length, b.heard.splice(0).length], `message ${i}`).toEqual([1, 1])
    }
    world.resume(c.node)
    await world.run('10s')
    expect(c.heard.length).toBeLessThan(70)
    expect([a.bus.stats.dropped, c.bus.stats.missed]).toEqual([80 - c.heard.length, 80 - c.heard.length])
  })

  it('counts the messages of a partition', async () => {
    await using world = replicas(1)
    const [a, b] = [await world.listen(), await world.listen()]
    for (const i of upTo(150)) {
      if (i === 5) world.partition(b.node)
      if (i === 90) world.heal()
      a.bus.publish('tick', i)
      await world.run('1s')
    }
    expect(b.heard.at(-1)).toBe(149)
    expect(b.bus.stats.missed).toBe(150 - b.heard.length)
    expect(world.logged).toContainEqual(expect.stringContaining('messages were missed'))
  })

  it('continues after an invalid value and a failed listener, in the context of each subscription', async () => {
    await using world = replicas(1)
    const [a, b] = [await world.listen(), await world.listen(definePubSub('news', z.number()))]
    const tenant = new AsyncLocalStorage()
    tenant.run('acme', () => b.bus.subscribe('x', () => Promise.reject(new Error(`failed for ${tenant.getStore()}`))))
    for (const value of [1, 'two', 3]) a.bus.publish('x', value)
    await world.run('1s')
    expect([b.heard, b.bus.stats.invalid]).toEqual([[1, 3], 1])
    expect(world.logged.filter((line) => line.includes('failed for acme'))).toHaveLength(2)
    expect(() => b.bus.publish('x', 'four')).toThrow('not valid for its schema')
  })
})

describe('a stream', () => {
  const Items = defineStream('items')

  it('keeps a new node unready until the waiting consumers have subscribed, but not for one that never does', async () => {
    await using world = replicas(1)
    for (const options of [{}, {}, { require: () => false }]) (await world.start()).streams.consume(Items, options)
    await world.run('10s')
    const next = await world.start()
    const producer = next.streams.produce(Items)
    await world.run('1s')
    expect(next.whyNotReady()).toEqual([expect.stringContaining('the stream items is connecting to')])
    await world.run(next.ready(), { within: '4s' })
    expect(producer.consumers).toHaveLength(2)
    ;(await world.start()).streams.consume(Items, { require: () => false })
    await world.run('1s')
    expect(next.isReady).toBe(true)
    const serving = await world.start()
    await world.run(serving.ready())
    serving.streams.produce(Items)
    expect(serving.isReady).toBe(true)
  })

  it('reports the consumers beyond 64 filters as offline, until there is room', async () => {
    await using world = replicas(1)
    ;(await world.start()).streams.produce(Items)
    const { streams } = await world.start()
    const rooms = upTo(66).map((room) => streams.consume(Items, { where: { room } }))
    await world.run('10m')
    const { true: online, false: offline } = Object.groupBy(rooms, ({ isOnline }) => isOnline)
    expect([offline.length, world.logged[0]]).toEqual([2, expect.stringContaining('use streams.pubSub')])
    await world.run(Promise.all([online[0].close(), online[1].close(), ...offline.map((room) => room.when.online())]))
  })
})
