import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { createNetwork, groupKey } from 'mosaik'
import { openSql } from 'mosaik/sqlite'

using data = mkdtempDisposableSync(`${tmpdir()}/shop-`)
await using network = await createNetwork('my-app', { listen: [], dataDir: data.path })
const db = openSql(network, { key: groupKey('a secret') })

await db.execute('CREATE TABLE IF NOT EXISTS stock (item TEXT PRIMARY KEY, count INTEGER)')
await db.execute('INSERT INTO stock VALUES (?, ?)', ['tea', 20])

// A transaction lets you read, decide, and then write. Without commit(), it is rolled back at the end of its scope.
await using tx = await db.transaction('write')
const { rows } = await tx.execute("SELECT count FROM stock WHERE item = 'tea'")
if (Number(rows[0]?.['count']) >= 3) await tx.execute("UPDATE stock SET count = count - 3 WHERE item = 'tea'")
await tx.commit()

console.log((await db.execute('SELECT count FROM stock')).rows[0]?.['count']) // 17
