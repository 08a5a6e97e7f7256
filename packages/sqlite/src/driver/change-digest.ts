import { hash } from 'node:crypto'
import type { DatabaseSync, StatementSync } from 'node:sqlite'
import { crc32 } from 'node:zlib'
import { isNamed } from '../logic/parameters.ts'
import { hasAutoincrement, quotedName, withoutLayout } from '../logic/sql-text.ts'

/** The columns of `_mosaik_rows` for values. A wider row is recorded in several parts. */
const SLOTS = ['a', 'b', 'c', 'd', 'e', 'f']
/** The user's schema, without the tables in which a virtual table keeps its index: their contents depend on SQLite's version. */
const SCHEMA = `SELECT name, sql, iif(type = 'table' AND rootpage = 0, 'virtual', type) AS type FROM sqlite_schema
  WHERE name NOT GLOB 'sqlite_*' AND name != '_mosaik' AND name NOT IN (SELECT name FROM pragma_table_list WHERE type = 'shadow')
  ORDER BY name, type`
/** After the last id, SQLite would report a full disk on every member. */
const LAST_ID = `SELECT RAISE(ABORT, 'AUTOINCREMENT has reached its last id; use smaller ids') WHERE new._rowid_ = 9223372036854775807;`

function rowChecksum(values: readonly unknown[], sum = 0): number {
  for (const value of values) {
    const data = ArrayBuffer.isView(value) ? (value as Uint8Array) : String(value ?? '')
    if (value !== null) sum += typeof value === 'string' ? 1 : 2
    if (data.length > 0) sum = crc32(data, sum >>> 0)
    // A CRC is linear, so without this step the changes of two rows could cancel out.
    sum = Math.imul(sum ^ (sum >>> 15), 0x85ebca6b) + 1
  }
  return sum
}

/**
 * Sums up the changes of a database. It adds a checksum of each new row and subtracts that of each old one, so the order
 * of the writes does not matter. Temporary triggers record the rows in a temporary table, which can spill to disk. A
 * session would keep them all in memory, and so would Node if the triggers called a function.
 */
export class ChangeDigest {
  /** Sum of the checksums since the last checkpoint. The caller puts an earlier value back when it undoes changes. */
  sum = 0
  readonly virtualTables: Set<string> = new Set()
  readonly #db: DatabaseSync
  readonly #recorded: StatementSync
  readonly #clear: StatementSync
  /** Hash of the schema, while the triggers exist. */
  #schema: string | undefined

  constructor(db: DatabaseSync) {
    this.#db = db
    db.exec(`CREATE TEMP TABLE _mosaik_rows (sign REAL, seed REAL, ${SLOTS.join()})`)
    this.#recorded = db.prepare('SELECT * FROM _mosaik_rows ORDER BY rowid')
    this.#recorded.setReturnArrays(true)
    this.#clear = db.prepare('DELETE FROM _mosaik_rows')
  }

  /** Moves the recorded rows into the sum. Only a row's first part has a seed, and only its last part has a sign. */
  addRecorded(): void {
    let checksum = 0
    for (const [sign, seed, ...values] of this.#recorded.iterate() as Iterable<unknown> as Iterable<[number, number | null]>) {
      checksum = rowChecksum(values, seed ?? checksum)
      this.sum = (this.sum + sign * checksum) | 0
    }
    this.#clear.run()
  }

  /** Counts the parameters of a write to a virtual table, which cannot have triggers. */
  addParameters(parameters: readonly unknown[]): void {
    const values = parameters.flatMap((one) => (isNamed(one) ? Object.values(one) : [one]))
    for (const value of values) this.sum = (this.sum + rowChecksum([value])) | 0
  }

  /** Creates the triggers, unless they exist. */
  watch(): void {
    if (this.#schema !== undefined) return
    const schema = this.#db.prepare(SCHEMA).all() as { name: string; sql: string; type: string }[]
    this.virtualTables.clear()
    for (const { name, sql, type } of schema) {
      if (type === 'virtual') this.virtualTables.add(name)
      if (type === 'table') this.#watchTable(name, sql)
    }
    this.#schema = hash('sha256', schema.map(({ sql }) => withoutLayout(sql)).join(';'))
  }

  #watchTable(table: string, sql: string): void {
    const columns = this.#db.prepare('SELECT name FROM pragma_table_info(?)').all(table)
    const count = (sign: number, row: string): string => {
      const values = columns.map(({ name }) => `${row}.${quotedName(name)}`)
      let inserts = ''
      while (values.length > 0) {
        const part = SLOTS.map(() => values.shift() ?? 'NULL').join()
        inserts += `INSERT INTO _mosaik_rows VALUES (${values.length === 0 ? sign : 0}, ${inserts === '' ? crc32(table) : 'NULL'}, ${part});`
      }
      return inserts
    }
    const [added, removed] = [count(1, 'new') + (hasAutoincrement(sql) ? LAST_ID : ''), count(-1, 'old')]
    for (const [event, body] of Object.entries({ INSERT: added, UPDATE: removed + added, DELETE: removed })) {
      this.#db.exec(
        `CREATE TEMP TRIGGER ${quotedName(`_mosaik ${event} ${table}`)} AFTER ${event} ON main.${quotedName(table)} BEGIN ${body} END`,
      )
    }
  }

  /** Drops the triggers, which would hinder a change of the schema and be outdated by it. */
  unwatch(): void {
    this.#schema = undefined
    const triggers = this.#db.prepare("SELECT name FROM sqlite_temp_schema WHERE type = 'trigger'").all()
    for (const { name } of triggers) this.#db.exec(`DROP TRIGGER temp.${quotedName(name)}`)
  }

  digest(): Uint8Array {
    this.watch()
    const header = this.#db.prepare('SELECT * FROM pragma_user_version, pragma_application_id').get()
    return hash('sha256', [this.sum, this.#schema, ...Object.values(header ?? {})].join(), 'buffer')
  }
}
