import { join } from 'node:path'
import { defineMap, groupKey, readKeyOf } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { CALLS, entry, fill, folder, key, pick } from '../inputs.ts'
import type { Rig } from '../rig.ts'
import type { Sheet, Suite } from '../sheet.ts'
import { flagsFor, PROGRAM } from './programs.ts'
import { ORDERS_TABLE, SQL_SECRET } from './sql.ts'

export const READ_KEY_SUITES: readonly Suite[] = [{ name: 'read keys', n: 3_000, of: 'entries, and as many rows', run: withReadKeys }]

const Orders = defineMap<string, unknown>('orders')
const SECRET = 'the secret of the sweep'
const FILL = `WITH RECURSIVE ids(id) AS (SELECT 0 UNION ALL SELECT id + 1 FROM ids LIMIT ?)
  INSERT INTO orders (id, customer) SELECT id, 'Zoë Müller ' || id FROM ids`

async function withReadKeys(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const network = await rig.node({ replicas: 1, dataDir: rig.directory() })
  const orders = network.database('shop', { secret: SECRET }).writer(Orders)
  const sql = openSql(network, { key: groupKey(SQL_SECRET) })
  await fill(n, entry, (entries) => orders.extend(entries))
  await sql.execute(ORDERS_TABLE)
  await sql.execute(FILL, [n])
  const databaseKey = readKeyOf('shop', SECRET)
  const sqlKey = readKeyOf(groupKey(SQL_SECRET))

  const reader = await rig.client(network)
  const db = reader.database('shop', { secret: databaseKey })
  await db.ready()
  await sheet.once('Map: first copy, per entry', n, () => db.reader(Orders).when.online())
  const map = db.reader(Orders)
  await sheet.calls('Map: fetch', CALLS, (i) => map.fetch(key(pick(i, n))))
  await sheet.calls('Map: fetchRange of 20', 100, (i) => map.fetchRange({ prefix: folder(pick(i, n)), limit: 20 }))

  const queries = openSql(reader, { key: groupKey(sqlKey) })
  await queries.execute('SELECT 1')
  await sheet.calls('SQL: one row', CALLS, (i) => queries.execute('SELECT * FROM orders WHERE id = ?', [pick(i, n)]))
  await sheet.once('SQL: all rows, per row', n, () => queries.execute('SELECT * FROM orders'))

  const directory = rig.directory()
  const backup = ['backup', join(directory, 'shop.backup'), '--group-secret', sqlKey, '--collection-secret', databaseKey]
  await sheet.program('backup, with the start', [join(rig.dist, PROGRAM), ...backup, ...flagsFor(rig, network)], {
    directory,
    units: 2 * n,
  })
}
