/** The temporary triggers by which `ChangeDigest` follows the rows of a table. */
import { crc32 } from 'node:zlib'
import { quotedName } from '../logic/sql-text.ts'
import { idGuards, type Trigger } from './last-id.ts'

/** The columns of `_mosaik_rows` for values. A wider row is recorded in several parts. */
export const SLOTS: readonly string[] = ['a', 'b', 'c', 'd', 'e', 'f']
/** A function takes at most 1 000 arguments. */
export const MAX_COLUMNS = 990
/** SQLite limits the depth of an expression, so a longer sum is split. */
const MAX_TERMS = 50

/**
 * Returns the triggers from level 6 on, which give a function the new and the old size of a row. Their body runs only on full volumes,
 * and during `ChangeDigest.tallyRows`.
 * Each argument and each term costs time for every row, so the column that is the `rowid` has a constant size.
 * `idGuard` is evaluated for each inserted row, and is never true.
 */
export function countingTriggers(columns: readonly string[], rowid: string | undefined, idGuard = '0'): Trigger[] {
  const added = rowSize('new', columns, rowid)
  const removed = rowSize('old', columns, rowid)
  const count = (call: string): string =>
    `WHEN ${call} BEGIN UPDATE _mosaik_tally SET bytes = bytes + _mosaik_bytes(), rows = rows + 1 WHERE rowid = 1; END`
  return [
    ['AFTER INSERT', count(`${idGuard} OR _mosaik_added(${added})`)],
    ['AFTER UPDATE', count(`_mosaik_changed(${added}, ${removed})`)],
    ['AFTER DELETE', count(`_mosaik_removed(${removed})`)],
  ]
}

/** Returns an expression for the size that a row has below level 6, with texts in bytes. The runtime may lack a column's collation. */
function rowSize(row: 'new' | 'old', columns: readonly string[], rowid: string | undefined): string {
  const values = columns.filter((name) => name !== rowid).map((name) => `${row}.${quotedName(name)}`)
  // Only text and blobs compare as at least ''.
  const sizes = values.map((value) => `iif(${value} COLLATE BINARY >= '', octet_length(${value}), 8)`)
  const slots = Math.ceil(columns.length / SLOTS.length) * SLOTS.length
  const parts = [`${8 * (slots - values.length)}`]
  while (sizes.length > 0) parts.push(`(${sizes.splice(0, MAX_TERMS).join(' + ')})`)
  return parts.join(' + ')
}

/** Returns the triggers below level 6, which also add up the values. */
export function summingTriggers(table: string, sql: string, columns: readonly string[]): Trigger[] {
  const guards = idGuards(table, sql, columns)
  const bodies = {
    'BEFORE INSERT': guards.beforeInsert,
    'AFTER INSERT': countRows(table, columns, 'new') + guards.afterInsert,
    'AFTER UPDATE': countRows(table, columns, 'old', 'new') + guards.afterUpdate,
    'AFTER DELETE': countRows(table, columns, 'old'),
  }
  return Object.entries(bodies).flatMap(([event, body]): Trigger[] => (body === '' ? [] : [[event, `BEGIN ${body} END`]]))
}

/** Returns the statements of a trigger that count its rows. */
function countRows(table: string, columns: readonly string[], ...rows: readonly ('new' | 'old')[]): string {
  const seed = `${crc32(table)}.0`
  const checksums: string[] = []
  let records = ''
  for (const row of rows) {
    const values = columns.map((name) => `${row}.${quotedName(name)}`)
    checksums.push(`_mosaik_${row}(${seed}, ${values.slice(0, MAX_COLUMNS).join()})`)
    const parts: string[] = []
    while (values.length > 0) {
      const part = SLOTS.map(() => values.shift() ?? 'NULL').join()
      const sign = values.length > 0 ? 0 : row === 'new' ? 1 : -1
      parts.push(`SELECT ${sign}, ${parts.length === 0 ? seed : 'NULL'}, ${part}`)
    }
    // The first row is recorded unless the tally has changed, and the second if the first was. A negative limit is none.
    records += `INSERT INTO _mosaik_rows ${parts.join(' UNION ALL ')} LIMIT ${records === '' ? 'changes() - 1' : '-changes()'};`
  }
  return `UPDATE _mosaik_tally SET sum = (sum + ${checksums.join(' + ')}) & 0xffffffff, bytes = bytes + _mosaik_bytes()
    WHERE rowid = 1 AND _mosaik_fits(${columns.length}); ${records}`
}
