import { defineProcedure } from '@mosaik/collections'
import { uniqueId } from '@mosaik/core'
import { expect, it } from 'vitest'
import { hashOfKey } from '../../../raft/src/group-key.ts'
import { defineLocks, defineMap, defineTopic, defineWorkQueue, groupKey, readKeyOf } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

const secret = readKeyOf('shop', 'sesame')
const [Stock, Mails, Locks, News] = [defineMap('stock'), defineWorkQueue('mails'), defineLocks('locks'), defineTopic('news')]

it('a client with a read key follows a database, and each of its writes is refused', { tags: ['slow'] }, async () => {
  await using world = simWorld({ seed: 1, lan: true })
  await world.run(async () => {
    const server = await world.node('shop', { replicas: 1 })
    const db = server.database('shop', { secret: 'sesame' })
    await db.writer(Mails).add(1)
    const reader = await world.node('shop', { client: true, bootstrap: [...server.local.addresses] })
    const read = reader.database('shop', { secret })
    const [stock, mails] = [read.writer(Stock), read.writer(Mails, { copy: false })]
    await reader.ready()
    await db.writer(Stock).insert('nails', 5)
    expect([await stock.fetch('nails'), stock.get('nails'), (await mails.fetchCounts()).waiting]).toEqual([5, 5, 1])
    const { index } = db.version
    const writes = {
      insert: () => stock.insert('nails', 0),
      clear: () => stock.clear(),
      job: () => mails.add(2),
      append: () => read.writer(News).append(1),
      transaction: () => read.transaction((tx) => tx.in(stock).set('a', 1)),
      lock: () => read.writer(Locks).acquire('a'),
      procedure: () =>
        defineProcedure(
          'wipe',
          (own) => () =>
            own
              .writer(Stock)
              .clear()
              .then(() => {}),
        )(read)(null),
      recover: () => read.group.recover(),
    }
    for (const [name, write] of Object.entries(writes))
      await expect(write(), name).rejects.toMatchObject({ code: 'ERR_NOT_ALLOWED', message: expect.stringContaining('read-only') })
    expect(db.version.index).toBe(index)

    const other = await world.node('shop', { replicas: 1 })
    expect(() => other.database('shop', { secret })).toThrow(/read-only, so this node cannot be a replica/)
    expect(() => reader.database('post', { secret })).toThrow('belongs to another database')
  })
})

it('refuses a damaged read key without showing it, and keeps a secret that only begins like one', () => {
  const mistyped = Array.from(secret, (each, i) => secret.slice(0, i) + (each === '0' ? '1' : '0') + secret.slice(i + 1))
  for (const text of [...mistyped, secret.slice(0, 30), secret.slice(0, -1), `${secret}\n`, `"${secret}"`, secret.toUpperCase()]) {
    expect(() => groupKey(text), text).toThrow(/^the secret looks like a read key(?!.*[\da-f]{8})/)
    expect(() => defineMap('stock', undefined, { secret: text })).toThrow('looks like a read key')
  }
  expect(hashOfKey(groupKey('mosaik-read-model'))).toBe(hashOfKey(groupKey(uniqueId('mosaik-read-model'))))
})

it('derives the same read key in every release, and none without a secret', () => {
  expect(readKeyOf(groupKey('sesame'))).toMatchInlineSnapshot(
    `"mosaik-read-2c2c8b730ec482255a8ca66b616655854bd7477e6c8ef9ef24ce685d48b50f0cb9f408fc27e8b57b1a148834751a0386c3121d6e3e1d558670363e9c69e1115649de5a2a8a2097b22673065942e12dbd637eb4f6044b4afaac766e12cd7b0fa4000000003356449e"`,
  )
  expect([readKeyOf('shop', secret), readKeyOf(groupKey(secret))]).toEqual([secret, secret])
  expect(() => readKeyOf('shop', undefined as never)).toThrow("needs the database's secret")
})
