// @module-tag slow
/** A capacity and other settings are part of a standalone collection's group id, so a release that changes one would start empty. */
import { expect, it } from 'vitest'
import { defineMap, definePriorityQueue } from '../../src/index.ts'
import { story } from './pods.ts'

const bidsOf = (node, options) => node.collections.writer(definePriorityQueue('bids', {}, options))

it.each([
  [{ capacity: 10 }, { capacity: 20 }, 'set capacity to 10 (now 20)'],
  [{}, { capacity: 20 }, 'remove capacity (now 20)'],
  [{ capacity: 10 }, { consensus: 'fast' }, 'set capacity to 10 (now not set), and remove consensus.preset'],
])('a queue that was stored with %o does not start with %o', (stored, changed, remedy) =>
  story(async ({ start, stop }) => {
    const before = await start([], { volume: 'a' })
    await bidsOf(before, stored).insert(7, 'ann', 'hat')
    await stop(before)
    const mistaken = await start([], { volume: 'a' })
    bidsOf(mistaken, changed)
    await expect(mistaken.ready()).rejects.toThrow(remedy)
    await stop(mistaken)
    const corrected = await start([], { volume: 'a' })
    const bids = bidsOf(corrected, stored)
    corrected.collections.writer(defineMap('bids'))
    await corrected.ready()
    expect(bids.size).toBe(1)
  })(),
)

it.each([
  [{ capacity: 10 }, { capacity: 20 }, 'capacity: 20'],
  [{ secret: 'key' }, { secret: 'key', consensus: 'fast' }, 'consensus.preset: fast'],
])('a queue that runs with %o does not start on a younger node with %o', (running, changed, own) =>
  story(async ({ start, stop, areReady }) => {
    const old = await start()
    await bidsOf(old, running).insert(7, 'ann', 'hat')
    const fresh = await start([old])
    const bids = bidsOf(fresh, changed)
    expect(await areReady([fresh], 40_000)).toBe(false)
    expect(fresh.whyNotReady().join()).toMatch(new RegExp(`${old.local.id} has it open with other settings.*this one has ${own};`))
    expect(() => bids.size).toThrow('other settings')
    await stop(old)
    expect(await areReady([fresh])).toBe(true)
  })(),
)

it(
  'a stuck rollout stays stuck while the old replicas are replaced by younger ones',
  story(async ({ start, stop, areReady }) => {
    const old = await start()
    await bidsOf(old, { capacity: 10 }).insert(7, 'ann', 'hat')
    const stuck = await start([old])
    bidsOf(stuck, { capacity: 20 })
    expect(await areReady([stuck], 5_000)).toBe(false)
    const replacement = await start([old, stuck])
    const bids = bidsOf(replacement, { capacity: 10 })
    await replacement.ready()
    await stop(old)
    expect([await areReady([stuck], 40_000), bids.size]).toEqual([false, 1])
  }),
)

it(
  'the oldest of several new nodes starts the queue, also with a member that would rather start it itself',
  story(async ({ start, sleep, areReady }) => {
    const nodes = []
    for (const options of [{}, {}, { volume: 'a' }]) nodes.push(await start(nodes, options).finally(() => sleep(300)))
    nodes.forEach((node, i) => bidsOf(node, { capacity: i === 1 ? 20 : 10 }))
    expect(await areReady([nodes[0], nodes[2]])).toBe(true)
    expect(nodes[1].isReady).toBe(false)
  }),
)

it(
  'another version, another kind, a database of that name, or existing: false starts beside the queue',
  story(async ({ start, areReady }) => {
    const old = await start()
    await bidsOf(old, { capacity: 10 }).insert(7, 'ann', 'hat')
    const fresh = await start([old])
    bidsOf(fresh, { capacity: 20, version: 2 })
    bidsOf(fresh, { capacity: 30, existing: false })
    fresh.collections.writer(defineMap('bids'))
    fresh.database('bids')
    expect(await areReady([fresh])).toBe(true)
  }),
)

it.each([
  [{ secret: 'key' }, { secret: 'key' }],
  [{ secret: 'key' }, { secret: 'key', consensus: 'fast' }],
  [
    { secret: 'key', consensus: 'fast' },
    { secret: 'key', consensus: 'fast' },
  ],
])('beside a Map with %o, whose kind is not published, a queue of that name starts with %o', (ofMap, ofQueue) =>
  story(async ({ start, areReady }) => {
    const old = await start()
    await old.collections.writer(defineMap('bids', {}, ofMap)).set('ann', 7)
    await old.database('bids', { secret: 'key' }).ready()
    const fresh = await start([old])
    bidsOf(fresh, ofQueue)
    expect(await areReady([fresh])).toBe(true)
  })(),
)
