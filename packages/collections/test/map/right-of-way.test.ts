import { describe, expect, it } from 'vitest'
import { CollectionWorld } from '../group/world.ts'
import { collected, type Numbers, trio } from './maps.ts'

/** Makes each map write once per ms, without waiting for the replies, until `work` has ended. Returns the number of writes. */
async function beside(
  world: CollectionWorld,
  maps: readonly Numbers[],
  write: (map: Numbers, i: number) => unknown,
  work: () => Promise<unknown>,
): Promise<number> {
  const writes: unknown[] = []
  let cancel = (): void => {}
  const round = (): void => {
    for (const map of maps) writes.push(write(map, writes.length))
    cancel = world.sim.clock.after(1, round)
  }
  round()
  await world.pass(50)
  await world.run(work().finally(() => cancel()))
  await world.run(Promise.all(writes))
  await world.pass(100)
  return writes.length
}

describe('a transaction beside a stream of plain writes', () => {
  it('commits on every node, and no increment is lost', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('increments')
    const { maps } = await trio(world)
    const updates = () => Promise.all([...maps, ...maps].map((map) => map.update('n', (n = 0) => n + 1e6, { timeout: '1s' })))
    const count = await beside(world, maps, (map) => map.increment('n'), updates)
    expect(maps[0].get('n')).toBe(6e6 + count)
  })

  it('commits beside calls of set, which keep their order among the other writes', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('sets')
    const { maps } = await trio(world)
    const events = collected(maps[2].watch({ prefix: 'n' }))
    let [next, runs] = [0, 0]
    const write = (map) => Promise.all([map.set('n', next++), map.insert('next', next++), map.set('next', next++)])
    const copy = () => maps[1].transaction((tx) => tx.insert('copy', runs++ + tx.get('n')), { timeout: '1s' })
    await beside(world, [maps[0]], write, copy)
    expect(events.flatMap(({ entries }) => entries.map(({ value }) => value))).toEqual(Array.from({ length: next }, (_, i) => i))
    expect(runs).toBeLessThan(8)
  })

  it.each([0, 1] as const)('commits if it only reads the key, and the writes of node %d keep their order and values', async (writer) => {
    await using world = new CollectionWorld('order')
    const { maps } = await trio(world)
    const events = collected(maps[2].watch({ prefix: 'n' }))
    const entry: [string, number] = ['n', 0]
    const write = (map: Numbers, i: number): unknown => (i % 2 === 0 ? map.extend([Object.assign(entry, ['n', i])]) : map.insert('next', i))
    const copy = () => maps[1].transaction((tx) => tx.insert('copy', tx.get('n') ?? 0), { timeout: '1s' })
    const count = await beside(world, [maps[writer]], write, copy)
    expect(events.flatMap(({ entries }) => entries.map(({ value }) => value))).toEqual(Array.from({ length: count }, (_, i) => i))
  })

  it.each([
    ['a key that other transactions of its node read too', () => 'settings'],
    ['another key in each run', (run) => `id ${run}`],
  ])('commits if it first reads %s', { tags: ['slow'] }, async (_, keyOf) => {
    await using world = new CollectionWorld('first key')
    const { maps } = await trio(world)
    let runs = 0
    const write = (map, i) =>
      map === maps[0] ? map.increment('n') : map.transaction((tx) => tx.insert(`other ${i}`, tx.get('settings') ?? 0))
    const copy = () => maps[1].transaction((tx) => tx.insert('copy', tx.get(keyOf(runs++)) ?? tx.get('n')), { timeout: '1s' })
    await beside(world, [maps[0], maps[1]], write, copy)
    expect(runs).toBeLessThan(8)
  })

  it('commits although smaller transactions of its node read some of its keys', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('smaller')
    const { maps } = await trio(world)
    let runs = 0
    const write = (map, i) =>
      map === maps[0]
        ? Promise.all([map.increment('a'), map.increment('b')])
        : map.transaction((tx) => tx.insert(`other ${i}`, tx.get('a') ?? 0))
    const sum = () => maps[1].transaction((tx) => [runs++, tx.insert('sum', tx.get('a') + tx.get('b'))], { timeout: '1s' })
    await beside(world, [maps[0], maps[1]], write, sum)
    expect(runs).toBeLessThan(8)
  })

  it('holds the writes only briefly if it gives up', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('gives up')
    const { maps, nodes } = await trio(world)
    // A held write takes five commits' time, so the bound needs a known latency.
    for (const [i, { endpoint }] of nodes.entries()) world.sim.shapePath(endpoint, nodes[(i + 1) % 3].endpoint, { latency: 2.5 })
    let runs = 0
    let slowest = 0
    const write = async (map: Numbers): Promise<void> => {
      const began = world.sim.now
      await map.increment('n')
      slowest = Math.max(slowest, world.sim.now - began)
    }
    await beside(world, maps, write, () =>
      maps[1].transaction((tx) => ++runs < 3 && tx.insert('n', tx.get('n') ?? 0)).then(() => maps[1].insert('n', 0)),
    )
    expect([runs, slowest < 100]).toEqual([3, true])
  })
})
