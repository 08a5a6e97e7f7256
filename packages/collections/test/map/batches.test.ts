import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { defineMap } from '../../src/index.ts'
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
})
