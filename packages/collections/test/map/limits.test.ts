import { seededPrng } from '@mosaik/core'
import { describe, expect, it } from 'vitest'
import { defineMap } from '../../src/index.ts'
import { COPIES_PER_NODE } from '../forms.ts'
import { CollectionWorld } from '../group/world.ts'
import { alone, brief, collected, counted, fork, Numbers, trio } from './maps.ts'

const bounded = (limits) => defineMap('numbers', undefined, { consensus: { preset: 'fast', recoveryTimeout: '5s' }, ...limits })
const keysOf = (map) => [...map.keys()].join(' ')
const entriesOf = (keys) => keys.split(' ').map((key) => [key, 1])

describe('a Map with limits', () => {
  it('keeps the latest writes of every kind, also on a member that starts from a snapshot', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('latest')
    const open = async () => (await world.node()).collections.writer(bounded({ maxEntries: 8 }), { retention: { entries: 16 } })
    const [maps, model, prng] = [[await open()], new Set(), seededPrng('latest')]
    for (let i = 0; i < 400; i++) {
      if (i === 200) await world.together(maps[0], (maps[1] = await open()))
      const [key, map, kind] = [`k${prng.uint32() % 20}`, maps[i % maps.length], prng.uint32() % 6]
      const writes = [
        () => map.remove(key),
        () => map.expire(key, '1h'),
        () => map.insert(key, i),
        () => map.increment(key),
        () => map.update(key, () => i),
        () => map.extend([[key, i]], { ttl: '1h' }),
      ]
      await world.run(writes[kind]())
      if (model.delete(key) ? kind > 0 : kind > 1) model.add(key)
      if (model.size > 8) model.delete([...model][0])
      expect(new Set(map.keys())).toEqual(model)
    }
    expect(counted(world.nodes[1], 'syncs_started')).toBeGreaterThan(0)
  })

  it(
    'stays within maxBytes when it is offered ten times as much, and evicts nothing for an oversized entry',
    { tags: ['slow'] },
    async () => {
      await using world = new CollectionWorld('bytes')
      const { collections } = await world.node()
      const map = collections.writer(bounded({ maxBytes: 100_000 }))
      for (let i = 0; i < 1_000; i++) {
        await world.run(map.insert(i, 'x'.repeat(2 * i), i % 2 ? { ttl: '1h' } : {}))
        expect(collections.describe()[0].bytes).toBeLessThanOrEqual(100_000)
      }
      expect(collections.describe()[0].bytes).toBeGreaterThan(97_000)
      const before = keysOf(map)
      await world.run(map.insert(-1, 'x'.repeat(99_900)))
      expect(keysOf(map)).toBe(before)
    },
  )

  it('reports evictions as expiries, from which a watch can continue', async () => {
    await using world = new CollectionWorld('watch')
    const node = await world.node()
    const map = node.collections.writer(bounded({ maxEntries: 2 }))
    const { version } = await world.run(map.extend(entriesOf('b a')))
    const [events, changes] = [collected(map.watch({ since: version })), collected(map.changes())]
    await world.run(Promise.all([map.insert('c', 1), map.extend(entriesOf('d e f'))]))
    await world.pass(10)
    expect(events.map(brief)).toEqual(['expire b:1>-', 'write c:->1', 'expire a:1>- c:1>-', 'write e:->1 f:->1'])
    expect(changes.map(({ method, key = '' }) => method + key).join()).toBe('insertc,removeb,extend,removea,removec,removed')
    const resumed = events.map((event) => collected(map.watch({ since: JSON.parse(JSON.stringify(event.version)) })))
    await world.pass(10)
    expect(resumed).toEqual(events.map((_, i) => events.slice(i + 1)))
    expect([counted(node, 'map_evicted'), counted(node, 'map_expired')]).toEqual([4 * COPIES_PER_NODE, 0])
  })

  it('takes a limit that a release adds, in steps, and keeps it until a release lifts it', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('release')
    const { collections } = await world.node()
    const old = collections.writer(Numbers)
    const { version } = await world.run(old.extend(Array.from({ length: 20_000 }, (_, i) => [`${10_000 + i}`, i])))
    const events = collected(old.watch({ since: version }))
    await world.run(collections.writer(bounded({ maxEntries: 3 })).insert('0', 1))
    await world.pass(100)
    expect(keysOf(old)).toBe('0 29998 29999')
    expect(Math.max(...events.map(({ entries }) => entries.length))).toBeLessThan(5_000)
    await world.run(old.insert('a', 1))
    expect(keysOf(old)).toBe('0 29999 a')
    await world.run(collections.writer(bounded({ maxEntries: Infinity })).insert('b', 1))
    expect(keysOf(old)).toBe('0 29999 a b')
  })

  it('evicts alike on all members after a merge, and revives no evicted entry', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('merge')
    const three = await trio(world)
    const [a, , c] = three.nodes.map(({ collections }) => collections.writer(bounded({ maxEntries: 4 })))
    await world.run(a.extend(entriesOf('z y x w'), { ttl: '1h' }))
    const heal = await fork(world, three)
    await world.run(Promise.all([a.extend(entriesOf('a b')), c.increment('c')]))
    await heal()
    expect(three.maps.map(keysOf)).toEqual(Array(3).fill('a b c w'))
    expect([a.ttlOf('x'), counted(three.nodes[0], 'displaced')]).toEqual([undefined, 0])
    await world.run(c.insert('d', 1))
    await world.level(c, ...three.maps)
    expect(three.maps.map(keysOf)).toEqual(Array(3).fill('a b c d'))
  })

  it.each([{ maxEntries: 0 }, { maxEntries: 1.5 }, { maxBytes: 64 }, { maxBytes: '1MiB' }])('refuses %j', (limits) => {
    expect(() => bounded(limits)).toThrow(Object.keys(limits)[0])
  })
})

describe('ttlOf', () => {
  it('counts down on every member, and to 0 on one that is cut off', async () => {
    await using world = new CollectionWorld('ttlOf')
    const { nodes, maps } = await trio(world)
    await world.run(Promise.all([maps[1].insert('a', 1, { ttl: '4s' }), maps[1].insert('b', 1)]))
    expect(['a', 'b', 'c'].map((key) => maps[1].ttlOf(key))).toEqual([expect.closeTo(4_000, -2), undefined, undefined])
    await world.pass(1_234)
    for (const map of maps) expect(map.ttlOf('a')).toBeCloseTo(2_766, -2)
    world.partition(nodes[2])
    await world.pass(3_000)
    expect(maps.map((map) => map.ttlOf('a'))).toEqual([undefined, undefined, 0])
  })
})

describe('when.current', () => {
  it('waits for the acknowledged writes, and fails at its timeout without a majority', async () => {
    await using world = new CollectionWorld('current')
    const { nodes, maps } = await trio(world)
    const heal = world.partition(nodes[2])
    await world.run(maps[0].insert('a', 1))
    await expect(world.run(maps[2].when.current({ timeout: 100 }))).rejects.toMatchObject({ code: 'ERR_OFFLINE' })
    const read = maps[2].when.current().then(() => maps[2].get('a'))
    heal()
    expect(await world.run(read)).toBe(1)
  })

  it('rejects on a closed handle', async () => {
    await using world = new CollectionWorld('closed')
    const map = await alone(world)
    await world.run(map.close())
    await expect(map.when.current()).rejects.toMatchObject({ code: 'ERR_CLOSED' })
  })
})
