// `sqlite.ts DIRECTORY SECRET [BACKUP]`: one of three members of a replicated SQLite. It adds a row, prints the number of rows
// whenever that changes, and saves a backup when there are six.
import assert from 'node:assert/strict'
import { createNetwork, groupKey } from '@mosaik/node'
import { sqliteMachine } from '@mosaik/sqlite'

const PATIENT = { timeout: '3m' } as const
const [dataDir = '', secret = '', from] = process.argv.slice(2)
const network = await createNetwork('notes', { zeroConfig: 'machine', listen: ['127.0.0.1:0'], replicas: 3, dataDir, secret })
const machine = sqliteMachine({
  name: 'notes',
  // A member checks a file of this size on a thread.
  setup: (db) => db.exec('CREATE TABLE notes (text TEXT NOT NULL); CREATE TABLE filler AS SELECT zeroblob(1200000) AS bytes'),
  apply: (db, text: string) => db.prepare('INSERT INTO notes VALUES (?)').run(text),
  query: (db, sql: string) => db.prepare(sql).all().length,
})
const group = network.groups.join({ key: groupKey(secret), machine, restore: from === undefined ? undefined : { from } })
await network.ready()
await group.execute(dataDir, PATIENT)
await assert.rejects(group.query("SELECT json('{')", PATIENT), /malformed JSON/)

let known = 0
for await (const _ of group.position) {
  const { result: rows } = await group.query('SELECT * FROM notes', PATIENT)
  if (rows === known) continue
  if (rows === 6) await group.backup({ to: `${dataDir}.db` })
  console.log(`${(known = rows)} rows`)
}
