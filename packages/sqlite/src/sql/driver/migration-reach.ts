/** Decides from a migration's text and the schema whether it can change the violations of the keys that exist before it. */
import type { GuardedConnection } from '../../driver/connection.ts'
import { masked, quotedName, statementKind } from '../../logic/sql-text.ts'
import { addsColumn, createdTable, writtenTables } from '../../logic/statement-targets.ts'
import type { Statement } from '../wire/messages.ts'
import { selectRows } from './run.ts'

const TABLES = "SELECT lower(name), rootpage = 0 FROM main.sqlite_schema WHERE type = 'table'"
const KEYS = `SELECT lower(child.name), lower(reference."table")
  FROM main.sqlite_schema AS child, pragma_foreign_key_list(child.name, 'main') AS reference
  WHERE child.type = 'table' AND child.sql LIKE '%references%'`
const TRIGGERED = "SELECT lower(tbl_name) FROM main.sqlite_schema WHERE type = 'trigger'"

interface Reach {
  readonly written: Set<string>
  readonly created: Set<string>
  addsUniqueIndex: boolean
}

export function reachesOldKeys(connection: GuardedConnection, statements: readonly Statement[]): boolean {
  const reach = reachOf(connection, statements)
  if (reach === undefined) return true
  const isVirtual = new Map(selectRows<[string, bigint]>(connection, TABLES).map(([name, flag]) => [name, flag === 1n]))
  const created = [...reach.created].filter((table) => !isVirtual.has(table))
  if (reach.written.size === 0 && created.length === 0 && !reach.addsUniqueIndex) return false
  const keys = selectRows<[child: string, parent: string]>(connection, KEYS)
  const bound = [...keys, ...selectRows<[string]>(connection, TRIGGERED)].flat()
  // A virtual table has further tables, whose names begin with its own.
  const isBound = (table: string): boolean =>
    bound.some((name) => name === table || (isVirtual.get(table) === true && name.startsWith(`${table}_`)))
  return (
    reach.written.values().some(isBound) ||
    keys.some(([, parent]) => !isVirtual.has(parent) && created.some((table) => parent.startsWith(table))) ||
    (reach.addsUniqueIndex && keys.some(([child]) => !isCheckable(connection, child)))
  )
}

/** Returns undefined for a migration that does more than write rows, and add tables, indexes and columns without a key. */
function reachOf(connection: GuardedConnection, statements: readonly Statement[]): Reach | undefined {
  const reach: Reach = { written: new Set(), created: new Set(), addsUniqueIndex: false }
  for (const { sql } of statements) {
    const kind = statementKind(sql, connection.statements.traits)
    if (kind === 'write') {
      const tables = writtenTables(sql)
      if (tables.length === 0) return undefined
      for (const table of tables) reach.written.add(table)
    } else if (kind === 'schema') {
      const text = masked(sql)
      const table = createdTable(sql)
      if (table !== undefined) reach.created.add(table)
      else if (/^CREATE\s+(?:UNIQUE\s+)?INDEX\b/i.test(text)) reach.addsUniqueIndex ||= /^CREATE\s+UNIQUE/i.test(text)
      else if (!addsColumn(sql) || /\bREFERENCES\b/i.test(text)) return undefined
    }
  }
  return reach
}

/** A key whose parent lacks a unique index hides its violations until it gets one. SQLite notices that when it compiles the check. */
function isCheckable(connection: GuardedConnection, child: string): boolean {
  try {
    return connection.statements.execute(`PRAGMA main.foreign_key_check(${quotedName(child)})`, [], () => true)
  } catch {
    return false // the full check meets the same error
  }
}
