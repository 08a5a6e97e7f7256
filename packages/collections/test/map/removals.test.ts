import { describe, expect, it } from 'vitest'
import { COPIES_PER_NODE } from '../forms.ts'
import { CollectionWorld } from '../group/world.ts'
import { alone, brief, collected, counted, trio } from './maps.ts'

const keyOf = (n: number): string => `k${`${n}`.padStart(5, '0')}`
const entriesOf = (count: number): [string, number][] => Array.from({ length: count }, (_, n) => [keyOf(n), n])

/** Calls `look` in every iteration of the event loop, while `isDue` holds. */
function everyTurn(world: CollectionWorld, isDue: () => boolean, look: () => void): void {
  world.sim.clock.after(0, () => {
    if (!isDue()) return
    look()
    everyTurn(world, isDue, look)
  })
}

describe('a large removal from a Map', () => {
  it('lets the event loop run, and is one step for readers, watches and later writes', { tags: ['slow'] }, async () => {
    const COUNT = 40_000
    await using world = new CollectionWorld('large')
    const map = await alone(world)
    const { version } = await world.run(map.extend(entriesOf(COUNT)))
    const [all, part] = [collected(map.watch({ since: version })), collected(map.watch({ since: version, prefix: 'k0001' }))]
    const [none, changes] = [collected(map.watch({ since: version, prefix: 'k00010x' })), map.changes()[Symbol.asyncIterator]()]
    const writes = Promise.all([map.insert('a', 1), map.removeRange({ from: keyOf(15) }), map.insert(keyOf(20), 1)])
    const seen: { index: number; size: number; events: number }[] = []
    const look = (): unknown => seen.push({ index: map.version.index, size: map.size, events: all.length })
    map.group.committed.listen(() => seen.length === 0 && look() && everyTurn(world, () => all.length < 3 && seen.length < 500, look))
    const [earlier, removal, later] = await world.run(writes)
    await world.pass(100)

    expect(removal.result).toBe(COUNT - 15)
    const sizeAt = (index: number): number =>
      index < earlier.version.index ? COUNT : index < removal.version.index ? COUNT + 1 : index < later.version.index ? 16 : 17
    expect(seen.filter(({ index, size }) => size !== sizeAt(index))).toEqual([])
    expect(seen).toContainEqual({ index: expect.any(Number), size: COUNT + 1, events: 1 }) // the removal runs
    expect(seen).toContainEqual({ index: later.version.index, size: 17, events: 1 }) // the watch builds its event
    expect(all.map(({ type, entries }) => `${type} ${entries.length}`)).toEqual(['write 1', `write ${COUNT - 15}`, 'write 1'])
    expect(
      all[1]?.entries.every(({ key, value, previous }, i) => key === keyOf(15 + i) && value === undefined && previous === 15 + i),
    ).toBe(true)
    expect(part.map(brief)).toEqual(['write k00015:15>- k00016:16>- k00017:17>- k00018:18>- k00019:19>-'])
    expect(none).toEqual([])
    expect((await world.run(changes.next())).value).toEqual({ type: 'lagged', missed: COUNT - 15 + 2 - 4_096 })
    expect((await world.run(changes.next())).value).toMatchObject({ method: 'remove', key: keyOf(COUNT - 4_095), result: COUNT - 4_095 })
  })

  it(
    'keeps the writes that arrive while a watch builds a large event, and the order of overlapping reads',
    { tags: ['slow'] },
    async () => {
      await using world = new CollectionWorld('behind')
      const map = await alone(world)
      await world.run(map.extend(entriesOf(17_000)))
      const watch = map.watch()[Symbol.asyncIterator]()
      const [first, second] = [watch.next(), watch.next()]
      await world.run(Promise.all(Array.from({ length: 4_200 }, (_, n) => map.insert('a', n))))
      expect((await world.run(first)).value.entries).toHaveLength(17_000)
      expect([(await world.run(second)).value, (await world.run(watch.next())).value].map(brief)).toEqual(['write a:->0', 'write a:0>1'])
    },
  )

  it('ends a lease with one event, and its holder inserts again only the entries that nobody has removed', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('lease')
    const { nodes, maps } = await trio(world)
    const [leader, , holder] = maps
    await world.run(holder.extend(entriesOf(4_000), { lease: true }))
    await world.run(leader.removeRange({ from: keyOf(2_000) }))
    await world.level(leader, holder)
    const events = collected(leader.watch({ since: leader.version }))
    const heal = world.partition(nodes[2])
    await world.until(
      () => events.length > 0,
      () => 'the end of the lease',
    )
    expect([events[0]?.type, events[0]?.entries.length]).toEqual(['expire', 2_000])
    expect(counted(nodes[0], 'map_expired')).toBe(2_000 * COPIES_PER_NODE)
    heal()
    await world.until(
      () => leader.size >= 2_000,
      () => 'the entries',
    )
    await world.pass(2_000)
    expect([...leader]).toEqual(entriesOf(2_000))
  })
})
