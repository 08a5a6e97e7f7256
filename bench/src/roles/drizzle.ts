import { randomBytes, randomInt, randomUUID } from 'node:crypto'
import { createNetwork, groupKey } from '@mosaik/node'
import { openSql, sqliteMachine } from '@mosaik/sqlite'
import { eq, sql } from 'drizzle-orm'
import { drizzle, type LibSQLDatabase } from 'drizzle-orm/libsql'
import { drizzle as onPostgres } from 'drizzle-orm/node-postgres'
import * as pg from 'drizzle-orm/pg-core'
import { integer, sqliteTable, text } from 'drizzle-orm/sqlite-core'
import { Pool } from 'pg'
import { LISTEN } from '../listen.ts'
import { serveLoads } from './load.ts'
import { tell, told } from './role.ts'

export interface DrizzleOptions {
  readonly dataDir: string
  readonly bootstrap: readonly string[]
  /** URL of PostgreSQL's primary. */
  readonly postgres: string | undefined
  readonly connections: number
}

type Workloads = Readonly<Record<string, () => Promise<unknown>>>

const ACCOUNTS = 1_000
const SCHEMA = `CREATE TABLE model (key TEXT UNIQUE, value TEXT);
  CREATE TABLE accounts (id INTEGER PRIMARY KEY, cents INTEGER);
  INSERT INTO accounts VALUES ${Array.from({ length: ACCOUNTS }, (_, id) => `(${id}, 0)`).join()}`
const INSERT = 'INSERT INTO model (key, value) VALUES (?, ?)'
const VALUE = randomBytes(512).toString('hex')
const TABLES = {
  model: sqliteTable('model', { key: text(), value: text() }),
  accounts: sqliteTable('accounts', { id: integer(), cents: integer() }),
}
const POSTGRES_TABLES = {
  model: pg.pgTable('model', { key: pg.text(), value: pg.text() }),
  accounts: pg.pgTable('accounts', { id: pg.integer(), cents: pg.integer() }),
}

function workloadsOn(db: LibSQLDatabase, { model, accounts }: typeof TABLES): Workloads {
  return {
    insert: () => db.insert(model).values({ key: randomUUID(), value: VALUE }),
    read: () =>
      db
        .select()
        .from(accounts)
        .where(eq(accounts.id, randomInt(ACCOUNTS))),
    transaction: () =>
      db.transaction(async (tx) => {
        const ids = [randomInt(ACCOUNTS), randomInt(ACCOUNTS)].toSorted((a, b) => a - b) // this order prevents deadlocks
        for (const [i, id] of ids.entries()) {
          await tx.select().from(accounts).where(eq(accounts.id, id))
          await tx
            .update(accounts)
            .set({ cents: sql`cents + ${i === 0 ? -1 : 1}` })
            .where(eq(accounts.id, id))
        }
        await tx.insert(model).values({ key: randomUUID(), value: ids.join() })
      }),
  }
}

/** Runs one of three application processes. It is a member of each of Mosaik's databases, and a client of PostgreSQL. */
export async function run({ dataDir, bootstrap, postgres, connections }: DrizzleOptions): Promise<void> {
  const network = await createNetwork('bench', { listen: LISTEN, discovery: { bootstrap }, dataDir, replicas: 3 })
  const client = openSql(network, { key: groupKey('drizzle') })
  const sharing = openSql(network, { key: groupKey('sharing'), name: 'sharing', shareCommits: true })
  const machine = sqliteMachine({
    name: 'bench',
    setup: (db) => db.exec(SCHEMA),
    apply(db, row: [string, string]) {
      db.prepare(INSERT).run(...row)
    },
    query() {},
  })
  const group = network.groups.join({ key: groupKey('machine'), machine })
  const pool = postgres === undefined ? undefined : new Pool({ connectionString: postgres, max: connections, idleTimeoutMillis: 0 })
  const systems: Readonly<Record<string, Workloads | undefined>> = {
    ours: workloadsOn(drizzle(client), TABLES),
    sharing: workloadsOn(drizzle(sharing), TABLES),
    // The two dialects have the same methods, but no common type.
    postgres: pool && workloadsOn(onPostgres(pool) as never, POSTGRES_TABLES as never),
    bare: { insert: () => client.execute(INSERT, [randomUUID(), VALUE]) },
    machine: { insert: () => group.execute([randomUUID(), VALUE]) },
  }
  tell({ type: 'listening', addresses: network.local.addresses })
  await network.ready()
  if (bootstrap.length === 0) await Promise.all([client.executeMultiple(SCHEMA), sharing.executeMultiple(SCHEMA), pool?.query(SCHEMA)])
  let chosen: Workloads[string]
  serveLoads({ write: () => chosen() })
  for (;;) {
    tell({ type: 'ready' })
    const { system, workload } = await told<{ system: string; workload: string }>('choose')
    chosen = systems[system]?.[workload] as typeof chosen
  }
}
