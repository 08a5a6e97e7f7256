import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { createClient } from '@libsql/client'
import { sqlHandler } from 'mosaik/sqlite/http'
import { openTestSql } from 'mosaik/sqlite/testing'

const token = crypto.randomUUID()
const database = openTestSql() // in production: openSql(network, { key })
await using server = createServer(sqlHandler(database, { token })).listen(0, '127.0.0.1')
await once(server, 'listening')

const client = createClient({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, authToken: token })
await client.batch(['CREATE TABLE notes (text TEXT)', "INSERT INTO notes VALUES ('hello')"])
console.log((await client.execute('SELECT text FROM notes')).rows)
