/** Runs a migration with foreign keys off, and looks for the violations that it has added. */
import type { GuardedConnection } from '../../driver/connection.ts'
import { quotedName, scriptStepOf } from '../../logic/sql-text.ts'
import { RESULT_CODES } from '../logic/errors.ts'
import { MAX_MIGRATION_BYTES, selectedBytes } from '../logic/reply-size.ts'
import { emptyResult } from '../logic/result-sets.ts'
import type { Outcome, Statement } from '../wire/messages.ts'
import { reachesOldKeys } from './migration-reach.ts'
import { replyTally, runEach, runOne, selectRows } from './run.ts'

const USER_TABLES = "SELECT name, wr FROM pragma_table_list WHERE schema = 'main' AND type = 'table' ORDER BY name"
const VIOLATED_KEYS = "SELECT fkid, count(*) FROM pragma_foreign_key_check(?, 'main') GROUP BY 1"
const KEY_COLUMNS = `SELECT "from" FROM pragma_foreign_key_list(?, 'main') WHERE id = ? ORDER BY seq`
const TOO_MANY_ROWS = `the migration is not applied, because its statements return over ${MAX_MIGRATION_BYTES / 2 ** 20} MiB; remove its SELECT or RETURNING, and read those rows in another call`

/** The rows that refer to one missing parent. They are known by the key's value, because rebuilding a table may change rowids. */
type Orphans = { readonly value: string; readonly count: bigint }

export function runMigration(connection: GuardedConnection, statements: readonly Statement[]): Outcome {
  const { skipsUntouchedKeys, keepsMigrationResults } = connection.statements.traits
  const checksAll = !skipsUntouchedKeys || reachesOldKeys(connection, statements)
  const skipped = new Set(checksAll ? [] : selectRows<[string]>(connection, USER_TABLES).map(([name]) => name))
  const before = orphansByTable(connection, skipped)
  selectRows(connection, 'PRAGMA foreign_keys = OFF')
  const outcome = runEach(
    statements,
    (one, tally) => (scriptStepOf(one.sql) === 'keys on' ? emptyResult() : runOne(connection, one, tally)),
    keepsMigrationResults ? replyTally(MAX_MIGRATION_BYTES) : replyTally(),
  )
  if (outcome.failure !== undefined) return outcome
  if (keepsMigrationResults && selectedBytes(outcome) > MAX_MIGRATION_BYTES)
    return { results: [], failure: { code: RESULT_CODES.TOOBIG, message: TOO_MANY_ROWS, statement: null } }
  const table = tableWithNewOrphans(before, orphansByTable(connection, skipped))
  if (table === undefined) return outcome
  const message = `FOREIGN KEY constraint failed: the migration would leave rows of ${table} without their parent; correct or delete them in it`
  return { results: [], failure: { code: RESULT_CODES.CONSTRAINT_FOREIGNKEY, message, statement: null } }
}

function tableWithNewOrphans(before: ReadonlyMap<string, Orphans[]>, after: ReadonlyMap<string, Orphans[]>): string | undefined {
  const allowed = new Map<string, bigint>()
  const add = (table: string, value: string, count: bigint): bigint => {
    // A table that exists on one side only may have been renamed.
    const key = JSON.stringify([before.has(table) && after.has(table) ? table : null, value])
    const sum = (allowed.get(key) ?? 0n) + count
    allowed.set(key, sum)
    return sum
  }
  for (const [table, orphans] of before) for (const { value, count } of orphans) add(table, value, count)
  return after.entries().find(([table, orphans]) => orphans.some(({ value, count }) => add(table, value, -count) < 0n))?.[0]
}

function orphansByTable(connection: GuardedConnection, skipped: ReadonlySet<string>): Map<string, Orphans[]> {
  const tables = selectRows<[string, bigint]>(connection, USER_TABLES).filter(([table]) => !skipped.has(table))
  return new Map(tables.map(([table, withoutRowid]) => [table, orphansIn(connection, table, withoutRowid === 0n)]))
}

function orphansIn(connection: GuardedConnection, table: string, hasRowids: boolean): Orphans[] {
  try {
    return selectRows<[bigint, bigint]>(connection, VIOLATED_KEYS, table).flatMap(([key, count]): Orphans[] => {
      if (!hasRowids) return [{ value: '', count }]
      const columns = selectRows<[string]>(connection, KEY_COLUMNS, table, key).map(([name]) => `hex(${quotedName(name)})`)
      const sql = `SELECT ${columns.join(" || ' ' || ")}, count(*) FROM main.${quotedName(table)}
        WHERE _rowid_ IN (SELECT "rowid" FROM pragma_foreign_key_check(?, 'main') WHERE fkid = ?) GROUP BY 1`
      return selectRows<[string, bigint]>(connection, sql, table, key).map(([value, rows]) => ({ value, count: rows }))
    })
  } catch (error) {
    // SQLite cannot check a key whose parent has no unique index. A migration must be able to repair that.
    if ((error as Error).message.startsWith('foreign key mismatch')) return [{ value: 'mismatch', count: 1n }]
    throw error
  }
}
