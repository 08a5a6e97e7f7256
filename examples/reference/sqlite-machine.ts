import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { createNetwork, groupKey } from 'mosaik'
import { sqliteMachine } from 'mosaik/sqlite'

const machine = sqliteMachine({
  name: 'stock',
  setup: (db) => db.exec("CREATE TABLE stock (item TEXT, count INTEGER CHECK (count >= 0)); INSERT INTO stock VALUES ('tea', 1)"),
  apply: (db, item: string) => db.prepare('UPDATE stock SET count = count - 1 WHERE item = ?').run(item).changes,
  query: (db, item: string) => db.prepare('SELECT count FROM stock WHERE item = ?').get(item)?.['count'],
})

using data = mkdtempDisposableSync(`${tmpdir()}/stock-`)
await using network = await createNetwork('my-app', { listen: [], dataDir: data.path })
const group = network.groups.join({ key: groupKey('a secret'), machine, replicas: 1 })

await group.execute('tea')
console.log(await group.execute('tea').catch((error) => error.code)) // ERR_HANDLER_FAILED: the CHECK has failed
console.log((await group.query('tea')).result) // 0
