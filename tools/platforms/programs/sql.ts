// `sql.ts DIRECTORY`: the only member of an `openSql` database. It adds an order, and prints the number of orders.
import assert from 'node:assert/strict'
import { createNetwork, groupKey } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'

const [dataDir = ''] = process.argv.slice(2)
const network = await createNetwork('orders', { zeroConfig: 'off', listen: [], dataDir })
const sql = openSql(network, { key: groupKey('orders') })
await network.ready()
await sql.migrate([
  'CREATE TABLE IF NOT EXISTS items (id INTEGER PRIMARY KEY, picture BLOB)',
  'CREATE TABLE IF NOT EXISTS orders (item REFERENCES items DEFERRABLE INITIALLY DEFERRED, at TEXT DEFAULT CURRENT_TIMESTAMP)',
])

const tx = await sql.transaction('write')
const item = await tx.execute('INSERT INTO items (picture) VALUES (randomblob(100000))')
const order = await tx.execute({ sql: 'INSERT INTO orders (item) VALUES (?) RETURNING at', args: [Number(item.lastInsertRowid)] })
await tx.commit()
assert.match(order.rows[0]?.['at'] as string, /^2\d{3}-\d\d-\d\d \d\d:\d\d:\d\d$/)
await assert.rejects(sql.execute('INSERT INTO orders (item) VALUES (-1)'), { code: 'SQLITE_CONSTRAINT' })
await assert.rejects(sql.execute('INSERT INTO items (id) VALUES (1) RETURNING id'), { code: 'SQLITE_CONSTRAINT' })
await assert.rejects(sql.execute("SELECT json('{')"), /malformed JSON/)
await assert.rejects(sql.execute('SELECT total_changes()'), /is refused/)
await sql.execute('UPDATE items SET picture = NULL') // the last checkpoint gives these pages back

const { rows } = await sql.execute('SELECT * FROM orders')
await network.close()
console.log(`${rows.length} orders`)
