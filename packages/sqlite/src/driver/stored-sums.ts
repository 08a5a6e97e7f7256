/** Mosaik's own table, and its column `sums`, which has a checksum of the row, a space, and JSON. */
import type { DatabaseSync } from 'node:sqlite'
import { crc32 } from 'node:zlib'
import type { Commit } from './write-ahead-log.ts'

export const OWN_TABLE = 'CREATE TABLE IF NOT EXISTS _mosaik AS SELECT NULL AS note, 0 AS rules'

/** What the sums need of a schema. */
export interface Tables {
  /** The root page of each table that the row sum covers, and whether its rowid is a column. */
  readonly roots: readonly (readonly [root: number, countsRowid: boolean])[]
  readonly ownRoot: number
  /** Checksum of the names of the tables that belong to virtual tables. */
  readonly shadows: number
}

export interface Sums {
  readonly rows: number
  /** Undefined until the whole file has been read once. */
  readonly pages?: number | undefined
  /** Set while the sums lack the last commit. It describes the commit before, so that a start can finish the step. */
  readonly basis?: Commit & Tables
}

export const ownRootOf = (db: DatabaseSync): number =>
  Number(db.prepare("SELECT rootpage FROM main.sqlite_schema WHERE name = '_mosaik'").get()?.['rootpage'])

const hasColumn = (db: DatabaseSync): boolean =>
  db.prepare("SELECT 1 FROM pragma_table_info('_mosaik') WHERE name = 'sums'").get() !== undefined

export function addSumsColumn(db: DatabaseSync): void {
  if (!hasColumn(db)) db.exec('ALTER TABLE _mosaik ADD COLUMN sums')
}

/** Returns undefined if the sums do not belong to the rest of the row, as when release 0.13 has continued from a backup. */
export function storedSums(db: DatabaseSync): Sums | undefined {
  const row = hasColumn(db) ? ownRow(db) : {}
  if (typeof row['sums'] !== 'string') return undefined
  const json = row['sums'].slice(row['sums'].indexOf(' ') + 1)
  return row['sums'] === withChecksum(row, json) ? (JSON.parse(json) as Sums) : undefined
}

/** Must follow all other changes of `_mosaik`. */
export function storeSums(db: DatabaseSync, sums: Sums): void {
  db.prepare('UPDATE _mosaik SET sums = ?').run(withChecksum(ownRow(db), JSON.stringify(sums)))
}

export function clearSums(db: DatabaseSync): void {
  if (hasColumn(db)) db.exec('UPDATE _mosaik SET sums = NULL')
}

const ownRow = (db: DatabaseSync): Record<string, unknown> => db.prepare('SELECT * FROM _mosaik').get() ?? {}

function withChecksum({ note, rules, writers }: Record<string, unknown>, json: string): string {
  const ofNote = note instanceof Uint8Array ? crc32(note) : 0
  return `${crc32([rules, writers, json].join(' '), ofNote)} ${json}`
}
