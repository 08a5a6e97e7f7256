import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { defineMap, defineVec } from '../../src/index.ts'
import { withClients } from '../clients/kit.ts'
import { CollectionWorld, errorOf, outcome } from '../group/world.ts'
import { alone, brief, collected, Numbers, trio } from './maps.ts'

describe('set and delete', () => {
  it('of one turn are one write, in their order and with their lifetimes', async () => {
    await using world = new CollectionWorld('batch')
    const { maps } = await trio(world)
    const map = maps[1]
    await world.run(map.insert('kept', 0, { ttl: '1s' }))
    await world.level(map, maps[2])
    const changes = collected(maps[2].changes())
    const later = Promise.resolve().then(() => map.set('kept', 4))
    const results = await world.run(Promise.all([map.set('a', 1), map.set('b', 2, { ttl: '1s' }), map.delete('a'), map.delete('x'), later]))
    const [{ version }] = results
    expect(results).toEqual(Array(5).fill({ version, result: undefined }))
    expect(Object.fromEntries(map)).toEqual({ b: 2, kept: 4 })
    await world.pass(3_000)
    expect(changes.map(({ method, key }) => `${method} ${key}`)).toEqual(['insert a', 'insert b', 'remove a', 'insert kept', 'remove b'])
    expect(Object.fromEntries(maps[2])).toEqual({ kept: 4 })
  })

  it('keep their order among the other writes of their node', async () => {
    await using world = new CollectionWorld('order')
    const { nodes, maps } = await trio(world)
    const [map, second] = [maps[1], nodes[1].collections.writer(Numbers)]
    const calls = [map.set('n', 1), map.increment('n'), second.set('n', 5), map.delete('n'), map.insert('n', 7), map.set('n', 8)]
    const [, sum, , , replaced] = await world.run(Promise.all(calls))
    expect([sum.result, replaced.result, map.get('n')]).toEqual([2, undefined, 8])
  })

  it('fail alone for an invalid value or option, a value that is too large, or their own signal', async () => {
    await using world = new CollectionWorld('alone')
    const map = (await world.node()).collections.writer(defineMap('texts', { key: z.string().trim(), value: z.string() }))
    const stop = new AbortController()
    const calls = [
      map.set(' a', 'A'),
      map.set('b', 5),
      map.set('c', undefined),
      map.delete(7),
      map.set('d', 'D', { ttl: -1 }),
      map.set('e', 'E', { timeout: 'soon' }),
      map.set('f', 'F'),
      map.set('g', 'G'.repeat(20 * 2 ** 20)),
      map.set('h', 'H'),
      map.set('i', 'I', { signal: stop.signal }),
    ]
    stop.abort('stop')
    const [datum, option] = ['ERR_INVALID_DATUM', 'ERR_INVALID_OPTION']
    const codes = (await world.run(Promise.all(calls.map(outcome)))).map((code) => (/^(ERR|not)/.test(code) ? code : 'ok'))
    expect(codes).toEqual(['ok', datum, datum, datum, option, option, 'ok', 'ERR_TOO_LARGE', 'ok', 'not ours: stop'])
    expect(Object.fromEntries(map)).toEqual({ a: 'A', f: 'F', h: 'H' })
  })

  it('store a value as it was at the call, and give each failed call its own input', async () => {
    await using world = new CollectionWorld('inputs')
    const { nodes, maps } = await trio(world)
    const value = [1]
    const written = maps[1].set('a', value)
    value.push(2)
    await world.run(written)
    expect(maps[1].get('a')).toEqual([1])
    world.partition(nodes[1])
    await world.run(maps[1].when.offline())
    const errors = await world.run(Promise.all([maps[1].set('b', 2, { timeout: 100 }), maps[1].delete('c', { timeout: 100 })].map(errorOf)))
    expect(errors).toMatchObject([
      { code: 'ERR_OFFLINE', datum: ['b', 2] },
      { code: 'ERR_OFFLINE', datum: 'c' },
    ])
  })

  it('are sent before their handle closes, and end with its lease', async () => {
    await using world = new CollectionWorld('closing')
    const { maps } = await trio(world)
    const events = collected(maps[0].watch())
    await world.run(Promise.all([maps[1].set('leased', 1, { lease: true }), maps[1].set('lasting', 2)]))
    await world.run(Promise.all([maps[1].delete('lasting'), maps[1].close()]))
    await world.pass(1_000)
    expect(events.map(brief).slice(1)).toEqual(['write leased:->1 lasting:->2', 'write lasting:2>-', 'expire leased:1>-'])
    expect(await outcome(maps[1].set('late', 3))).toBe('ERR_CLOSED')
  })

  it('split a burst into batches of bounded size', async () => {
    await using world = new CollectionWorld('burst')
    const map = await alone(world)
    const results = await world.run(Promise.all(Array.from({ length: 5_000 }, (_, i) => map.set(`${i}`, i))))
    expect([map.size, new Set(results.map(({ version }) => version.index)).size]).toEqual([5_000, 5])
  })

  it.each(['replica', 'client'])('on a %s keep their order across the collections of a database', (role) =>
    withClients(async (world) => {
      const replicas = await world.replicas()
      const db = role === 'client' ? await world.client() : replicas[1]
      const [a, b, list] = [db.writer(defineMap('a')), db.writer(defineMap('b'), { copy: false }), db.writer(defineVec('list'))]
      const copy = () => db.transaction((tx) => tx.in(a).insert('copy', 0))
      const calls = [a.set(1, 1), a.set(2, 2), b.set(1, 1), b.delete(2), list.pushBack(0), a.delete(1), copy()]
      const [first, ...others] = (await Promise.all(calls)).map(({ version }) => version.index)
      expect(others.map((index) => index - first)).toEqual([0, 1, 1, 2, 3, 4])
      expect([[...a.keys()], await b.fetch(1)]).toEqual([[2, 'copy'], 1])
    })(),
  )

  it.each(['replica', 'client'])('on a %s pass the memory limit only by the writes in flight, and every delete succeeds', (role) =>
    withClients(async (world) => {
      const replica = await world.open({}, { total: 2 ** 20, heap: Infinity })
      const map = (role === 'client' ? await world.client() : replica).writer(defineMap('blobs'))
      await map.extend(Array.from({ length: 400 }, (_, i) => [`old ${i}`, 0]))
      const burst = (from) =>
        Array.from({ length: 200 }, (_, i) => [map.set(`new ${from + i}`, new Uint8Array(100_000)), map.delete(`old ${from + i}`)])
      for (const from of [0, 200]) {
        const pairs = burst(from).map((pair) => pair.map(outcome))
        const [sets, deletes] = await Promise.all([0, 1].map((at) => Promise.all(pairs.map(async (pair) => pair[at]))))
        expect(deletes.filter((code) => code.startsWith('ERR'))).toEqual([])
        expect(sets.filter((code) => code === 'ERR_FULL').length).toBeGreaterThan(from === 0 ? 150 : 199)
      }
      expect([...map.range({ prefix: 'old' })]).toEqual([])
    })(),
  )
})
