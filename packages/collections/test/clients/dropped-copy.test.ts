import { expect, it } from 'vitest'
import { defineMap, defineTopic, defineWorkQueue } from '../../src/index.ts'
import { fill, withClients } from './kit.ts'

const [Rows, Jobs, Entries] = [defineMap('rows'), defineWorkQueue('jobs'), defineTopic('entries')]

it.each([
  ['worker', (db, handler) => db.writer(Jobs, { copy: false }).work(handler), (db) => db.writer(Jobs).add(1)],
  ['consumer', (db, handler) => db.writer(Entries).consume('all', handler), (db) => db.writer(Entries).append(1)],
])('a %s leaves the work to others while a copy is dropped', (_, start, add) =>
  withClients(async (world) => {
    const [replica, client, ran] = [await world.database(), await world.client({}, { total: 1_000_000 }), []]
    const run = async (count) => {
      const total = ran.length + count
      for (let i = 0; i < count; i++) await add(replica)
      await world.wait(() => ran.length >= total)
    }
    client.reader(Rows)
    start(client, () => void ran.push('client'))
    await run(1)
    await fill(replica.writer(Rows), 15)
    const other = start(replica, () => void ran.push('replica'))
    await run(3)
    await other.close()
    await replica.writer(Rows).clear()
    await run(1)
    expect(ran).toEqual(['client', 'replica', 'replica', 'replica', 'client'])
  })(),
)
