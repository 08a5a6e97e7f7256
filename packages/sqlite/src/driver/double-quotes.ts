/**
 * Strings in double quotes, which an imported schema may have. `node:sqlite` reads them as names, so their views and triggers fail.
 * SQLite gives them single quotes whenever it renames a column, so this file renames one in a copy of the schema.
 */
import type { DatabaseSync } from 'node:sqlite'
import { doubleQuotedWords, quotedName } from '../logic/sql-text.ts'
import { adviseLater } from './refusals.ts'
import { sqlite } from './runtime.ts'
import { type SchemaText, writeSchemaTexts } from './schema-text.ts'

const OBJECTS = 'SELECT rowid, type, name, sql FROM main.sqlite_schema WHERE sql IS NOT NULL'
/** Level 4 leaves out the virtual tables, and so corrects no trigger that writes to one. */
const OBJECTS_AT_LEVEL_4 = `${OBJECTS} AND sql NOT LIKE 'CREATE VIRTUAL%' ORDER BY type != 'table', type = 'trigger', rowid`
const USER_OBJECTS = `${OBJECTS} AND name NOT GLOB 'sqlite_*' AND name != '_mosaik'
  AND name NOT IN (SELECT name FROM pragma_table_list WHERE type = 'shadow') ORDER BY type != 'table', type = 'trigger', rootpage = 0, rowid`
/** A file with this column in `_mosaik` has been at level 5, so a word in double quotes is a name. */
const MARK = 'strict_quotes'
const ADVICE =
  '. The word is in a trigger or view. If it is a name, correct it. If it is a string, use single quotes, or import the database file with restore instead of its dump'

interface StoredObject extends SchemaText {
  readonly type: string
  readonly name: string
}

interface Correction extends SchemaText {
  readonly object: StoredObject
}

export const isAboutDoubleQuotes = (error: unknown): error is Error =>
  Error.isError(error) && error.message.endsWith('should this be a string literal in single-quotes?')

/** Says where the word of such an error is, unless the failed statement has it. The user's function may store the text of a command's error. */
export function explainDoubleQuotes(error: Error, statement: string, isQuery: boolean): void {
  if (doubleQuotedWords(statement).some((word) => error.message.includes(word))) return
  if (isQuery) error.message += ADVICE
  else adviseLater(error, ADVICE)
}

/** Returns the objects that have strings in double quotes, with single quotes instead. A write at level 4 stores them. */
export function textsWithSingleQuotes(db: DatabaseSync): SchemaText[] {
  using copy = emptyCopy()
  return correctIn(copy, db.prepare(OBJECTS_AT_LEVEL_4).all() as unknown as StoredObject[], new Map())
}

/** Marks the file as one of level 5. Corrects its strings first, unless it has that mark or `isNew`. Returns a warning for each object. */
export function correctQuotesOnce(db: DatabaseSync, isNew: boolean): string[] {
  if (db.prepare("SELECT 1 FROM pragma_table_info('_mosaik') WHERE name = ?").get(MARK) !== undefined) return []
  const objects = isNew ? [] : (db.prepare(USER_OBJECTS).all() as unknown as StoredObject[])
  const warnings = objects.some(({ sql }) => sql.includes('"')) ? correctAll(db, objects) : []
  db.exec(`ALTER TABLE _mosaik ADD COLUMN ${MARK}`)
  return warnings
}

function correctAll(db: DatabaseSync, objects: readonly StoredObject[]): string[] {
  using copy = emptyCopy()
  const failures = new Map<StoredObject, string>()
  const corrections = correctIn(copy, objects, failures)
  findUncompilable(copy, objects, failures)
  for (const { object } of corrections) failures.delete(object)
  if (corrections.length > 0) writeSchemaTexts(db, corrections)
  const named = ({ type, name }: StoredObject): string => `the ${type} ${JSON.stringify(name)}`
  const corrected = corrections.map(({ object, sql }) => {
    const words = JSON.stringify(removedWords(object.sql, sql))
    return `${named(object)} had words in double quotes that name no column, and they are now strings in single quotes: ${words}. If one is a misspelt name, create the ${object.type} again`
  })
  const left = failures.entries().filter(([{ sql }]) => !/^CREATE VIRTUAL/i.test(sql) && doubleQuotedWords(sql).length > 0)
  const unchecked = left.map(
    ([object, reason]) =>
      `${named(object)} stays as it is, because SQLite cannot compile it: ${JSON.stringify(reason)}. If it has strings in double quotes, create it again with single quotes`,
  )
  return [...corrected, ...unchecked]
}

function removedWords(before: string, after: string): string[] {
  const counts = (sql: string): Map<string, string[]> => Map.groupBy(doubleQuotedWords(sql), (word) => word)
  const left = counts(after)
  return [...counts(before)].filter(([word, all]) => all.length > (left.get(word)?.length ?? 0)).map(([word]) => word.slice(1, -1))
}

const emptyCopy = (): DatabaseSync => new sqlite.DatabaseSync(':memory:', { enableDoubleQuotedStringLiterals: true, defensive: false })

/** Creates the objects in `copy`, and returns those whose text SQLite corrects there. It adds those that it cannot create to `failures`. */
function correctIn(copy: DatabaseSync, objects: readonly StoredObject[], failures: Map<StoredObject, string>): Correction[] {
  const copied = objects.flatMap((object) => {
    try {
      copy.prepare(object.sql).run()
      return [{ object, rowid: copy.prepare('SELECT max(rowid) AS id FROM sqlite_schema WHERE name = ?').get(object.name)?.['id'] ?? null }]
    } catch (error) {
      failures.set(object, (error as Error).message) // one of SQLite's own tables, or an object that needs a missing function
      return []
    }
  })
  const read = copy.prepare('SELECT sql FROM sqlite_schema WHERE rowid = ?')
  const texts = (): string[] => copied.map(({ rowid }) => String(read.get(rowid)?.['sql']))
  const before = texts()
  // With a writable schema, SQLite skips the objects that it cannot compile.
  copy.exec('CREATE TABLE _mosaik_any (a); PRAGMA writable_schema = ON; ALTER TABLE _mosaik_any RENAME a TO b')
  const after = texts()
  return copied.map(({ object }, i) => ({ object, rowid: object.rowid, sql: after[i] as string })).filter(({ sql }, i) => sql !== before[i])
}

/** Adds the views and triggers that the correction has skipped to `failures`. A rename without a writable schema fails at the first one. */
function findUncompilable(copy: DatabaseSync, objects: readonly StoredObject[], failures: Map<StoredObject, string>): void {
  copy.exec('PRAGMA writable_schema = OFF')
  for (;;) {
    try {
      return copy.exec('ALTER TABLE _mosaik_any RENAME b TO b')
    } catch (error) {
      const { message } = error as Error
      const prefixOf = ({ type, name }: StoredObject): string => `error in ${type} ${name}: `
      const object = objects.find((each) => !failures.has(each) && message.startsWith(prefixOf(each)))
      if (object === undefined) return
      failures.set(object, message.slice(prefixOf(object).length))
      copy.exec(`DROP ${object.type} IF EXISTS ${quotedName(object.name)}`)
    }
  }
}
