import { canonical } from '@mosaik/core'
import { expect, it } from 'vitest'
import { addressed } from '../../src/database/machine/commands.ts'
import { DatabaseMachine } from '../../src/database/machine/machine.ts'
import { addressText, identityOf, MAX_COLLECTIONS } from '../../src/database/machine/slots.ts'
import { RemovalLog, Renewals } from '../../src/kinds/map/logic/renewals.ts'
import { packInto } from '../../src/machine/sections.ts'

const commandTo = (name, kind, ...command) => addressed(addressText({ name, kind }), canonical(command))

function filled() {
  const machine = new DatabaseMachine()
  for (let index = 1; index < 90; index++) {
    const value = 'x'.repeat(index % 50)
    const [kind, ...command] = [
      ['map', 'insertWith', index, value, [9, null]],
      ['vec', 'pushBack', value],
      ['cell', 'write', value],
    ][index % 3]
    machine.apply(machine.codecs.command.decode(commandTo(`${kind} ${index % 4}`, kind, ...command)), { index, term: 1 })
  }
  return machine
}

it.each([
  ['kind', commandTo('m', 'graph', 'insert', 1, 1)],
  ['method', commandTo('m', 'map', 'rotate')],
  ['argument', commandTo('m', 'map', 'insert', 1, 1, 1)],
  ['command of the database', addressed('', canonical(['rename']))],
  ['part of a transaction', addressed('', canonical(['transaction', [commandTo('m', 'map', 'rotate')]]))],
])('an unknown %s stops the member', (_, bytes) => {
  expect(() => new DatabaseMachine().codecs.command.decode(bytes)).toThrow('upgrade this node')
})

it.each([0, 2])('an unknown section in part %d of a snapshot stops the member', (part) => {
  const items = [...filled().source().items()].filter(([key]) => key[3] <= part)
  expect(() => new DatabaseMachine().receiver().add([...items, [Buffer.of(0, 0, 0, part, 0x9f), canonical(1)]])).toThrow(
    'upgrade this node',
  )
})

it('a snapshot packs the items that it lists, from any key and into any room', () => {
  const source = filled().source()
  const items = [...source.items()]
  expect(items).toHaveLength(source.count)
  items.forEach(([from], i) => {
    const [actual, expected, max] = [Buffer.alloc(100 + 7 * i), Buffer.alloc(100 + 7 * i), i % 2 ? 5 : 1_000]
    const packed = packInto(items.slice(i), expected, 0, max)
    expect(source.packItems(from, actual, max)).toEqual(packed)
    expect(actual.subarray(0, packed.length).equals(expected.subarray(0, packed.length))).toBe(true)
  })
})

it('a drop covers the same writes as a clear, also the value that a counter began from', () => {
  const coveredBy = (removal) => {
    const machine = new DatabaseMachine()
    const { decode } = machine.codecs.command
    const covered = new Set()
    const coverage = { add: (session, number) => covered.add(`${session} ${number}`) }
    machine.apply(decode(commandTo('m', 'map', 'insert', 'n', 5)), { index: 1, term: 1 })
    Array.from(machine.merging.restamp())
    machine.apply(decode(commandTo('m', 'map', 'increment', 'n', 1, [0, null])), { index: 2, term: 1 }, 's', 1, coverage)
    machine.apply(decode(removal), { index: 3, term: 1 }, 's', 2, coverage)
    return covered
  }
  const cleared = coveredBy(commandTo('m', 'map', 'clear'))
  expect(cleared.size).toBe(3)
  expect(coveredBy(addressed('', canonical(['drop', identityOf('m')])))).toEqual(cleared)
})

it('a Map that gets a new machine after a drop still knows that it has removed its entries', () => {
  const removals = new RemovalLog()
  const write = { session: 's', number: 1 }
  new Renewals(removals, 'sessions').removed(undefined, write)
  const reviewed = (id) => {
    const review = new Renewals(removals, id).review()
    const isUnseen = () => true
    review.lone('key', write, isUnseen, isUnseen)
    return review.commit()
  }
  expect([reviewed('sessions'), reviewed('other')]).toEqual([['key'], []])
})

it('only the collections that a transaction writes count towards their limit', () => {
  const { state } = new DatabaseMachine()
  for (let i = 0; i < MAX_COLLECTIONS; i++) state.slots.existing.set(`${i}`, undefined)
  const missing = [state.slots.at(addressText({ name: 'm', kind: 'map' }))]
  expect([state.refusalOf(missing, []), state.refusalOf(missing)?.code]).toEqual([undefined, 'ERR_FULL'])
})
