import { runInNewContext } from 'node:vm'
import { canonical } from '@mosaik/core'
import type { CanonicalValue, Codec } from '@mosaik/core'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { z } from 'zod'
import { cellMachine, mapMachine, onceMachine, priorityQueueMachine, setMachine, vecMachine } from '../../src/kinds/machines.ts'
import type { CollectionMachine } from '../../src/kinds/machines.ts'
import { hexOf, id, TestCopy } from './kit.ts'

const machines: Readonly<Record<string, () => CollectionMachine<unknown>>> = {
  map: () => mapMachine({ id }),
  'map of numbers': () => mapMachine({ id }, { key: z.string(), value: z.number() }),
  set: () => setMachine({ id }),
  vec: () => vecMachine({ id }),
  cell: () => cellMachine({ id }),
  once: () => onceMachine({ id }),
  queue: () => priorityQueueMachine({ id, capacity: 3 }),
}
/** Machines whose schemas reject every value. */
const STRICT: Readonly<Record<string, () => CollectionMachine<unknown>>> = {
  map: () => mapMachine({ id }, { key: z.never(), value: z.never() }),
  'map of numbers': () => mapMachine({ id }, { key: z.never(), value: z.never() }),
  set: () => setMachine({ id }, z.never()),
  vec: () => vecMachine({ id }, z.never()),
  cell: () => cellMachine({ id }, z.never()),
  once: () => onceMachine({ id }, z.never()),
  queue: () => priorityQueueMachine({ id, capacity: 3 }, { priority: z.never(), key: z.never(), value: z.never() }),
}
const FIRST: Readonly<Record<string, readonly [string, ...unknown[]]>> = {
  map: ['insert', 'a', 1],
  'map of numbers': ['insert', 'a', 1],
  set: ['insert', 'a'],
  vec: ['pushBack', 'a'],
  cell: ['write', 1],
  once: ['write', 1],
  queue: ['insert', 1, 'a', 1],
}
const METHODS = ['insert', 'extend', 'remove', 'removeMany', 'compareExchange', 'clear', 'write', 'pushBack', 'set', 'swap', 'truncate', 'removeRange', 'updatePriority', 'toString', '', '__proto__'] // prettier-ignore
const data: fc.Arbitrary<CanonicalValue> = fc.oneof(
  fc.constantFrom<CanonicalValue[]>(
    null,
    NaN,
    1,
    -1,
    1n,
    'a',
    [],
    [[]],
    [1, 2],
    [['a', 1]],
    [['a', 1, 2, 3]],
    {},
    new Uint8Array(),
    new Date(1),
  ),
  fc.array(fc.constantFrom<CanonicalValue[]>('a', 1, NaN, [1], ['a', 1]), { maxLength: 4 }),
)

describe.each(Object.keys(machines))('%s', (kind) => {
  const create = machines[kind] as () => CollectionMachine<unknown>

  /**
   * Applies arbitrary bytes. Unless they are refused, they must have a result and leave a state that survives a
   * snapshot. The outcome must not depend on the schemas.
   */
  function deliver(bytes: Uint8Array): void {
    const [replica, strict] = [new TestCopy(create()), new TestCopy((STRICT[kind] as () => CollectionMachine<unknown>)())]
    const first = replica.encode(...(FIRST[kind] as [string]))
    for (const each of [replica, strict]) each.deliver(first)
    const [before, told] = [hexOf(replica.items()), replica.writes.length]
    const reply = replica.deliver(bytes)
    expect(strict.deliver(bytes)).toEqual(reply)
    expect(hexOf(strict.items())).toEqual(hexOf(replica.items()))
    if ('refused' in reply) {
      expect(hexOf(replica.items())).toEqual(before)
      expect(replica.writes).toHaveLength(told)
      return
    }
    const other = new TestCopy(create())
    other.install(replica.items())
    expect(hexOf(other.items())).toEqual(hexOf(replica.items()))
    expect(other.dropped).toBe(0)
  }

  test('arbitrary bytes that are not a command are refused and change nothing', { tags: ['slow'] }, async () => {
    await fc.assert(fc.property(fc.uint8Array({ maxLength: 30 }), deliver), { numRuns: 300 })
    await fc.assert(fc.property(fc.constantFrom(...METHODS), fc.array(data, { maxLength: 4 }), (method, args) => deliver(canonical([method, ...args]))), { numRuns: 300 }) // prettier-ignore
  })

  test('a command with one byte changed is refused, or is another valid command', () => {
    const bytes = new TestCopy(create()).encode(...(FIRST[kind] as [string]))
    for (let i = 0; i < bytes.length; i++) {
      for (const change of [1, 0x20, 0x80, 0xff]) deliver(bytes.with(i, (bytes[i] as number) ^ change))
      deliver(bytes.slice(0, i))
    }
  })

  test('malformed snapshot items are left out and counted, and the rest are kept', () => {
    const replica = new TestCopy(create())
    const junk = [[0xff], [0x7a, 1], [0x6e], [0x63, 0xff]].map((key) => [Uint8Array.from(key), Uint8Array.of(0xff)] as const)
    replica.install(junk)
    expect(replica.dropped).toBe(junk.length)
    expect(replica.items()).toEqual([])
    replica.write(...(FIRST[kind] as [string]))
    const items = replica.items()
    replica.install([...items, ...junk])
    expect(hexOf(replica.items())).toEqual(hexOf(items))
  })

  test.each([undefined, () => 1, Symbol('x'), [undefined], '\ud800', new (class Point {})(), 2n ** 600n])(
    '%s is no value, and nothing is sent',
    (value) => {
      const { method, args } = { method: FIRST[kind]?.[0] as string, args: FIRST[kind]?.slice(1) as unknown[] }
      const replica = new TestCopy(create())
      expect(() => replica.encode(method, ...args.with(-1, value))).toThrow(expect.objectContaining({ code: 'ERR_INVALID_DATUM' }) as Error)
    },
  )
})

test('the error for a value that cannot be stored names its argument and path', () => {
  const map = new TestCopy(mapMachine({ id }))
  const refused = (message: string): Error => expect.objectContaining({ code: 'ERR_INVALID_DATUM', message }) as Error
  expect(() => map.encode('insert', 'a', { total: Promise.resolve(1) })).toThrow(refused('cannot be stored: value.total is a Promise'))
  expect(() => map.encode('insert', 'a')).toThrow(refused('cannot be stored: value is undefined'))
  expect(() => map.encode('insert', [() => 1], 1)).toThrow(refused('cannot be stored: key[0] is a function'))
  expect(() => map.encode('extend', [['a', 1], ['b', [undefined]]])).toThrow(refused('cannot be stored: entries[1][1][0] is undefined')) // prettier-ignore
})

test('keys and values may be objects of a class or of another realm', () => {
  class Point {
    readonly x = 1
    readonly y = undefined
  }
  const foreign = runInNewContext('({ x: 1 })') as object
  const [map, vec] = [new TestCopy(mapMachine({ id })), new TestCopy(vecMachine({ id }))]
  map.write('insert', new Point(), foreign)
  for (const key of [new Point(), foreign, { x: 1 }]) expect(map.state.get(key)).toStrictEqual({ x: 1 })
  expect(map.write('compareExchange', foreign, new Point(), 5)).toBe(true)
  vec.write('pushBack', new Point())
  expect([vec.state.indexOf(foreign), vec.state.includes(new Point())]).toEqual([0, true])
})

test('NaN can be a value, but not a key, an element or a priority', () => {
  const refused = expect.objectContaining({ code: 'ERR_INVALID_DATUM' }) as Error
  expect(() => new TestCopy(mapMachine({ id })).encode('insert', NaN, 1)).toThrow(refused)
  expect(() => new TestCopy(setMachine({ id })).encode('extend', [1, NaN])).toThrow(refused)
  expect(() => new TestCopy(priorityQueueMachine({ id })).encode('insert', NaN, 'a', 1)).toThrow(refused)
  expect(() => new TestCopy(priorityQueueMachine({ id })).encode('removeRange', { from: NaN })).toThrow(refused)
  const cell = new TestCopy(cellMachine({ id }))
  cell.write('write', NaN)
  expect(cell.write('compareExchange', NaN, 1)).toBe(true)
})

test('reading an invalid key finds nothing', () => {
  const map = mapMachine({ id }).state
  expect([map.get(NaN), map.has(() => 1), map.get(undefined), map.has('\ud800')]).toEqual([undefined, false, undefined, false])
})

describe('schemas', () => {
  const types = { key: z.string().max(3), value: z.object({ n: z.number() }) }

  test('a value that does not fit is refused before it is sent, and the error carries it', () => {
    const replica = new TestCopy(mapMachine<string, { n: number }>({ id }, types))
    expect(() => replica.encode('insert', 'a', { n: '1' })).toThrow(
      expect.objectContaining({ code: 'ERR_INVALID_DATUM', datum: { n: '1' } }) as Error,
    )
    expect(() => replica.encode('insert', 'long', { n: 1 })).toThrow(expect.objectContaining({ datum: 'long' }) as Error)
    expect(() =>
      replica.encode('extend', [
        ['a', { n: 1 }],
        ['b', 1],
      ]),
    ).toThrow(expect.objectContaining({ datum: 1 }) as Error)
    expect(() => replica.encode('compareExchange', 'a', undefined, 5)).toThrow(expect.objectContaining({ datum: 5 }) as Error)
  })

  test('the output of the schema is sent', () => {
    const replica = new TestCopy(mapMachine({ id }, { value: z.object({ n: z.number(), m: z.number().default(7) }) }))
    replica.write('insert', 'a', { n: 1, more: true })
    expect(replica.state.get('a')).toEqual({ n: 1, m: 7 })
  })

  test('a refusal does not depend on the schema, and a batch is atomic', () => {
    const [loose, strict] = [new TestCopy(mapMachine({ id })), new TestCopy(mapMachine<string, { n: number }>({ id }, types))]
    for (const replica of [loose, strict]) replica.deliver(loose.encode('insert', 'a', { n: 1 }))
    const bytes = canonical(['extend', [['b', { n: 2 }], [NaN, { n: 3 }]]]) // prettier-ignore
    expect(strict.deliver(bytes)).toEqual({ refused: expect.stringContaining('NaN') as string })
    expect(loose.deliver(bytes)).toEqual(strict.deliver(bytes))
    expect([...strict.state]).toEqual([['a', { n: 1 }]])
    expect([strict.writes.length, strict.misfits.length]).toEqual([1, 0])
  })

  test('a value with extra fields is stored unchanged, as on every other member', () => {
    const [loose, strict] = [new TestCopy(mapMachine({ id })), new TestCopy(mapMachine({ id }, types))]
    const bytes = loose.encode('insert', 'a', { n: 1, more: true })
    for (const replica of [loose, strict]) replica.deliver(bytes)
    expect(hexOf(strict.items())).toEqual(hexOf(loose.items()))
  })

  test('an asynchronous schema is a programming error', () => {
    const replica = new TestCopy(
      setMachine(
        { id },
        z.string().refine(async () => true),
      ),
    )
    expect(() => replica.encode('insert', 'a')).toThrow(expect.objectContaining({ code: 'ERR_INVALID_OPTION' }) as Error)
  })
})

describe('custom codecs', () => {
  class Point {
    readonly x: number
    readonly y: number
    constructor(x: number, y: number) {
      this.x = x
      this.y = y
    }
  }
  const points: Codec<Point> = {
    encode: ({ x, y }) => Uint8Array.of(x, y),
    decode: ([x, y, ...more]) => {
      if (x === undefined || y === undefined || more.length > 0) throw new Error('no point')
      return new Point(x, y)
    },
  }
  const is = (x: number, y: number): Point => new Point(x, y)

  test('their values are keys, values, elements and priorities', () => {
    const map = new TestCopy(mapMachine({ id }, { key: points, value: points }))
    map.write('insert', is(1, 2), is(3, 4))
    expect(map.write('insert', is(1, 2), is(5, 6))).toEqual(is(3, 4))
    expect(map.state.get(is(1, 2))).toBeInstanceOf(Point)
    expect([...map.state]).toEqual([[is(1, 2), is(5, 6)]])
    expect(map.write('compareExchange', is(1, 2), is(5, 6), is(7, 8))).toBe(true)
    const other = new TestCopy(mapMachine({ id }, { key: points, value: points }))
    other.install(map.items())
    expect([...other.state]).toEqual([[is(1, 2), is(7, 8)]])

    const vec = new TestCopy(vecMachine({ id }, points))
    vec.write('extend', [is(1, 1), is(2, 2)])
    expect([vec.state.indexOf(is(2, 2)), vec.state.indexOf({} as Point)]).toEqual([1, -1])

    const text: Codec<string> = { encode: (each) => Buffer.from(each), decode: (bytes) => Buffer.from(bytes).toString() }
    const queue = new TestCopy(priorityQueueMachine({ id }, { priority: text, key: points, value: points }))
    queue.write('extend', [['b', is(1, 1), is(1, 1)], ['a', is(2, 2), is(2, 2)]]) // prettier-ignore
    expect(queue.write('popMin')).toEqual(['a', is(2, 2), is(2, 2)])
  })

  test('a value that they reject is refused by the writer and by every member', () => {
    const map = new TestCopy(mapMachine({ id }, { value: points }))
    expect(() => map.encode('insert', 'a', null)).toThrow(expect.objectContaining({ code: 'ERR_INVALID_DATUM', datum: null }) as Error)
    const loose = new TestCopy(mapMachine({ id }))
    for (const value of [1, new Uint8Array(1), new Uint8Array(3)]) {
      expect(map.deliver(loose.encode('insert', 'a', value))).toHaveProperty('refused')
    }
    expect(map.state.size).toBe(0)
  })

  test('the writer detects a codec that encodes one value in several ways', () => {
    let calls = 0
    const careless: Codec<number> = { encode: (n) => Uint8Array.of(n, calls++), decode: ([n]) => n as number }
    const set = new TestCopy(setMachine({ id }, careless))
    expect(() => set.encode('insert', 1)).toThrow(expect.objectContaining({ code: 'ERR_INVALID_DATUM' }) as Error)
  })
})
