import { format } from 'node:util'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { defineCell, defineMap, definePriorityQueue } from '../../src/index.ts'
import { CollectionWorld } from '../group/world.ts'

const STORED = { visits: 1, address: '1 Main Street', carts: [{ item: 'tea' }, { item: 'cups', note: 'fragile' }] }
const Cart = z.object({ item: z.string() })
const STRIPS = z.object({ visits: z.number(), carts: z.array(Cart.loose()) })
const STRIPS_NESTED = z.looseObject({ carts: z.array(Cart) })
const KEEPS = z.looseObject({ visits: z.number() })
const visit = (users) => users.update('ann', (user) => ({ ...user, visits: 2 }))
const { address: _, ...WITHOUT_ADDRESS } = STORED

it.each([
  ['an update', STRIPS, visit, 1],
  ['an item that has moved', STRIPS_NESTED, (users) => users.update('ann', (user) => ({ ...user, carts: user.carts.slice(1) })), 1],
  ['a transaction', STRIPS, (users, db) => db.transaction((tx) => tx.in(users).set('ann', tx.in(users).get('ann'))), 1],
  ['a copy to another key', STRIPS, (users) => users.transaction((tx) => tx.set('bob', tx.get('ann'))), 1],
  ['a schema that keeps the field', KEEPS, visit, 0],
  ['a callback that leaves it out', STRIPS, (users) => users.update('ann', (user) => ({ ...user, address: undefined })), 0],
  ['a field that was not stored', STRIPS, (users) => users.update('ann', () => ({ ...WITHOUT_ADDRESS, role: 'admin' })), 0],
])('warnings of a stripped field for %s', async (_, schema, change, count) => {
  await using world = new CollectionWorld('stripped')
  const warnings = []
  const warn = (...parts) => void warnings.push(format(...parts))
  const nodes = [await world.node(), await world.node({ logger: { debug() {}, info() {}, warn, error: warn } })]
  const [other, db] = nodes.map(({ collections }) => collections.database('shop'))
  const newer = other.writer(defineMap('users'))
  const older = db.writer(defineMap('users', { value: schema }))
  await world.together(newer, older)
  for (let round = 0; round < 2; round++) {
    await world.run(older.when.reaches(newer.set('ann', STORED)))
    await world.run(change(older, db))
  }
  expect(warnings).toEqual(Array(count).fill(expect.stringMatching(/strips a stored field from an entry of the Map users/)))
  expect(warnings.join()).not.toMatch(/Main Street|fragile/)
})

const EXCHANGES = {
  Map: [
    (value) => defineMap('users', { value }),
    (map, ...values) => map.compareExchange('ann', ...values),
    (map) => map.set('ann', STORED),
  ],
  Cell: [(value) => defineCell('users', value), (cell, ...values) => cell.compareExchange(...values), (cell) => cell.set(STORED)],
  PriorityQueue: [
    (value) => definePriorityQueue('users', { value }),
    (queue, ...values) => queue.compareExchangeValue('ann', ...values),
    (queue) => queue.insert(1, 'ann', STORED),
  ],
}

it.each(Object.keys(EXCHANGES))('a compareExchange of a %s warns only if it loses a stored field', async (kind) => {
  const [define, exchange, store] = EXCHANGES[kind]
  await using world = new CollectionWorld('stripped')
  const warnings = []
  const warn = (...parts) => void warnings.push(format(...parts))
  const nodes = [await world.node(), await world.node({ logger: { debug() {}, info() {}, warn, error: warn } })]
  const [newer, older] = nodes.map(({ collections }, i) => collections.database('shop').writer(define(i === 0 ? undefined : STRIPS)))
  await world.together(newer, older)
  const warningsOf = async (expected, next) => {
    await world.run(older.when.reaches(store(newer)))
    return [(await world.run(exchange(older, expected, next))).result, warnings.length]
  }
  expect(await warningsOf(STORED, WITHOUT_ADDRESS)).toEqual([true, 0])
  expect(await warningsOf(STORED, { ...WITHOUT_ADDRESS, role: 'admin' })).toEqual([true, 0])
  expect(await warningsOf({ ...STORED, visits: 7 }, STORED)).toEqual([false, 0])
  expect(await warningsOf(STORED, { ...STORED, visits: 2 })).toEqual([true, 1])
  expect(warnings[0]).toMatch(/strips a stored field from a value of the collection users in a compareExchange/)
})
