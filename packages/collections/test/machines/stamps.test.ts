import { canonical } from '@mosaik/core'
import type { SnapshotItem } from '@mosaik/raft'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { StampTable } from '../../src/logic/stamps/stamp-table.ts'
import { mapMachine, priorityQueueMachine, vecMachine, type VecState } from '../../src/kinds/machines.ts'
import { hexOf, id } from './kit.ts'
import { finish, SetCoverage, Stamped } from './stamped.ts'

const newMap = (): Stamped<ReadonlyMap<unknown, unknown>> => new Stamped(() => mapMachine({ id }))
const newVec = (): Stamped<VecState<unknown>> => new Stamped(() => vecMachine({ id }))
const upTo = (end: number): number[] => Array.from({ length: end }, (_, i) => i)
const pairs = (end: number): [number, number][] => upTo(end).map((n) => [n, n])
const KINDS = [
  ['map', newMap as () => Stamped<Iterable<unknown>>, pairs],
  ['vec', newVec, upTo],
] as const

describe('a stamp table', () => {
  it('returns every stamp as it was packed, and packs equal stamps equally', () => {
    const table = new StampTable()
    const stamps = ['a', 'b', '='].flatMap((session) =>
      [0, 1, 4_095, 4_096, 2 ** 20, 2 ** 28 - 1, 2 ** 28, 2 ** 32 + 5, 2 ** 53 - 1].flatMap((number) =>
        [0, 1, 255, 256, 65_535, 65_536, 2 ** 28 - 1].flatMap((offset) =>
          [true, false].map((isPlain) => ({ session, number, offset, isPlain })),
        ),
      ),
    )
    const pack = (): number[] => stamps.map(({ session, number, offset, isPlain }) => table.pack(session, number, offset, isPlain))
    const packed = pack()
    expect(packed.map((each) => table.unpack(each))).toEqual(stamps)
    expect(pack()).toEqual(packed)
  })

  it('reuses the ids of sessions that no entry names', () => {
    let table = new StampTable()
    const stamps = upTo(5_000).map((n) => {
      if (table.needsCompaction) table = table.compact([])
      return table.pack(`s${n}`, 1, 0, true)
    })
    expect(new Set(stamps).size).toBeLessThan(1_100)
  })

  it('is compacted without an effect on the state or on older views', () => {
    const vec = newVec()
    vec.write('kept:1', 'extend', [1, 2, 3])
    vec.write('swapper:1', 'swap', 0, 1)
    const kept = vec.bytes()
    vec.write('gone:1', 'pushBack', 4)
    const { records } = vec.contribution()
    const before = [...records]
    for (const n of upTo(2_500)) vec.write(`s${n}:1`, 'set', 3, n)
    expect(vec.write('last:1', 'popBack')).toEqual(['last:1', 's2499:1'])
    expect([vec.bytes(), [...records]]).toEqual([kept, before])
  })
})

describe.each(KINDS)('a large %s', (_, create, entries) => {
  const filled = (count: number): Stamped<Iterable<unknown>> => {
    const member = create()
    member.write('a:1', 'extend', entries(count))
    return member
  }

  it('has items of stamps that can be read from any key', () => {
    const member = filled(3_000)
    const source = member.machine.merging.stamps()
    const all = [...source.items()]
    member.write('a:2', 'clear')
    expect([source.count, all.length]).toEqual([3, 3])
    for (const [i, [key]] of all.entries()) {
      expect(hexOf([...source.items(key)])).toEqual(hexOf(all.slice(i)))
      expect(hexOf([...source.items(Buffer.concat([key, Buffer.of(0)]))])).toEqual(hexOf(all.slice(i + 1)))
    }
  })

  it('merges bounded records in bounded steps, and changes nothing before the commit', { tags: ['slow'] }, () => {
    const ours = filled(10_000)
    const theirs = ours.fork()
    theirs.write('b:1', 'remove', 7_000)
    const contribution = theirs.contribution()
    expect(Math.max(...Array.from(contribution.records, ({ length }) => length))).toBeLessThanOrEqual(64 * 1024)
    const before = ours.bytes()
    expect([...ours.prepare(contribution).steps].length).toBeGreaterThanOrEqual(5)
    expect([ours.bytes() === before, ours.report]).toEqual([true, undefined])
    expect(ours.merge(ours.abridge(contribution))).toEqual({ isChanged: true, calls: ['a:1'] })
    expect(ours.bytes()).toBe(theirs.bytes())
  })

  it('merges into the state of the first step while commands are applied', () => {
    const ours = filled(5_000)
    const { steps } = ours.prepare(ours.contribution())
    steps.next()
    ours.write('a:2', 'clear')
    expect(finish(steps).isChanged).toBe(false)
  })

  it('abridges the values that it holds, in any order of the records', () => {
    const member = filled(6_000)
    const { records, coverage } = member.contribution()
    const abridged = member.abridge({ records: [...records].toReversed(), coverage })
    const empty = create()
    empty.merge({ records: [...abridged.records].toReversed(), coverage })
    expect([empty.machine.size, empty.report?.dropped]).toEqual([0, 0])
  })

  it('loses no entry to malformed or repeated records, and counts them', { tags: ['slow'] }, () => {
    const member = filled(6_000)
    const { records, coverage } = member.contribution()
    const [first, second, ...rest] = [...records] as [Uint8Array, Uint8Array]
    const malformed = [second.subarray(1), canonical([[], [0, 0], new Uint8Array()]), canonical([['a'], [16, 1, 9], new Uint8Array(1)])]
    expect(member.merge(member.abridge({ records: [first, ...malformed, ...rest], coverage })).isChanged).toBe(false)
    expect(member.report?.dropped).toBe(3)
    const empty = create()
    empty.merge({ records: [first, first, second, ...rest], coverage })
    expect(empty.bytes()).toBe(member.bytes())
    expect(empty.report?.dropped).toBeGreaterThan(0)
  })

  it('keeps the stamps in place when a snapshot item is left out', () => {
    const member = create()
    for (const [n, entry] of entries(3).entries()) member.write(`a:${n}`, 'extend', [entry])
    const items = member.replica.items().map(([key, value], i): SnapshotItem => [key, i === 1 ? Uint8Array.of(0xff) : value])
    const other = create()
    const receiver = other.machine.merging.receiver([...member.machine.merging.stamps().items()])
    receiver.add(items)
    receiver.commit()
    expect([other.report?.dropped, other.write('b:1', 'clear')]).toEqual([1, ['b:1', 'a:0', 'a:2']])
  })
})

it('clear covers a run of equal stamps once, and 65 536 content stamps at most', { tags: ['slow'] }, () => {
  const vec = newVec()
  vec.replica.write('extend', upTo(66_000))
  finish(vec.machine.merging.restamp())
  vec.write('a:1', 'extend', upTo(1_000))
  const calls = vec.write('a:2', 'clear')
  expect([calls.length, calls[0], calls.at(-1)]).toEqual([65_538, 'a:2', 'a:1'])
})

it('a malformed command covers nothing', () => {
  expect(newMap().deliver('a:1', canonical(['insert', 'only a key']))).toEqual([])
})

it.each([
  [0, false, [0, 'theirs', 0]],
  [2, true, [1, 'ours', 0]],
])('an incoming entry of priority %i that overfills a queue changes it: %s', (priority, isChanged, value) => {
  const ours = new Stamped(() => priorityQueueMachine({ id, capacity: 1 }))
  const theirs = ours.fork()
  ours.write('a:1', 'insert', 1, 'ours', 0)
  theirs.write('b:1', 'insert', priority, 'theirs', 0)
  expect(ours.merge(theirs.contribution()).isChanged).toBe(isChanged)
  expect(ours.report?.displaced).toEqual([{ key: value[1], kept: undefined, value }])
})

it('a merge reports misfits at its commit', () => {
  const [ours, theirs] = [new Stamped(() => mapMachine({ id }, { value: z.string() })), newMap()]
  theirs.write('a:1', 'extend', pairs(2))
  const prepared = finish(ours.prepare(theirs.contribution()).steps)
  expect(ours.misfits).toEqual([])
  prepared.commit()
  expect([ours.misfits, ours.machine.size]).toEqual([['value', 'value'], 2])
})

it('an incoming value that cannot be decoded leaves the continuing one', () => {
  const map = newMap()
  map.write('a:1', 'insert', 'k', 1)
  map.merge({ records: [canonical([['b'], [25, 1, 2, 1], Uint8Array.of(0x74, 0x6b, 0xff)])], coverage: new SetCoverage(['a:1', 'b:1']) })
  expect([[...map.machine.state], map.report]).toEqual([[['k', 1]], { dropped: 1, displaced: [] }])
})
