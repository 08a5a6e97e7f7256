// `sqlite.ts DIRECTORY SECRET [BACKUP]`: one of three members of a replicated SQLite. It adds a row, prints the number of rows
// whenever that changes, and saves a backup when there are six.
import { createNetwork, groupKey } from '@mosaik/node'
import { sqliteMachine } from '@mosaik/sqlite'

const PATIENT = { timeout: '3m' } as const
const [dataDir = '', secret = '', from] = process.argv.slice(2)
const network = await createNetwork('notes', { zeroConfig: 'machine', listen: ['127.0.0.1:0'], replicas: 3, dataDir, secret })
const machine = sqliteMachine({
  name: 'notes',
  setup: (db) => db.exec('CREATE TABLE notes (text TEXT NOT NULL)'),
  apply: (db, text: string) => db.prepare('INSERT INTO notes VALUES (?)').run(text),
  query: (db) => db.prepare('SELECT * FROM notes').all().length,
})
const group = network.groups.join({ key: groupKey(secret), machine, restore: from === undefined ? undefined : { from } })
await network.ready()
await group.execute(dataDir, PATIENT)

let known = 0
for await (const _ of group.position) {
  const { result: rows } = await group.query(undefined, PATIENT)
  if (rows === known) continue
  if (rows === 6) await group.backup({ to: `${dataDir}.db` })
  console.log(`${(known = rows)} rows`)
}
