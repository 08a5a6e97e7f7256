import { groupKey, type Network } from 'mosaik'
import { sqliteMachine } from 'mosaik/sqlite'

const machine = sqliteMachine({
  name: 'notes',
  setup: (db) => db.exec('CREATE TABLE notes (text TEXT)'),
  apply: (db, text: string) => db.prepare('INSERT INTO notes VALUES (?)').run(text),
  query: (db) => db.prepare('SELECT * FROM notes').all(),
})
export const joinNotes = (network: Network) => network.groups.join({ key: groupKey('secret'), machine, replicas: 3 })
