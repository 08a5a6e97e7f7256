/** The manual's lines for pods that migrate at once. This file also shows the compiler that the client fits libSQL's. */
import { globSync, readFileSync } from 'node:fs'
import type { Client } from '@libsql/client'
import { defineLocks, type Network } from '@mosaik/node'
import type { Migrator } from 'kysely/migration'
import type { SqlClient } from '../../src/index.ts'

export const asLibsql = (client: SqlClient): Client => client

export async function migrateWithKysely(network: Network, migrator: Migrator): Promise<void> {
  await using _lock = await network.database('app').writer(defineLocks('locks')).acquire('migrations')
  const { error } = await migrator.migrateToLatest()
  if (error !== undefined) throw error as Error
}

export async function migrateFromFiles(client: SqlClient, folder: string): Promise<void> {
  await client.execute('CREATE TABLE IF NOT EXISTS migrations (file TEXT PRIMARY KEY)')
  const { rows } = await client.execute('SELECT file FROM migrations')
  const files = globSync('**/*.sql', { cwd: folder }).filter((file) => !rows.some((row) => row[0] === file))
  const done = (file: string) => ({ sql: 'INSERT INTO migrations VALUES (?)', args: [file] })
  await client.migrate(files.sort().flatMap((file) => [readFileSync(`${folder}/${file}`, 'utf8'), done(file)]))
}
