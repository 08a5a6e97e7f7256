/** The manual's lines for moving an application. This file also shows the compiler that the client fits libSQL's. */
import { hash } from 'node:crypto'
import { globSync, readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import type { Client } from '@libsql/client'
import { LibsqlDialect } from '@libsql/kysely-libsql'
import { createNetwork, defineLocks, groupKey, type Network } from '@mosaik/node'
import { getTableName, is, Table } from 'drizzle-orm'
import { drizzle } from 'drizzle-orm/libsql'
import { Kysely, SqliteAdapter } from 'kysely'
import type { Migrator } from 'kysely/migration'
import { openSql, type SqlClient } from '../../src/index.ts'
import { openTestSql } from '../../src/testing/index.ts'

export const asLibsql = (client: SqlClient): Client => client

export async function migrateWithKysely(network: Network, migrator: Migrator): Promise<void> {
  await using _lock = await network.database('app').writer(defineLocks('locks')).acquire('migrations')
  const { error } = await migrator.migrateToLatest()
  if (error !== undefined) throw error as Error
}

export function concurrentKysely<Tables>(client: Client): Kysely<Tables> {
  class ConcurrentAdapter extends SqliteAdapter {
    override get supportsMultipleConnections() {
      return true
    }
  }
  const dialect = new LibsqlDialect({ client })
  dialect.createAdapter = () => new ConcurrentAdapter()
  return new Kysely({ dialect })
}

export async function migrateFromPrismaFiles(client: SqlClient, folder: string): Promise<void> {
  await client.execute(`CREATE TABLE IF NOT EXISTS _prisma_migrations (id TEXT PRIMARY KEY NOT NULL, checksum TEXT NOT NULL,
    finished_at DATETIME, migration_name TEXT NOT NULL, logs TEXT, rolled_back_at DATETIME,
    started_at DATETIME NOT NULL DEFAULT current_timestamp, applied_steps_count INTEGER UNSIGNED NOT NULL DEFAULT 0)`)
  const { rows } = await client.execute('SELECT migration_name FROM _prisma_migrations WHERE finished_at IS NOT NULL')
  const names = globSync('*/migration.sql', { cwd: folder }).map((file) => dirname(file))
  const sql = `INSERT INTO _prisma_migrations (id, checksum, migration_name, started_at, finished_at, applied_steps_count)
    VALUES (:name, :checksum, :name, unixepoch() * 1000, unixepoch() * 1000, 1)`
  const steps = (name: string) => {
    const script = readFileSync(`${folder}/${name}/migration.sql`, 'utf8')
    return [script, { sql, args: { name, checksum: hash('sha256', script) } }]
  }
  const missing = names.filter((name) => !rows.some((row) => row[0] === name))
  await client.migrate(missing.sort().flatMap(steps))
}

export async function rebuildWithKysely(client: SqlClient, db: Kysely<unknown>): Promise<void> {
  await client.migrate([
    db.schema
      .createTable('new_users')
      .addColumn('id', 'integer', (id) => id.primaryKey())
      .compile().sql,
    'INSERT INTO new_users SELECT id FROM users',
    'DROP TABLE users',
    'ALTER TABLE new_users RENAME TO users',
  ])
}

export async function resetTables(client: SqlClient, schema: Record<string, unknown>): Promise<void> {
  const tables = Object.values(schema).filter((each) => is(each, Table))
  await client.migrate(tables.map((table) => `DELETE FROM "${getTableName(table)}"`))
}

export async function openForApplication(): Promise<unknown> {
  const network = await createNetwork('shop', { env: true, closeOnSignal: true })
  const client = openSql(network, { key: groupKey('shop key') })
  await network.ready()
  return drizzle({ client })
}

export async function openForNext(open: () => Promise<SqlClient>): Promise<SqlClient> {
  const client = process.env['NEXT_PHASE'] === 'phase-production-build' ? openTestSql() : await open()
  return client
}
