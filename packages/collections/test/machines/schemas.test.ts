import { describe, expect, test } from 'vitest'
import { z } from 'zod'
import { cellMachine, mapMachine, onceMachine, priorityQueueMachine, setMachine, vecMachine } from '../../src/kinds/machines.ts'
import type { CollectionMachine } from '../../src/kinds/machines.ts'
import { hexOf, id, TestCopy } from './kit.ts'

type Type = z.ZodType | undefined

/** Members of one group. Each applies every command. The last has no schema, and so compares values as released members do. */
function group<State>(create: (type: Type) => CollectionMachine<State>, before: Type, after: Type) {
  const members = [before, after, undefined].map((type) => new TestCopy(create(type)))
  const deliver = (bytes: Uint8Array): unknown[] => {
    const outcomes = members.map((member) => member.deliver(bytes))
    expect(new Set(members.map((member) => hexOf(member.items()).join())).size).toBe(1)
    return outcomes.map((outcome) => ('result' in outcome ? outcome.result : outcome))
  }
  const [writer, reader] = members.slice(0, 2).map((member, i) => ({
    state: member.state,
    member,
    write: (method: string, ...args: unknown[]) => member.machine.resultOf(method, deliver(member.encode(method, ...args))[i]),
  }))
  return { writer: writer!, reader: reader!, deliver }
}

interface Case {
  /** The schemas of the member that writes first, and of the member that reads. */
  readonly types: readonly [Type, Type]
  /** Two inputs for the first schema, and one for the second. */
  readonly inputs: readonly [unknown, unknown, unknown]
  /** The value that the reader gets for the first input. */
  readonly read: unknown
}

const same = (type: Type): [Type, Type] => [type, type]
const Job = z.object({ n: z.number() })
const Prioritized = Job.extend({ priority: z.number().default(0) })
const moment = z.iso.datetime().transform((text) => new Date(text))
const Dated = Job.extend({ at: moment })
const [EARLY, LATE] = ['2020-01-01T00:00:00.000Z', '2021-01-01T00:00:00.000Z']
let serial = 0

// prettier-ignore
const VALUES: Readonly<Record<string, Case>> = {
  'an added default': { types: [Job, Prioritized], inputs: [{ n: 1 }, { n: 2 }, { n: 3 }], read: { n: 1, priority: 0 } },
  'a nested default': { types: [z.array(Job), z.array(Prioritized)], inputs: [[{ n: 1 }], [{ n: 2 }], []], read: [{ n: 1, priority: 0 }] },
  'a default inside a Map': {
    types: [z.map(z.string(), Job), z.map(z.string(), Prioritized)],
    inputs: [new Map([['a', { n: 1 }]]), new Map([['a', { n: 2 }]]), new Map()],
    read: new Map([['a', { n: 1, priority: 0 }]]),
  },
  'a default that differs each time': {
    types: [Job, Job.extend({ id: z.number().default(() => serial++) })],
    inputs: [{ n: 1 }, { n: 2 }, { n: 3 }],
    read: { n: 1, id: expect.any(Number) },
  },
  'an unknown field': { types: [Prioritized, Job], inputs: [{ n: 1, priority: 1 }, { n: 1, priority: 2 }, { n: 3 }], read: { n: 1, priority: 1 } },
  'a field that is rejected': { types: [Prioritized, Job.strict()], inputs: [{ n: 1 }, { n: 2 }, { n: 3 }], read: { n: 1, priority: 0 } },
  'a transform into a Date': { types: same(moment), inputs: [EARLY, LATE, LATE], read: new Date(EARLY) },
  'a transform into a Date whose JSON is another text': { types: same(moment), inputs: ['2020-01-01T00:00:00Z', LATE, LATE], read: new Date(EARLY) },
  'a transform into a number': { types: same(z.string().transform((text) => text.length)), inputs: ['a', 'bb', 'ccc'], read: 1 },
  'a transform beside an added default': {
    types: [Dated, Dated.extend({ priority: z.number().default(0) })],
    inputs: [{ n: 1, at: EARLY, stripped: true }, { n: 1, at: LATE }, { n: 3, at: LATE }],
    read: { n: 1, at: new Date(EARLY), priority: 0 },
  },
  'a transform that doubles': { types: same(z.number().transform((n) => n * 2)), inputs: [1, 2, 3], read: 2 },
  'a transform that wraps': { types: same(z.unknown().transform((value) => ({ value }))), inputs: [1, 2, 3], read: { value: 1 } },
  'a transform that renames': { types: same(Job.transform(({ n }) => ({ m: n }))), inputs: [{ n: 1 }, { n: 2 }, { n: 3 }], read: { m: 1 } },
  'an added normalization': { types: [z.string(), z.string().toLowerCase()], inputs: ['A', 'B', 'C'], read: 'A' },
  'an added coercion': { types: [z.number(), z.coerce.string()], inputs: [1, 2, 3], read: '1' },
  'a Date': { types: same(z.object({ at: z.date() })), inputs: [{ at: new Date(1) }, { at: new Date(2) }, { at: new Date(3) }], read: { at: new Date(1) } },
  'a Buffer': { types: same(z.instanceof(Buffer)), inputs: [Buffer.of(1), Buffer.of(2), Buffer.of(3)], read: Buffer.of(1) },
  'a nested Buffer': { types: same(z.array(z.instanceof(Buffer))), inputs: [[Buffer.of(1)], [Buffer.of(2)], []], read: [Buffer.of(1)] },
  'a Uint8Array': { types: same(z.instanceof(Uint8Array)), inputs: [Uint8Array.of(1), Uint8Array.of(2), Uint8Array.of(3)], read: Uint8Array.of(1) },
}

const COPIES: readonly ((value: unknown) => unknown)[] = [
  (value) => value,
  (value) => (Object.getPrototypeOf(value) === Object.prototype ? { ...(value as object) } : value),
  (value) => structuredClone(value),
  (value) => (value instanceof Map ? value : JSON.parse(JSON.stringify(value))),
]

interface Exchanging {
  create(type: Type): CollectionMachine<{ get(key: string): unknown }>
  readonly put: readonly [string, ...unknown[]]
  readonly exchange: readonly [string, ...unknown[]]
}

const EXCHANGING: readonly Exchanging[] = [
  { create: (value) => mapMachine({ id }, { value }), put: ['insert', 'k'], exchange: ['compareExchange', 'k'] },
  { create: (value) => cellMachine({ id }, value), put: ['write'], exchange: ['compareExchange'] },
  { create: (value) => priorityQueueMachine({ id }, { value }), put: ['insert', 1, 'k'], exchange: ['compareExchangeValue', 'k'] },
]

describe.each(Object.entries(VALUES))('a value with %s', (_, { types, inputs: [first, second, next], read }) => {
  test('is accepted back as expected, also after it was copied', { tags: ['slow'] }, () => {
    for (const { create, put, exchange } of EXCHANGING) {
      for (const copy of COPIES) {
        const { writer, reader } = group(create, ...types)
        writer.write(...put, first)
        expect(reader.state.get('k')).toStrictEqual(read)
        expect(reader.write(...exchange, copy(reader.state.get('k')), next)).toBe(true)
        expect(reader.write(...exchange, copy(reader.state.get('k')), undefined)).toBe(true)
        expect(writer.state.get('k')).toBeUndefined()
      }
    }
  })

  test('fails the exchange after a change, whether or not the replica has seen it', { tags: ['slow'] }, () => {
    for (const { create, put, exchange } of EXCHANGING) {
      for (const copy of COPIES) {
        const { writer, reader, deliver } = group(create, ...types)
        writer.write(...put, first)
        const stale = copy(reader.state.get('k'))
        const inFlight = reader.member.encode(...exchange, stale, next)
        writer.write(...put, second)
        expect(deliver(inFlight)).toEqual([false, false, false])
        expect(reader.write(...exchange, stale, next)).toBe(false)
        if (types[0] === types[1]) expect(writer.member.misfits).toEqual([])
      }
    }
  })

  test('looks the same in reads, results and changes, and is found in a Vec', () => {
    const vec = group((type) => vecMachine({ id }, type), ...types)
    vec.writer.write('extend', [second, first])
    for (const copy of COPIES) expect(vec.reader.state.indexOf(copy(vec.reader.state.back()))).toBe(1)
    expect(vec.reader.write('pushBack', next)).toBe(3)
    expect(vec.reader.write('remove', 1)).toStrictEqual(read)
    expect(vec.reader.member.writes.at(-1)?.result).toStrictEqual(read)

    const once = group((type) => onceMachine({ id }, type), ...types)
    expect(once.writer.write('write', first)).toBe(true)
    expect([once.reader.state.get(), once.reader.member.writes[0]?.['value']]).toStrictEqual([read, read])

    const queue = group((value) => priorityQueueMachine({ id }, { value }), ...types)
    queue.writer.write('insert', 1, 'k', first)
    expect(queue.reader.write('popMin')).toStrictEqual([1, 'k', read])
  })

  test('is found and removed as the key that a read returned', () => {
    const set = group((type) => setMachine({ id }, type), ...types)
    set.writer.write('insert', first)
    const [element] = set.reader.state
    expect([set.reader.state.has(element), set.reader.state.isSubsetOf(new Set([element]))]).toEqual([true, true])
    expect([set.reader.write('remove', structuredClone(element)), set.reader.write('remove', element)]).toEqual([true, false])

    const map = group((key) => mapMachine({ id }, { key }), ...types)
    map.writer.write('insert', first, 1)
    const [key] = map.reader.state.keys()
    expect(map.reader.write('compareExchange', key, map.reader.state.get(key), 2)).toBe(true)
    expect([map.writer.state.get(first), map.reader.write('removeMany', [key])]).toEqual([2, 1])
    expect(map.reader.write('compareExchange', key, 2, 3)).toBe(false)

    const queue = group((type) => priorityQueueMachine({ id }, { key: type }), ...types)
    queue.writer.write('insert', 1, first, 'a')
    const held = queue.reader.state.min()?.[1]
    expect([queue.reader.write('updatePriority', held, 2), queue.reader.write('updateValue', held, 'b')]).toEqual([true, true])
    expect(queue.reader.write('remove', held)).toEqual([2, held, 'b'])
  })
})

test('inserting a key that a read returned replaces its entry', () => {
  const { writer, reader } = group((key) => mapMachine({ id }, { key }), Job, Prioritized)
  writer.write('insert', { n: 1 }, 'old')
  expect([reader.write('insert', [...reader.state.keys()][0], 'new'), reader.state.size]).toEqual(['old', 1])
})

test('an input that equals the output of another is a key of its own', () => {
  const set = new TestCopy(setMachine({ id }, z.number().transform((n) => n * 2))) // prettier-ignore
  for (const n of [1, 2]) set.write('insert', n)
  expect([...set.state]).toEqual([2, 4])
})

test('a key that does not fit is neither added nor looked for', () => {
  const { writer, reader } = group((key) => mapMachine({ id }, { key }), undefined, z.string())
  expect(() => reader.write('remove', 5)).toThrow('is not valid for its schema')
  writer.write('insert', 6, 'a')
  expect(() => reader.write('compareExchange', 5, undefined, 'b')).toThrow('is not valid for its schema')
})

test('an expected value that neither fits nor can come from a read is rejected, so that a retry loop ends', () => {
  for (const { create, put, exchange } of EXCHANGING) {
    const { writer, reader } = group(create, Job, Prioritized)
    const attempt = (expected: unknown) => () => reader.write(...exchange, expected, { n: 2 })
    expect(attempt(reader.state.get('k') ?? null)).toThrow('is not valid for its schema')
    writer.write(...put, { n: 1 })
    expect(attempt(JSON.stringify(reader.state.get('k')))).toThrow('is not valid for its schema')
  }
})

test('a priority that a read returned bounds a range', () => {
  const queue = new TestCopy(priorityQueueMachine({ id }, { priority: z.string().transform(Number) }))
  queue.write('extend', [['9', 'a', 1], ['10', 'b', 1]]) // prettier-ignore
  expect([queue.write('removeRange', { to: queue.state.max()?.[0] }), queue.state.min()]).toEqual([1, [10, 'b', 1]])
})

test('an input is accepted as expected', () => {
  const { writer, reader } = group((type) => cellMachine({ id }, type), Dated, Dated.extend({ name: z.string().trim().default('a') }))
  writer.write('write', { n: 1, at: EARLY })
  expect(reader.write('compareExchange', { n: 1, at: EARLY, name: ' a ' }, undefined)).toBe(true)
})

test('Buffers are read as copies, also as keys', () => {
  const map = new TestCopy(mapMachine({ id }, { key: z.instanceof(Buffer), value: z.instanceof(Buffer) }))
  map.write('insert', Buffer.of(1), Buffer.of(2))
  for (const entry of map.state) for (const bytes of entry) bytes.fill(0)
  expect([[...map.state], map.misfits]).toStrictEqual([[[Buffer.of(1), Buffer.of(2)]], []])
})

test.each([
  ['z.object drops', Job, 0],
  ['z.looseObject keeps', z.looseObject({ n: z.number() }), 7],
])('%s an unknown field when an old replica writes a value back', (_, before, priority) => {
  const { writer: fresh, reader: old } = group((type) => cellMachine({ id }, type), Prioritized, before)
  fresh.write('write', { n: 1, priority: 7 })
  const job = old.state.get() as object
  old.write('compareExchange', job, { ...job, n: 2 })
  expect(fresh.state.get()).toEqual({ n: 2, priority })
})
