import type { DatabaseSync } from 'node:sqlite'
import { MosaikError } from '@mosaik/core'
import { quotedName } from '../logic/sql-text.ts'
import { newTableName } from '../logic/statement-targets.ts'
import type { Traits } from '../logic/traits.ts'
import { sqlite } from './runtime.ts'

export const refused = (what: string, advice: string): MosaikError => new MosaikError('ERR_UNSUPPORTED', `${what} is refused: ${advice}`)
export const writeInQuery = (): MosaikError => refused('a write in query', 'it would change only one member; write in apply')
export const differing = (what: string): MosaikError =>
  refused(what, 'its value would differ between members; put the value into the command')

/** The user's function must see the text of the level's own release, because it may store that. So the advice comes later. */
const laterAdvice = new WeakMap<Error, string>()

/** Marks a refusal that the level of `release` lifts. The call then says how to get there, followed by `then`. */
export function untilUpgrade(release: '0.10' | '0.11', refusal: Error, then = ''): Error {
  adviseLater(
    refusal,
    `. To allow it, run Mosaik ${release} or later on all members, without compatibleWith, and call group.upgrade()${then}`,
  )
  return refusal
}

export function adviseLater(error: Error, advice: string): void {
  laterAdvice.set(error, advice)
}

/** Adds the advice for an error that has ended a command, such as how to get the later behaviour. */
export function addAdvice(error: Error): void {
  const advice = laterAdvice.get(error)
  if (laterAdvice.delete(error)) error.message += advice
}

const RESERVED = 'names that begin with _mosaik belong to Mosaik; use another'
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
export function actionRefusal(action: number, [first, second]: (string | null)[], isQuery: boolean): Error | undefined {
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
      if (/^_mosaik/i.test(`${second}`)) break
      return isQuery && second === 'optimize' ? writeInQuery() : undefined
    case constants.SQLITE_READ:
      return !isQuery && /^(?:_mosaik.*|dbstat)$/i.test(`${first}`) ? differing(`reading ${first}`) : undefined
    case constants.SQLITE_ANALYZE:
      return undefined
  }
  const own = [first, second].find((name) => /^_mosaik/i.test(`${name}`))
  return own === undefined ? undefined : refused(`changing ${own}`, RESERVED)
}

export function tokenizerRefusal(action: number, names: readonly (string | null)[], traits: Traits): Error | undefined {
  if (action !== sqlite.constants.SQLITE_FUNCTION || names[1] !== 'fts3_tokenizer' || !traits.refusesTokenizers) return undefined
  return refused('fts3_tokenizer()', "it would change the tokenizers of one member's connection; use a built-in tokenizer")
}

/** The authorizer does not see the new name of a table. */
export function checkRename(statement: string): void {
  const name = newTableName(statement)
  if (name?.startsWith('_mosaik') === true) throw refused(`RENAME TO ${name}`, RESERVED)
}

const CHILD_TABLES = `SELECT child.name FROM sqlite_schema AS child, pragma_foreign_key_list(child.name) AS reference
  WHERE child.type = 'table' AND child.name != :table AND reference."table" = :table COLLATE NOCASE AND on_delete NOT IN ('NO ACTION', 'RESTRICT')`

/** The usual way to rebuild a table drops it while foreign keys are off. While they are on, that would delete its children's rows. */
export function checkDrop(db: DatabaseSync, table: string, traits: Traits): void {
  const hasRows = (name: unknown): boolean => db.prepare(`SELECT 1 FROM main.${quotedName(name)} LIMIT 1`).get() !== undefined
  const child = db
    .prepare(CHILD_TABLES)
    .all({ table })
    .find(({ name }) => hasRows(name))
  if (child === undefined || !hasRows(table)) return
  const refusal = (advice: string): Error =>
    refused(`DROP TABLE ${table}`, `ON DELETE would change the rows of ${String(child['name'])}; ${advice}`)
  const keysOff = 'run PRAGMA foreign_keys = OFF first, outside BEGIN'
  if (!traits.actsAsConnection)
    throw untilUpgrade('0.10', refusal('rebuild that table too, and drop the old one first'), `. Then ${keysOff}`)
  throw refusal(`${keysOff}, or drop that table first`)
}

const UNFIT_TEMP = `SELECT name FROM sqlite_temp_schema WHERE type = 'table'
  AND (rootpage = 0 OR name GLOB 'sqlite_*' OR EXISTS (SELECT 1 FROM pragma_foreign_key_list(name, 'temp')))`

/** Throws for a temporary table that the end of its command might fail to drop. */
export function checkTemporaryTables(db: DatabaseSync): void {
  if (db.prepare(UNFIT_TEMP).get() !== undefined)
    throw refused('a TEMP table that is virtual, or has a foreign key, AUTOINCREMENT or statistics,', 'create an ordinary one')
}

const SQLITE_FULL = 13

function noRoom(why: string): MosaikError {
  return Object.assign(new MosaikError('ERR_FULL', `the members' volumes ${why}, or enlarge the volumes`), {
    errcode: SQLITE_FULL,
  })
}

export const meansFull = ({ code, errcode }: { code?: unknown; errcode?: unknown }): boolean =>
  code === 'ERR_FULL' && errcode === SQLITE_FULL
export const noGrowth = (): MosaikError => noRoom('are full, and the command would add data; delete rows')
export const tooMuchGrowth = (bytes: number, canSplit: boolean): MosaikError =>
  noRoom(`lack room for the write, which adds ${bytes} bytes to the file; ${canSplit ? 'split it' : 'delete rows first'}`)
export const tooManyRows = (bytes: number): MosaikError =>
  noRoom(`lack room for the command, which changes over ${bytes} bytes of rows; split it`)
