/** The shop's SQLite groups: the ledger is a machine, and the payments use `openSql`. They also run on the previous release. */
import { groupKey } from '@mosaik/node'
import { sqliteMachine } from '@mosaik/sqlite'

export const ENTRIES_PER_ROUND = 10
export const PAYMENTS = { key: groupKey('payments') }

/** A command is a SQL script. The table has no unique key, so a write that is applied twice leaves two rows. */
export function ledgerOptions() {
  const machine = sqliteMachine({
    name: 'ledger',
    setup: (db) => db.exec('CREATE TABLE entries (id INTEGER PRIMARY KEY, client TEXT, number INTEGER, receipt BLOB)'),
    migrations: [(db) => db.exec('CREATE INDEX by_client ON entries (client, number)')],
    apply: (db, script: string) => db.exec(script),
    query: (db, client: string) => db.prepare('SELECT max(number) AS last FROM entries WHERE client = ?').get(client)?.['last'],
  })
  return { key: groupKey('ledger'), machine }
}
