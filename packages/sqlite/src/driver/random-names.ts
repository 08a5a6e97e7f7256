/**
 * SQLite makes the names of a query's columns unique with a suffix: `id`, `id:1`, and so on up to `id:4`. Any further suffix is a
 * random number. `CREATE TABLE … AS` would store it, so that each member had another schema.
 */
import type { DatabaseSync } from 'node:sqlite'
import { doubleQuotedWords } from '../logic/sql-text.ts'
import { refused } from './refusals.ts'
import { programOf } from './runtime.ts'

const LAST_COUNTED_SUFFIX = 4
const SUFFIXED_NAME = /^"([^]*):(\d+)"$/
const IN_SCHEMA = `SELECT 1 FROM main.sqlite_schema WHERE instr(sql, :suffix)
  UNION ALL SELECT 1 FROM sqlite_temp_schema WHERE instr(sql, :suffix)`

/** Throws if a `CREATE TABLE … AS` would store a suffix that neither the statement nor the schema contains. */
export function checkColumnNames(db: DatabaseSync, statement: string): void {
  const texts = programOf(db, statement).map((instruction) => `${instruction[5]}`)
  const definitions = texts.filter((text) => text.startsWith('CREATE TABLE '))
  for (const word of definitions.flatMap(doubleQuotedWords)) {
    const [, name, number] = SUFFIXED_NAME.exec(word) ?? []
    if (number === undefined || Number(number) <= LAST_COUNTED_SUFFIX) continue
    const suffix = `:${number}`
    if (statement.includes(suffix) || db.prepare(IN_SCHEMA).get({ suffix }) !== undefined) continue
    throw refused(
      'CREATE TABLE … AS',
      `its query has too many columns called ${name}, so each member would name some of them at random; list the columns, and rename them with AS`,
    )
  }
}
