/** A Drizzle service for `ProcessGroup`, or with `inMemory` a client. Each input line is `?`, `close`, or the name of one transaction. */
import { createInterface } from 'node:readline'
import { createNetwork, groupKey } from '@mosaik/node'
import { drizzle } from 'drizzle-orm/libsql'
import { integer, sqliteTable, text } from 'drizzle-orm/sqlite-core'
import type { MemberArguments, Told } from '../../../raft/test/process/processes.ts'
import { openSql } from '../../src/index.ts'

const { network: name, directory, listen, bootstrap, inMemory } = JSON.parse(`${process.argv[2]}`) as MemberArguments
const say = (what: Told): void => console.log(JSON.stringify(what))
const counter = sqliteTable('counter', { n: integer().notNull() })
// The ledger has no key, so that nothing but Mosaik keeps a transaction from being applied twice.
const ledger = sqliteTable('ledger', { n: integer().notNull(), line: text().notNull() })

const network = await createNetwork(name, {
  listen: [listen],
  bootstrap,
  ...(inMemory ? { client: true } : { dataDir: directory, replicas: 3 }),
})
const client = openSql(network, { key: groupKey('service') })
const db = drizzle(client)
say({ started: network.local.id, address: `${network.local.addresses[0]}` })
await network.ready()
await client.executeMultiple(
  'CREATE TABLE IF NOT EXISTS counter AS SELECT 0 AS n; CREATE TABLE IF NOT EXISTS ledger (n INTEGER, line TEXT)',
)

async function count(line: string): Promise<void> {
  try {
    await db.transaction(async (tx) => {
      const { n } = (await tx.select().from(counter).get()) as { n: number }
      await tx.insert(ledger).values({ n, line })
      await tx.update(counter).set({ n: n + 1 })
    })
    say({ type: 'done', done: line })
  } catch (error) {
    say({ failed: line, code: String((error as Error).cause ?? error) })
  }
}

const calls: Promise<void>[] = []
for await (const line of createInterface({ input: process.stdin })) {
  if (line === 'close') break
  if (line !== '?') calls.push(count(line))
  else say({ lines: (await db.select().from(ledger)).map((row) => `${row.n} ${row.line}`), leader: client.group.leader ?? null })
}
await Promise.all(calls)
await network.close()
process.exit()
