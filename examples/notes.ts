import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { createNetwork, groupKey } from 'mosaik'
import { sqliteMachine } from 'mosaik/sqlite'

const machine = sqliteMachine({
  name: 'notes',
  setup: (db) => db.exec('CREATE TABLE notes (id INTEGER PRIMARY KEY, text TEXT)'),
  apply: (db, text: string) => db.prepare('INSERT INTO notes (text) VALUES (?)').run(text),
  query: (db, id: number) => ({ ...db.prepare('SELECT * FROM notes WHERE id = ?').get(id) }),
})
using data = mkdtempDisposableSync(`${tmpdir()}/notes-`) // in production: three replicas, each with a volume
await using network = await createNetwork('notes', { listen: [], replicas: 1, dataDir: data.path })
const notes = network.groups.join({ key: groupKey('secret'), machine })

await notes.execute('buy tea')
console.log((await notes.query(1)).result) // { id: 1, text: 'buy tea' }
