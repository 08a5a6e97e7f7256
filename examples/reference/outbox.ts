import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { createNetwork, defineWorkQueue, groupKey } from 'mosaik'
import { openOutbox } from 'mosaik/adapters/outbox'
import { openSql } from 'mosaik/sqlite'

using data = mkdtempDisposableSync(`${tmpdir()}/outbox-`)
await using network = await createNetwork('my-app', { listen: [], dataDir: data.path })
const sql = openSql(network, { key: groupKey('a secret') })
const mails = await openOutbox(sql, network.database('shop'), defineWorkQueue<string, void>('mails'))

// The row and the job commit together.
await sql.batch(['CREATE TABLE users (name TEXT)', "INSERT INTO users VALUES ('kim')", mails.toAdd('kim')])

const sent = Promise.withResolvers<string>()
mails.work((job) => sent.resolve(`welcome, ${job.data}`))
console.log(await sent.promise) // welcome, kim
