import { join } from 'node:path'
import * as node from '@mosaik/node'
import * as sqlite from '@mosaik/sqlite'
import { expect, it } from 'vitest'
import { contents, temporary } from '../../../../../packages/sqlite/test/support.ts'
import { typed } from '../../typed.ts'
import { KEY, startShop } from './shop.ts'

it.each([
  ['0.13.0', ['0.13.0.backup', '0.13.0-sql.backup']],
  ['0.14.0', ['0.14.0.backup']],
  ['0.15.0', ['0.15.0.backup']],
])('restores all that release %s has saved', async (_, files) => {
  const { network, prices, mails, events, sql } = await startShop({ ...node, ...sqlite }, temporary())
  await using started = new AsyncDisposableStack()
  started.use(network)
  const options = { listen: [], zeroConfig: 'off', logger: false, client: true, bootstrap: network.local.addresses }
  const me = async ({ discovery }) => started.use(await node.createNetwork('shop', { ...options, discovery }))
  for (const file of files)
    await typed(['restore', join(import.meta.dirname, file), '--age', '0', '--group-secret', KEY], { me, network: 'shop' })
  expect([Object.fromEntries(prices), events.snapshot()]).toEqual([{ hat: 7, offer: 5 }, ['opened']])
  expect(prices.ttlOf('offer')).toBeGreaterThan(3_000_000)
  expect([mails.get('now'), mails.get('later')]).toMatchObject([
    { data: 'now', state: 'waiting' },
    { data: 'later', state: 'delayed' },
  ])
  expect((await sql.execute('SELECT item FROM orders')).rows.map(({ item }) => item)).toEqual(['hat'])
})

it.each(['0.14.0', '0.15.0'])('extracts the SQLite database of release %s with a checksum', async (version) => {
  const to = join(temporary(), 'shop.db')
  await typed(['restore', join(import.meta.dirname, `${version}.backup`), '--extract', to], { network: 'shop' })
  expect(await typed(['restore', to, '--check'], { network: 'shop' })).toMatchObject([{ isVerified: true }])
  expect(contents(to).orders).toMatchObject([{ item: 'hat' }])
})
