import { randomBytes, randomInt, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { createClient } from '@libsql/client/http'
import { createNetwork, groupKey } from '@mosaik/node'
import { openSql, type SqlClient } from '@mosaik/sqlite'
import { sqlHandler } from '@mosaik/sqlite/http'
import { openTestSql } from '@mosaik/sqlite/testing'
import { LISTEN } from '../listen.ts'
import { serveLoads } from './load.ts'
import { PlainHrana } from './plain-hrana.ts'
import { cpuSeconds, tell, told } from './role.ts'

/** A replica or a database in memory, each with the handler, or a caller of the handler at `url`. */
export type SqlHttpOptions =
  | { readonly as: 'replica'; readonly dataDir: string; readonly bootstrap: readonly string[] }
  | { readonly as: 'memory' }
  | { readonly as: 'libsql' | 'plain'; readonly url: string }

interface Executes {
  execute(sql: string, args: (string | number)[]): Promise<unknown>
}

const TOKEN = 'the-token-of-the-benchmark'
const ROWS = 1_000
const SCHEMA = `CREATE TABLE model (key TEXT UNIQUE, value TEXT);
  CREATE TABLE accounts (id INTEGER PRIMARY KEY, cents INTEGER);
  INSERT INTO accounts VALUES ${Array.from({ length: ROWS }, (_, id) => `(${id}, 0)`).join()}`
const VALUE = randomBytes(512).toString('hex')

async function listen(client: SqlClient, addresses: readonly string[]): Promise<void> {
  const server = createServer({ keepAliveTimeout: 0 }, sqlHandler(client, { token: TOKEN })).listen(0, '127.0.0.1')
  await once(server, 'listening')
  tell({ type: 'listening', addresses, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` })
}

async function open(options: SqlHttpOptions): Promise<Executes> {
  if ('url' in options) {
    const { as, url } = options
    return as === 'plain' ? new PlainHrana(url, TOKEN) : createClient({ url, authToken: TOKEN, concurrency: 64 })
  }
  if (options.as === 'memory') {
    const client = openTestSql()
    await client.executeMultiple(SCHEMA)
    await listen(client, [])
    return client
  }
  const { dataDir, bootstrap } = options
  const network = await createNetwork('bench', { listen: LISTEN, discovery: { bootstrap }, dataDir, replicas: 3 })
  const client = openSql(network, { key: groupKey('http') })
  await listen(client, network.local.addresses)
  await network.ready()
  if (bootstrap.length === 0) await client.executeMultiple(SCHEMA)
  return client
}

export async function run(options: SqlHttpOptions): Promise<void> {
  const client = await open(options)
  let calls = 0
  const call: Executes['execute'] = (sql, args) => client.execute(sql, args).then(() => calls++)
  serveLoads({
    write: () => call('INSERT INTO model (key, value) VALUES (?, ?)', [randomUUID(), VALUE]),
    read: () => call('SELECT id, cents FROM accounts WHERE id = ?', [randomInt(ROWS)]),
  })
  tell({ type: 'ready' })
  for (;;) {
    await told('count')
    tell({ type: 'counted', calls, cpu: cpuSeconds() })
  }
}
