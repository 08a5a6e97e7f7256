// @module-tag slow
/** A program opens one group for each tenant on demand, so a new group meets the unopened store of another. */
import { expect, it } from 'vitest'
import { defineMap, groupKey } from '../../src/index.ts'
import { ledgerOf, ordersOf, outcome, story } from './pods.ts'

const REASON = /has the data of a group with the same name, but another key.*existing: false/
const books = (tenant) => (node) => ledgerOf(node, { key: groupKey(tenant) })

it(
  'a new tenant fails its own calls, and all replicas stay ready, also one with a new volume',
  story(async ({ add, start, stop, sleep, within }) => {
    const before = await add(3, books('first'), { volume: 'v', replicas: 3 })
    await before.handles[0].execute('paid')
    await stop(...before.nodes)
    const { nodes } = await add(2, ordersOf, { volume: 'v', replicas: 3 })
    nodes.push(await start(nodes, { volume: 'new', replicas: 3 }))
    await ordersOf(nodes[2]).set('hat', 1)
    await Promise.all(nodes.map((node) => node.ready()))

    const [group] = nodes.slice(0, 2).map(books('second'))
    const call = group.execute('paid').catch((error) => error)
    await sleep(1_000)
    const declined = books('second')(nodes[2])
    await sleep(1_000)
    expect(await within(40_000, () => nodes.some(({ isReady }) => !isReady))).toBe(false)
    await Promise.all(nodes.map((node) => node.ready()))
    expect(await call).toMatchObject({ code: 'ERR_OFFLINE', message: expect.stringMatching(REASON) })
    await expect(group.query(null, { consistency: 'weak' })).rejects.toThrow(REASON)
    await expect(declined.query(null, { consistency: 'weak' })).rejects.toThrow('has not caught up')

    nodes.forEach(books('first'))
    expect(await outcome(group.execute('paid'))).toBe('ok')
  }),
)

it(
  'a mistyped key keeps a starting node unready, although the program has first awaited another group',
  story(async ({ start, stop, within }) => {
    const before = await start([], { volume: 'a' })
    await books('key')(before).execute('paid')
    await stop(before)
    const node = await start([], { volume: 'a' })
    await ordersOf(node).set('hat', 1)
    books('kye')(node)
    expect(await within(40_000, () => node.isReady)).toBe(false)
  }),
)

it(
  'a collection with another secret shows no empty state on a node that was ready without groups',
  story(async ({ start, stop, sleep }) => {
    const wages = (node, secret) => node.collections.writer(defineMap('wages', undefined, { secret }))
    const before = await start([], { volume: 'a' })
    await wages(before, 'key').set('ann', 100)
    await stop(before)
    const node = await start([], { volume: 'a' })
    await node.ready()
    const mistyped = wages(node, 'kye')
    await sleep(1_000)
    expect(node.isReady).toBe(true)
    expect(() => mistyped.get('ann')).toThrow(REASON)
  }),
)

it(
  'ready() waits for a tenant that already runs on another node',
  story(async ({ world, start, stop }) => {
    const before = await start([], { volume: 'a' })
    await books('first')(before).execute('paid')
    await stop(before)
    const other = await start([], { volume: 'b' })
    await books('second')(other).execute('paid')
    const node = await start([other], { volume: 'a' })
    await node.ready()
    world.shapePath(node, other, { latency: 200 })
    const group = books('second')(node)
    await node.ready()
    expect((await group.query(null, { consistency: 'weak' })).result).toEqual(['paid'])
  }),
)
