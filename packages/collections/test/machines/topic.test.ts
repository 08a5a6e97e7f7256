import { canonical, decodeCanonical } from '@mosaik/core'
import type { Prng } from '@mosaik/core'
import { stateMachineSuite } from '@mosaik/raft/testing'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { EntryLog } from '../../src/kinds/topic/logic/entry-log.ts'
import type { CollectionCommand } from '../../src/kinds/machines.ts'
import { topicMachine } from '../../src/kinds/topic/machine.ts'
import type { TopicState } from '../../src/kinds/topic/state.ts'
import { hexOf, id, TestCopy, revealing } from './kit.ts'
import { SetCoverage, Stamped } from './stamped.ts'

const ALL = [Infinity, Infinity, Infinity]
const [A, B] = ['a'.repeat(16), 'b'.repeat(16)]
const create = () => topicMachine<unknown>({ id })
const cursorsOf = (state: TopicState<unknown>) => Object.fromEntries(state.listCursors().map(({ name, position }) => [name, position]))

function command(prng: Prng): CollectionCommand {
  const of = <T>(...all: T[]): T => all[prng.uint32() % all.length] as T
  if (of(0, 1, 2) === 0) return { method: 'seek', args: [of('x', 'ü'), of(null, 0, 3, 9)] }
  return { method: 'append', args: [of<unknown>(1, 'text', { a: [1n] }), of(null, 'p', 'ü', '\0'), [of(2, 9, Infinity), of(20, 99), 5]] }
}
stateMachineSuite('topic', () => ({ create: () => revealing(create()), command }), { describe, it }, { histories: 4, commands: 60 })

it('EntryLog and its clones agree with an array', { tags: ['slow'] }, async () => {
  const step = fc.oneof(
    fc.record({ push: fc.constantFrom(1, 3, 1_024), bytes: fc.constantFrom(0, 100) }),
    fc.record({ push: fc.constantFrom(1, 2), bytes: fc.constantFrom(40_000, 70_000) }),
    fc.record({ shift: fc.constantFrom(1, 2, 1_024, 9_999) }),
    fc.record({ clone: fc.boolean() }),
  )
  const property = fc.property(fc.array(step, { maxLength: 12 }), (steps) => {
    let current = { log: new EntryLog(7), model: [] as { position: number; value: string }[] }
    const all = [current]
    for (const next of steps) {
      const { log, model } = current
      if ('clone' in next) {
        all.push({ log: log.clone(), model: [...model] })
        if (next.clone) current = all.at(-1)!
      } else if ('shift' in next) {
        for (const { position } of model.splice(0, next.shift)) expect(log.shift()).toBe(position)
      } else {
        for (let i = 0; i < next.push; i++) {
          const [position, value] = [log.end, `${all.length} ${log.end}`.padEnd(next.bytes)]
          log.push(value, position % 3 === 0 ? `id${position}` : undefined, position)
          model.push({ position, value })
        }
      }
    }
    for (const { log, model } of all) {
      const rows = [...log.columns()].flatMap(({ stamps, keys, values }) =>
        stamps.map((at, i) => `${at} ${keys?.[i]} ${decodeCanonical(values[i]!) as string}`),
      )
      expect(rows.join()).toBe(model.map(({ position: at, value }) => `${at} ${at % 3 === 0 ? `id${at}` : undefined} ${value}`).join())
      expect([log.size, log.bytes]).toEqual([model.length, model.reduce((sum, { value }) => sum + canonical(value).length, 0)])
      const withId = Array.from({ length: log.end }, (_, at) => log.positionOf(`id${at}`) ?? []).flat()
      expect(withId.join()).toBe(model.flatMap(({ position }) => (position % 3 === 0 ? position : [])).join())
    }
  })
  await fc.assert(property, { numRuns: 60 })
})

describe('cursors', () => {
  function claimed(): TestCopy<TopicState<unknown>> {
    const [topic, copy] = [new TestCopy(create()), new TestCopy(create())]
    for (const lease of [A, B]) topic.write('~open', lease, 'peer', 1_000)
    expect(topic.write('claim', 'c', A, 0, 2)).toBe(true)
    copy.install(topic.items())
    expect(copy.state.cursors.first()).toEqual(topic.state.cursors.first())
    return copy
  }

  it('belong to one consumer until it frees them or its lease ends', () => {
    const topic = claimed()
    expect([topic.write('claim', 'c', A, 1, null), topic.write('claim', 'c', B, 0, null)]).toEqual([false, false])
    expect([topic.write('store', 'c', A, 1, 0, 9, true), topic.write('store', 'c', B, 0, 0, 9, true)]).toEqual([false, false])
    topic.write('store', 'c', A, 0, 0, 5, true)
    expect(topic.write('claim', 'c', B, 0, 0)).toBe(true)
    topic.write('~revoke', B, 0)
    expect([topic.write('store', 'c', B, 0, 0, 9, false), topic.write('claim', 'c', B, 0, 0)]).toEqual([false, false])
    expect(topic.write('claim', 'c', A, 1, null)).toBe(true)
    expect(cursorsOf(topic.state)).toEqual({ c: 5 })
  })

  it('ignore a position that was reached before a seek', () => {
    const topic = claimed()
    topic.write('seek', 'c', 1)
    topic.write('store', 'c', A, 0, 0, 9, false)
    expect(cursorsOf(topic.state)).toEqual({ c: 1 })
  })
})

describe('a snapshot', () => {
  function filled(): TestCopy<TopicState<unknown>> {
    const topic = new TestCopy(create())
    for (const value of ['w', 'x', 'y', 'z']) topic.write('append', value, value === 'y' ? 'id' : null, [3, 99, Infinity])
    topic.write('seek', 'c', 2)
    return topic
  }

  it('has the documented items', () => {
    expect(hexOf(filled().items())).toEqual([
      '0000000000000001 6178',
      '0000000000000002746964 6179',
      '0000000000000003 617a',
      '847463 820201',
      '85 820483031863f97c00',
    ])
  })

  it('leaves out a malformed entry and those before it, and keeps the positions', () => {
    const [items, copy] = [filled().items(), new TestCopy(create())]
    copy.install(items.with(1, [items[1]![0], Uint8Array.of(0xff)]))
    expect([copy.state.log.start, [...copy.state.snapshot()], copy.dropped]).toEqual([3, ['z'], 2])
  })

  it.each([1, 2, 9])('is restored in batches of %d, in place of other entries and cursors', (size) => {
    const [items, copy] = [filled().items(), new TestCopy(create())]
    for (let i = 0; i < 9; i++) copy.write('append', i, 'id', ALL)
    copy.write('seek', 'other', 2)
    for (let i = 0; i < items.length; i += size) copy.write('restore', items.slice(i, i + size), i === 0)
    expect(hexOf(copy.items())).toEqual(hexOf(items))
    expect(() => copy.write('restore', items.slice(0, 1), false)).toThrow('does not continue the topic')
    expect(() => copy.write('restore', [[Uint8Array.of(0), Uint8Array.of(1)]], true)).toThrow('malformed')
    expect(hexOf(copy.items())).toEqual(hexOf(items))
  })
})

describe.each(['whole', 'abridged'])('a merge of %s records', (form) => {
  function merge(ours: Stamped<TopicState<unknown>>, theirs: Stamped<TopicState<unknown>>): { isChanged: boolean; values: string } {
    const { isChanged } = ours.merge(form === 'whole' ? theirs.contribution() : ours.abridge(theirs.contribution()))
    expect(ours.fork().bytes()).toBe(ours.bytes())
    return { isChanged, values: ours.machine.state.snapshot().join(' ') }
  }

  it('appends the entries that only the other side has, once, and keeps the cursors', () => {
    const ours = new Stamped(create)
    ours.write('s:1', 'append', 'shared', null, ALL)
    ours.write('s:2', 'seek', 'c', 0)
    const theirs = ours.fork()
    ours.write('o:1', 'append', 'ours', 'same id', ALL)
    for (const [i, value] of ['first', 'repeated', 'second'].entries())
      theirs.write(`t:${i}`, 'append', value, i === 1 ? 'same id' : value, ALL)
    for (const side of [ours, theirs]) side.write('s:3', 'append', 'both', null, ALL)
    theirs.write('t:3', 'seek', 'c', 4)
    expect(merge(ours, theirs)).toEqual({ isChanged: true, values: 'shared ours both first second' })
    expect(merge(ours, theirs).isChanged).toBe(false)
    expect([cursorsOf(ours.machine.state), ours.replica.write('append', 0, 'second', ALL)]).toEqual([{ c: 0 }, 4])
  })

  it('does not bring back what retention has removed, and applies the limits', () => {
    const ours = new Stamped(create)
    ours.write('s:1', 'append', 'old', null, ALL)
    const theirs = ours.fork()
    for (const n of [1, 2, 3]) ours.write(`o:${n}`, 'append', `o${n}`, null, [3, Infinity, Infinity])
    theirs.write('t:1', 'append', 't1', null, ALL)
    expect([merge(ours, theirs).values, ours.machine.state.log.start]).toEqual(['o2 o3 t1', 2])
  })

  it('recognizes an entry that it holds, even if the coverage has forgotten it', () => {
    const ours = new Stamped(create)
    ours.write('s:1', 'append', 'shared', null, ALL)
    const theirs = ours.fork()
    ours.coverage = new SetCoverage()
    expect(merge(ours, theirs)).toEqual({ isChanged: false, values: 'shared' })
  })
})
