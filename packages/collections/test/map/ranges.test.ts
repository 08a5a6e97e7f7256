import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { defineMap, type KeyRange } from '../../src/index.ts'
import { CollectionWorld, errorOf, outcome } from '../group/world.ts'
import { alone, collected } from './maps.ts'

type Key = string | number
const texts = fc.string({ unit: fc.constantFrom('a', 'b', '\0', 'ü', '\uffff', '😀'), maxLength: 5 })
const keys = fc.oneof(texts, fc.integer({ min: -40, max: 40 }), fc.constantFrom(-Infinity, Infinity, 0.5))
const ranges = fc.record(
  {
    prefix: texts.map((text) => Array.from(text).slice(0, 2).join('')),
    from: keys,
    to: keys,
    fromExclusive: fc.boolean(),
    toInclusive: fc.boolean(),
  },
  { requiredKeys: [] },
)

function compare(a: Key, b: Key): number {
  if (typeof a !== typeof b) return typeof a === 'number' ? -1 : 1
  return typeof a === 'number'
    ? Number(a > (b as number)) - Number(a < (b as number))
    : Buffer.compare(Buffer.from(a), Buffer.from(b as string))
}

function matches(key: Key, { prefix, from, to, fromExclusive, toInclusive }: KeyRange<Key>): boolean {
  if (prefix !== undefined && !(typeof key === 'string' && key.startsWith(prefix))) return false
  if (from !== undefined && (typeof from !== typeof key || compare(key, from) < Number(fromExclusive === true))) return false
  return to === undefined || (typeof to === typeof key && compare(key, to) < Number(toInclusive === true))
}

describe('a range of a Map', () => {
  it('holds the keys that satisfy all of its parts, in the order of their bytes', { tags: ['slow'] }, async () => {
    await using world = new CollectionWorld('ranges')
    const map = (await world.node()).collections.writer(defineMap<Key, number>('mixed'))
    const all = [...new Set(await fc.sample(keys, { numRuns: 4_000, seed: 1 }))].sort(compare)
    await world.run(map.extend(all.map((key) => [key, 1])))
    await fc.assert(
      fc.property(ranges, fc.nat(70), (range, limit) => {
        const found = (more: object): Key[] => Array.from(map.range({ ...range, ...more }), ([key]) => key)
        const expected = all.filter((key) => matches(key, range))
        expect(found({})).toEqual(expected)
        expect(found({ reverse: true })).toEqual(expected.toReversed())
        expect(found({ reverse: true, limit })).toEqual(expected.toReversed().slice(0, limit))
      }),
    )
    for (const range of await fc.sample(ranges, { numRuns: 30, seed: 2 })) {
      const left = all.filter((key) => !matches(key, range))
      expect((await world.run(map.removeRange(range))).result).toBe(all.length - left.length)
      expect([...map.keys()]).toEqual(left)
      await world.run(map.extend(all.map((key) => [key, 1])))
    }
  })

  it('shows the state at the call, however often it is iterated', async () => {
    await using world = new CollectionWorld('one state')
    const map = await alone(world)
    await world.run(map.extend([['a/1', 1], ['a/2', 2], ['b', 3]])) // prettier-ignore
    const [range, changes] = [map.range({ prefix: 'a/' }), collected(map.changes())]
    const { version } = await world.run(map.removeRange({ prefix: 'a/' }))
    await world.pass(1)
    for (let i = 0; i < 2; i++) expect(Object.fromEntries(range)).toEqual({ 'a/1': 1, 'a/2': 2 })
    expect(changes).toEqual([
      { type: 'write', version, method: 'remove', key: 'a/1', result: 1 },
      { type: 'write', version, method: 'remove', key: 'a/2', result: 2 },
    ])
  })

  it('is refused with other bounds, with a misspelt option in a removal, and for keys with a codec', async () => {
    await using world = new CollectionWorld('refused')
    const map = await alone(world)
    await world.run(map.insert('a', 1))
    const invalid = expect.objectContaining({ code: 'ERR_INVALID_OPTION' }) as Error
    for (const range of [
      { from: [1] },
      { to: NaN },
      { to: 1n },
      { prefix: 1 },
      { prefix: '\ud800' },
      { toInclusive: 1 },
      null,
    ] as never[]) {
      expect(() => map.range(range)).toThrow(invalid)
      expect(() => map.watch(range)).toThrow(invalid)
      expect(await outcome(map.removeRange(range))).toBe('ERR_INVALID_OPTION')
    }
    expect(() => map.range({ limit: -1 })).toThrow(invalid)
    expect(await outcome(map.removeRange(undefined as never))).toBe('ERR_INVALID_OPTION')
    expect((await errorOf(map.removeRange({ prefx: 'b' } as never))).message).toContain('no option "prefx"')
    expect((await errorOf(map.removeRange({ prefix: undefined } as never))).message).toContain('the prefix of removeRange is undefined')
    expect(map.size).toBe(1)
    const key = { encode: (text: string) => Buffer.from(text), decode: (bytes: Uint8Array) => Buffer.from(bytes).toString() }
    const coded = world.nodes[0]!.collections.writer(defineMap<string, number>('coded', { key }))
    expect(() => coded.range({ prefix: 'a' })).toThrow(invalid)
    expect(() => coded.watch({ from: 'a' })).toThrow(invalid)
    expect(await outcome(coded.removeRange({ from: 'a' }))).toBe('ERR_INVALID_OPTION')
    const events = collected(coded.watch())
    await world.run(coded.update('a', () => 1))
    await world.until(
      () => events.some(({ entries }) => entries.length > 0),
      () => 'the event',
    )
    expect(events.at(-1)?.entries).toEqual([{ key: 'a', value: 1, previous: undefined }])
  })
})
