import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { createNetwork, groupKey } from 'mosaik'
import { openSql } from 'mosaik/sqlite'

using data = mkdtempDisposableSync(`${tmpdir()}/notes-`) // in production: three replicas with volumes
await using network = await createNetwork('notes', { listen: [], dataDir: data.path })
const sql = openSql(network, { key: groupKey('secret') }) // for Drizzle: drizzle(sql)

await sql.execute('CREATE TABLE notes (id INTEGER PRIMARY KEY, text TEXT)')
await sql.execute('INSERT INTO notes (text) VALUES (?)', ['buy tea'])
const { rows } = await sql.execute('SELECT * FROM notes')
console.log(rows[0]) // { id: 1, text: 'buy tea' }
