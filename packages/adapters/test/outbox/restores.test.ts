// @module-tag slow
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { prepareOutboxRewind } from '@mosaik/collections/internal'
import { groupKey } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { expect, it } from 'vitest'
import { openOutbox } from '../../src/outbox.ts'
import { dbOf, effectsIn, inShop, Mails, outboxOf, record, statesIn } from './shop.ts'

it.each([
  ['with later jobs', [-1, -2, -3]],
  ['right after the jobs have completed', []],
])('follows a restore of SQL alone, %s', (_, later) =>
  inShop(async ({ replica, wait }) => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'outbox-'))
    const path = join(folder.path, 'backup.db')
    const { sql, network } = replica
    const mails = await outboxOf(replica)
    await sql.batch([1, 2].map((n) => mails.toAdd({ n })))
    await wait(6_000)
    await sql.group.backup({ to: path })
    const { worker } = record(sql, mails)
    await wait(200)
    await worker.close()
    await sql.batch(later.map((n) => mails.toAdd({ n })))
    await mails.close()

    const restored = openSql(network, { key: groupKey('restored'), restore: { from: path } })
    const again = await outboxOf({ ...replica, sql: restored })
    await restored.batch([3, 4, 5, 6].map((n) => again.toAdd({ n }))) // these take the numbers of the lost rows
    const { started } = record(restored, again)
    await wait(25_000)
    expect(await effectsIn(restored)).toEqual([1, 2, 3, 4, 5, 6])
    expect(started).toHaveLength(6)
    expect(await statesIn(restored)).toEqual(['done'])
  }),
)

it('fills a queue that starts empty', () =>
  inShop(async ({ replica, wait }) => {
    const { sql, network } = replica
    const mails = await outboxOf(replica)
    const { worker } = record(sql, mails)
    await sql.execute(mails.toAdd({ n: 1 }))
    await wait(200)
    await worker.close()
    await sql.batch([2, 3].map((n) => mails.toAdd({ n })))
    await mails.close()
    const { started } = record(sql, await openOutbox(sql, network.database('empty'), Mails))
    await wait(10_000)
    expect(started).toEqual([2, 3])
  }))

it.each(['before', 'after'])('follows a slow restore of the queue alone, whose workers start %s the cursor is rewound', (when) =>
  inShop(async ({ replica, wait }) => {
    const { sql } = replica
    const mails = await outboxOf(replica)
    const queue = dbOf(replica).writer(Mails)
    await sql.batch([1, 2].map((n) => mails.toAdd({ n })))
    await wait(100)
    const saved = [...queue.jobs()]
    await sql.batch([3, 4].map((n) => mails.toAdd({ n })))
    await wait(100)
    const rewind = await prepareOutboxRewind(dbOf(replica), 'mails', undefined)
    await queue.removeAll({ state: 'waiting' })
    await wait(20_000)
    expect(await statesIn(sql)).toEqual(Array(4).fill('dropped'))
    for (const { id, data } of saved) await queue.add(data, { id })
    if (when === 'before') record(sql, mails)
    await wait(1_000)
    expect(await effectsIn(sql)).toEqual(when === 'before' ? [1, 2] : [])
    await rewind()
    if (when === 'after') record(sql, mails)
    await wait(15_000)
    expect(await effectsIn(sql)).toEqual([1, 2, 3, 4])
  }),
)
