import type { Codec } from '@mosaik/core'
import { describe, expect, test } from 'vitest'
import { cellMachine, mapMachine, onceMachine, priorityQueueMachine, setMachine, vecMachine } from '../../src/kinds/machines.ts'
import type { CellState, CollectionMachine, PriorityQueueState, SetState, VecState } from '../../src/kinds/machines.ts'
import { hexOf, id, TestCopy, textOf } from './kit.ts'

/** Returns a value with every kind of container. */
const sample = (): unknown => ({
  names: ['zoe', 'ann'],
  at: new Date(5),
  bytes: Uint8Array.of(1, 2),
  numbers: Float64Array.of(1, 2),
  byName: new Map([[['key'], { n: 1 }]]),
  tags: new Set([{ tag: 1 }]),
  deep: [{ list: [1] }],
})

/** Modifies every mutable part of a value, innermost first. */
function spoil(value: unknown): void {
  if (typeof value !== 'object' || value === null) return
  if (value instanceof Date) return void value.setTime(0)
  if (ArrayBuffer.isView(value)) return void (value as Uint8Array).fill(9)
  if (value instanceof Map || value instanceof Set) {
    for (const [key, item] of value.entries()) for (const each of [key, item]) spoil(each)
    return value.clear()
  }
  for (const item of Object.values(value)) spoil(item)
  if (Array.isArray(value)) value.push('spoilt')
  else Object.assign(value, { spoilt: true })
}

/** A codec that shares its bytes with the value in both directions. */
const boxes: Codec<{ bytes: Uint8Array }> = { encode: ({ bytes }) => bytes, decode: (bytes) => ({ bytes }) }

interface Case {
  readonly create: () => CollectionMachine<unknown>
  readonly write: readonly [string, ...unknown[]]
  /** All methods of reading the state. */
  readonly reads: Readonly<Record<string, (state: never) => unknown>>
}

function casesOf(type: Codec<never> | undefined, value: unknown): Readonly<Record<string, Case>> {
  const types = { key: type, value: type }
  const single = {
    write: ['write', value] as const,
    reads: { get: (state: CellState<unknown>) => state.get(), snapshot: (state: CellState<unknown>) => state.snapshot() },
  }
  return {
    map: {
      create: () => mapMachine({ id }, types),
      write: ['insert', value, value],
      reads: {
        get: (state: ReadonlyMap<unknown, unknown>) => state.get(value),
        keys: (state: ReadonlyMap<unknown, unknown>) => [...state.keys()],
        values: (state: ReadonlyMap<unknown, unknown>) => [...state.values()],
        entries: (state: ReadonlyMap<unknown, unknown>) => [...state],
        snapshot: (state: ReadonlyMap<unknown, unknown>) => [...state.snapshot(), state.snapshot().get(value)],
      },
    },
    set: {
      create: () => setMachine({ id }, type),
      write: ['insert', value],
      reads: {
        values: (state: SetState<unknown>) => [...state],
        union: (state: SetState<unknown>) => [...state.union(new Set())],
        snapshot: (state: SetState<unknown>) => [...state.snapshot()],
      },
    },
    vec: {
      create: () => vecMachine({ id }, type),
      write: ['pushBack', value],
      reads: {
        get: (state: VecState<unknown>) => [state.get(0), state.at(-1), state.front(), state.back()],
        slice: (state: VecState<unknown>) => state.slice(),
        values: (state: VecState<unknown>) => [...state],
        snapshot: (state: VecState<unknown>) => state.snapshot(),
      },
    },
    cell: { create: () => cellMachine({ id }, type), ...single },
    once: { create: () => onceMachine({ id }, type), ...single },
    'priority queue': {
      create: () => priorityQueueMachine({ id }, types),
      write: ['insert', 1, value, value],
      reads: {
        get: (state: PriorityQueueState<unknown, unknown, unknown>) => state.get(value),
        ends: (state: PriorityQueueState<unknown, unknown, unknown>) => [state.min(), state.max()],
        entries: (state: PriorityQueueState<unknown, unknown, unknown>) => [...state, ...state.descending()],
        snapshot: (state: PriorityQueueState<unknown, unknown, unknown>) => state.snapshot(),
      },
    },
  } as Readonly<Record<string, Case>>
}

describe.each<[string, Codec<never> | undefined, () => unknown]>([
  ['plain data', undefined, sample],
  ['a codec of one’s own', boxes as never, () => ({ bytes: Uint8Array.of(1, 2) })],
])('a reader may modify the values that it gets: %s', (_, type, value) => {
  test.each(Object.keys(casesOf(type, value())))('of a %s', (kind) => {
    const { create, write, reads } = casesOf(type, value())[kind] as Case
    const replica = new TestCopy(create())
    replica.write(...write)
    const items = hexOf(replica.items())
    for (const [name, read] of Object.entries(reads)) {
      const before = textOf(read(replica.state as never))
      spoil(read(replica.state as never))
      expect(textOf(read(replica.state as never)), name).toBe(before)
      expect(hexOf(replica.items()), name).toEqual(items)
    }
  })

  test('each reader of a change gets its own copy', () => {
    const machine = mapMachine({ id }, { value: type })
    const told: (() => unknown)[] = []
    const replica = new TestCopy(machine)
    machine.observe({ applied: (write) => void told.push(write), replaced: () => {} })
    replica.write('insert', 'a', value())
    replica.write('insert', 'a', value())
    replica.write('extend', [['b', value()]]) // prettier-ignore
    replica.write('compareExchange', 'a', value(), value())
    const items = hexOf(replica.items())
    for (const write of told) {
      const before = textOf(write())
      spoil(write())
      expect(textOf(write())).toBe(before)
    }
    expect(hexOf(replica.items())).toEqual(items)
  })
})

test('a member that has changed what it read compares as the others do', () => {
  const [one, other] = [new TestCopy(mapMachine<string, { balance: number }>({ id })), new TestCopy(mapMachine({ id }))]
  const account = (): { balance: number } => one.state.get('ann') as { balance: number }
  const deliver = (...write: [string, ...unknown[]]): unknown[] => [one, other].map((replica) => replica.deliver(one.encode(...write)))
  deliver('insert', 'ann', { balance: 100 })
  const changed = account()
  changed.balance -= 30
  expect(deliver('compareExchange', 'ann', changed, { balance: 0 })).toEqual([{ result: false }, { result: false }])
  expect(deliver('compareExchange', 'ann', account(), changed)).toEqual([{ result: true }, { result: true }])
  expect(hexOf(one.items())).toEqual(hexOf(other.items()))
})

test('a schema that modifies its input changes no state', () => {
  const defaults = {
    '~standard': {
      version: 1 as const,
      vendor: 'test',
      validate: (value: unknown) => ({ value: Object.assign(value as { limit?: number }, { limit: 7 }) }),
    },
  }
  const [loose, strict] = [new TestCopy(mapMachine({ id })), new TestCopy(mapMachine({ id }, { value: defaults }))]
  for (const replica of [loose, strict]) replica.deliver(loose.encode('insert', 'a', { n: 1 }))
  expect(hexOf(strict.items())).toEqual(hexOf(loose.items()))
})
