import type { DatabaseSync, SQLOutputValue, StatementSync } from 'node:sqlite'
import { MosaikError } from '@mosaik/core'
import { quotedName } from '../logic/sql-text.ts'
import { sqlite } from './runtime.ts'

export const refused = (what: string, advice: string): MosaikError => new MosaikError('ERR_UNSUPPORTED', `${what} is refused: ${advice}`)
export const writeInQuery = (): MosaikError => refused('a write in query', 'it would change only one member; write in apply')
const differing = (what: string): MosaikError => refused(what, 'its value would differ between members; put the value into the command')

const INSPECTING_PRAGMA = /^(?:table_(?:x?info|list)|index_(?:x?info|list)|foreign_key_(?:list|check)|(?:integrity|quick)_check)$/
const STORED_PRAGMA = /^(?:user_version|application_id)$/
/** Virtual tables read `data_version` and `page_size` for themselves. */
const READABLE_PRAGMA = /^(?:data_version|page_size|encoding|foreign_keys)$/
const LOCAL_PRAGMA = /^(?:(?:page|freelist)_count|(?:database|function|module)_list|schema_version|journal_mode|synchronous|auto_vacuum)$/

function pragmaRefusal(name: string, value: string | null, isQuery: boolean): Error | undefined {
  if (STORED_PRAGMA.test(name)) return isQuery && value !== null ? writeInQuery() : undefined
  if (INSPECTING_PRAGMA.test(name) || /^foreign_keys=(?:on|1|true)$/i.test(`${name}=${value}`)) return undefined
  if (value === null && (READABLE_PRAGMA.test(name) || (isQuery && LOCAL_PRAGMA.test(name)))) return undefined
  return refused(`PRAGMA ${name}`, "Mosaik manages each member's connection and file; remove the pragma")
}

/** Returns the error for an action of SQLite's authorizer that the user's statements may not take. */
export function actionRefusal(action: number, [first, second, schema]: (string | null)[], isQuery: boolean): Error | undefined {
  const { constants } = sqlite
  switch (action) {
    case constants.SQLITE_TRANSACTION:
      return refused(`${first}`, 'each command is atomic already; throw to undo it, or use a SAVEPOINT')
    case constants.SQLITE_ATTACH:
    case constants.SQLITE_DETACH:
      return refused('ATTACH', 'only one file is replicated; keep all tables in it')
    case constants.SQLITE_PRAGMA:
      return pragmaRefusal(`${first}`.toLowerCase(), second ?? null, isQuery)
    case constants.SQLITE_FUNCTION:
      return isQuery && second === 'optimize' ? writeInQuery() : undefined
    case constants.SQLITE_READ:
      return !isQuery && /^(?:_mosaik.*|dbstat)$/i.test(`${first}`) ? differing(`reading ${first}`) : undefined
    case constants.SQLITE_ANALYZE:
      return undefined
  }
  if (action === constants.SQLITE_INSERT && schema === 'temp')
    return refused('TEMP', 'a restart would lose the object; create an ordinary one')
  const own = [first, second].find((name) => /^_mosaik/i.test(`${name}`))
  return own === undefined ? undefined : refused(`changing ${own}`, 'names that begin with _mosaik belong to Mosaik; use another')
}

const CHILD_TABLES = `SELECT child.name FROM sqlite_schema AS child, pragma_foreign_key_list(child.name) AS reference
  WHERE child.type = 'table' AND child.name != :table AND reference."table" = :table COLLATE NOCASE AND on_delete NOT IN ('NO ACTION', 'RESTRICT')`

/** The usual way to rebuild a table drops it while foreign keys are off. They are on here, so that would delete its children's rows. */
export function checkDrop(db: DatabaseSync, table: string): void {
  const hasRows = (name: unknown): boolean => db.prepare(`SELECT 1 FROM ${quotedName(name)} LIMIT 1`).get() !== undefined
  const child = db
    .prepare(CHILD_TABLES)
    .all({ table })
    .find(({ name }) => hasRows(name))
  if (child !== undefined && hasRows(table))
    throw refused(
      `DROP TABLE ${table}`,
      `ON DELETE would change the rows of ${String(child['name'])}; rebuild that table too, and drop the old one first`,
    )
}

const VARYING_FUNCTIONS = [
  'random',
  'randomblob',
  'current_date',
  'current_time',
  'current_timestamp',
  'sqlite_version',
  'sqlite_source_id',
]
const DATE_FUNCTIONS = ['date', 'time', 'datetime', 'julianday', 'unixepoch', 'strftime', 'timediff']

/** Whether a date function would read the clock or the time zone. */
function readsClock(name: string, values: SQLOutputValue[]): boolean {
  const texts = values.map((value) => String(ArrayBuffer.isView(value) ? Buffer.from(value) : value))
  const [time = 'now', ...rest] = texts.slice(name === 'strftime' ? 1 : 0)
  return /^(?:now|subsec|subsecond)$/i.test(time) || rest.some((text) => /^(?:now|localtime|utc)$/i.test(text))
}

let untouched: DatabaseSync | undefined
const builtIns = new Map<string, StatementSync>()

/** Calls SQLite's own function, on a connection where it is not replaced. */
function callBuiltIn(name: string, values: SQLOutputValue[]): SQLOutputValue {
  const sql = `SELECT "${name}"(${values.map(() => '?').join()}) AS value`
  untouched ??= new sqlite.DatabaseSync(':memory:', { readBigInts: true })
  if (!builtIns.has(sql)) builtIns.set(sql, untouched.prepare(sql))
  return builtIns.get(sql)?.get(...values)?.['value'] ?? null
}

/** Replaces the functions whose values differ between members. Unlike the authorizer, this also covers defaults and bound values. */
export function guardFunctions(db: DatabaseSync, isQuery: () => boolean): void {
  for (const name of [...VARYING_FUNCTIONS, ...DATE_FUNCTIONS]) {
    const deterministic = DATE_FUNCTIONS.includes(name)
    db.function(name, { varargs: true, useBigIntArguments: true, deterministic }, (...values) => {
      if (isQuery() || (deterministic && !readsClock(name, values))) return callBuiltIn(name, values)
      throw differing(deterministic ? `${name}() with the current time or the time zone` : `${name}()`)
    })
  }
  db.function('total_changes', () => {
    throw refused('total_changes()', 'a restart resets it; use changes()')
  })
}
