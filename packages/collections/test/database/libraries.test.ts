import { expect, it } from 'vitest'
import { defineMap } from '../../src/index.ts'
import { inWorld } from './kit.ts'

// What a library needs that gets only a database.

const Items = defineMap('items')

it(
  "a handle's own reads show a transaction's body the state that it works on, in each run",
  inWorld(async (world) => {
    const databases = await world.three()
    const append = (db) => {
      const items = db.writer(Items)
      return db.transaction((tx) => {
        const count = tx.in(items).get('count') ?? 0
        tx.in(items).insert('count', count + 1)
        tx.in(items).insert(`item ${count}`, 0)
        return [count, [...items.range({ prefix: 'item' })].length]
      })
    }
    const all = await Promise.all([...databases, ...databases].map(append))
    expect(all.map(({ result }) => result).sort(([a], [b]) => a - b)).toEqual([0, 1, 2, 3, 4, 5].map((count) => [count, count]))
  }),
)

it(
  'a listener sees each change of its collection before the write resolves, until it is removed',
  inWorld(async (world) => {
    const db = await world.database()
    const items = db.writer(Items)
    await items.insert('a', 0)
    const seen = new Set()
    const remove = items.listen(() => seen.add(items.get('a')))
    await items.insert('a', 1)
    expect([...seen]).toEqual([1])
    remove()
    await items.insert('a', 2)
    expect([...seen]).toEqual([1])
    expect(() => db.writer(Items, { copy: false }).listen(() => {})).toThrow('copy: false')
  }),
)

it(
  'a close waits for the tasks of beforeClose, which can still write, but only for 4 s',
  inWorld(async (world) => {
    const db = await world.database()
    const { clock } = db.endpoint
    const items = db.writer(Items)
    const done = []
    db.beforeClose(() => done.push('removed'))()
    db.beforeClose(async () => {
      await new Promise((resolve) => clock.after(1_000, resolve))
      done.push((await items.increment('last')).result)
    })
    db.beforeClose(() => new Promise(() => {}))
    const began = clock.monotonic()
    await db.close()
    expect(done).toEqual([1])
    expect(Math.floor((clock.monotonic() - began) / 1_000)).toBe(4)
  }),
)
