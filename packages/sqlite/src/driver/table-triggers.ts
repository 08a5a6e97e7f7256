import type { DatabaseSync, StatementSync } from 'node:sqlite'
import { quotedName } from '../logic/sql-text.ts'
import { columnsOfTable } from './columns.ts'
import { counterKeeper } from './counters.ts'
import { rowIdGuards, type Trigger } from './last-id.ts'
import { countingTriggers, summingTriggers } from './row-triggers.ts'
import { withWritableSchema } from './schema-text.ts'

/** The user's schema, without the tables in which a virtual table keeps its index: their contents depend on SQLite's version. */
const USER_SCHEMA = `SELECT name, sql, iif(type = 'table' AND rootpage = 0, 'virtual', type) AS type FROM sqlite_schema
  WHERE name NOT GLOB 'sqlite_*' AND name != '_mosaik' AND name NOT IN (SELECT name FROM pragma_table_list WHERE type = 'shadow')
  ORDER BY name, type`
/** A migration mostly writes the tables that it has just created. */
const STORED = "SELECT rootpage, sql FROM main.sqlite_schema WHERE name = ? AND type = 'table' ORDER BY rowid DESC"
const IS_SHADOW = "SELECT 1 FROM pragma_table_list(?) WHERE schema = 'main' AND type = 'shadow'"
const OWN = "FROM sqlite_temp_schema WHERE type = 'trigger' AND name GLOB '_mosaik *'"
const ADD_ROW = "INSERT INTO sqlite_temp_schema (type, name, tbl_name, rootpage, sql) VALUES ('trigger', ?, ?, 0, ?)"
/** Each `CREATE TRIGGER` scans all others. So from this number of tables on, it is faster to write their rows and reload the schema. */
const MANY_TABLES = 32
/** Parsing all triggers takes about a third of the time in which they are dropped and created again. */
const RELOADS_WITH_TRIGGERS = 2

export interface SchemaEntry {
  readonly name: string
  readonly sql: string
  readonly type: string
}

export interface TableEntry {
  readonly sql: string
  readonly isVirtual: boolean
}

interface Definition {
  readonly name: string
  readonly event: string
  readonly table: string
  /** The text after `CREATE TRIGGER`. */
  readonly text: string
}

const isOrdinary = ({ type }: SchemaEntry): boolean => type === 'table'
const triggerName = (event: string, table: string): string => `_mosaik ${event} ${table}`

/**
 * Creates and drops the temporary triggers of `row-triggers.ts`. A table is *watched* while it has them. Each checkpoint watches all
 * tables, and a write watches those that have lost their triggers since. The temporary schema has the truth, because SQLite undoes
 * it together with the tables.
 */
export class TableTriggers {
  /** Whether all tables are known to be watched. */
  isComplete = false
  /** Whether the schema or a trigger has changed since the last reload or commit. SQLite then parses the schema again at each undo. */
  isChanged = false
  readonly #db: DatabaseSync
  readonly #onlyCounts: () => boolean
  #keepingCounters: ((work: () => void) => void) | undefined
  readonly #statements = new Map<string, StatementSync>()
  readonly #stored = new Map<string, TableEntry | undefined>()
  /** The tables that `watch` has handled since the schema has changed. */
  readonly #watched = new Map<string, 'inserts' | 'all writes'>()
  /** The ordinary tables that have had their triggers since the last checkpoint, so that no undo can remove those. */
  #settled = new Set<string>()
  #settledSchema: readonly SchemaEntry[] | undefined
  #schema: readonly SchemaEntry[] | undefined
  /** See `onReload`. */
  #reloadsLeft = 0

  /** `onlyCounts` says whether the row sum has replaced the sums of the triggers. */
  constructor(db: DatabaseSync, onlyCounts: () => boolean) {
    this.#db = db
    this.#onlyCounts = onlyCounts
  }

  #prepared(sql: string): StatementSync {
    return this.#statements.getOrInsertComputed(sql, () => this.#db.prepare(sql))
  }

  /** The user's schema. It stays the same list until the schema changes. */
  get schema(): readonly SchemaEntry[] {
    this.#schema ??= this.#prepared(USER_SCHEMA).all() as unknown as SchemaEntry[]
    return this.#schema
  }

  /** Returns undefined for a view, and for SQLite's own tables. */
  storedTable(name: string): TableEntry | undefined {
    return this.#stored.getOrInsertComputed(name, () => {
      const row = name.startsWith('sqlite_') ? undefined : this.#prepared(STORED).get(name)
      return row && { sql: row['sql'] as string, isVirtual: Number(row['rootpage']) === 0 }
    })
  }

  /** Watches one table, and returns whether it is virtual. A statement that `onlyInserts` needs no triggers for other writes. */
  watch(name: string, onlyInserts = false): boolean {
    if (this.#settled.has(name)) return false
    const table = this.storedTable(name)
    if (table === undefined || table.isVirtual) return table !== undefined
    const watched = this.#watched.get(name)
    if (this.isComplete || watched === 'all writes' || (watched === 'inserts' && onlyInserts)) return false
    // Only a name with an underscore can be that of a shadow table, and the pragma compiles all views.
    const isShadow = name.includes('_') && this.#prepared(IS_SHADOW).get(name) !== undefined
    const triggers = isShadow ? [] : this.#definitionsOf(name, table.sql)
    const needed = triggers.filter(({ event }) => !onlyInserts || event.endsWith(' INSERT'))
    // A trigger that has outlived an undo must not count as a change, or each undo would cause a reload at the next one.
    const existing = new Set(this.#triggerRowsOf(name).map((row) => row['name']))
    this.#create(needed.filter((trigger) => !existing.has(trigger.name)))
    this.#watched.set(name, onlyInserts ? 'inserts' : 'all writes')
    return false
  }

  /** Watches all tables within a command. */
  watchAll(): void {
    this.#watchOthers((tables) => this.#create(tables.flat()))
  }

  /** Watches all tables between two transactions, where a reload of the schema changes no outcome. */
  onCheckpoint(): void {
    this.#watchOthers((tables) => (tables.length < MANY_TABLES ? this.#create(tables.flat()) : this.#createByReload(tables.flat())))
    if (this.#settledSchema !== this.schema) this.#settled = new Set(this.schema.filter(isOrdinary).map(({ name }) => name))
    this.#settledSchema = this.schema
    this.isChanged = false
    this.#reloadsLeft = RELOADS_WITH_TRIGGERS
  }

  /** Passes the triggers of each table that is not watched to `create`. */
  #watchOthers(create: (tables: Definition[][]) => void): void {
    if (this.isComplete) return
    const rows = this.#prepared(`SELECT name ${OWN}`).all()
    const existing = new Set(rows.map(({ name }) => name))
    // Each table has a trigger for this event, which only comes together with all others.
    const others = this.schema.filter((entry) => isOrdinary(entry) && !existing.has(triggerName('AFTER DELETE', entry.name)))
    create(others.map(({ name, sql }) => this.#definitionsOf(name, sql).filter((trigger) => !existing.has(trigger.name))))
    this.isComplete = true
  }

  #definitionsOf(table: string, sql: string): Definition[] {
    return this.#triggersOf(table, sql).map(([event, action]) => {
      const name = triggerName(event, table)
      return { name, event, table, text: `${quotedName(name)} ${event} ON main.${quotedName(table)} ${action}` }
    })
  }

  #triggersOf(table: string, sql: string): Trigger[] {
    const columns = columnsOfTable(this.#db, 'main', table, sql)
    if (!this.#onlyCounts()) return summingTriggers(table, sql, columns.ordinary)
    const { inserted, triggers } = rowIdGuards(this.#db, 'main', table, sql)
    return [...countingTriggers(columns.ordinary, columns.rowid, inserted), ...triggers]
  }

  #create(triggers: readonly Definition[]): void {
    this.isChanged ||= triggers.length > 0
    for (const { text } of triggers) this.#db.exec(`CREATE TEMP TRIGGER IF NOT EXISTS ${text}`)
  }

  #createByReload(triggers: readonly Definition[]): void {
    withWritableSchema(this.#db, () => {
      const add = this.#db.prepare(ADD_ROW)
      this.#db.exec('BEGIN')
      for (const { name, table, text } of triggers) add.run(name, table, `CREATE TRIGGER ${text}`)
      this.#db.exec('COMMIT')
    })
  }

  /** Must accompany each change of the schema, and each undo of one. */
  forget(): void {
    this.isComplete = false
    this.isChanged = true
    this.#stored.clear()
    this.#watched.clear()
    this.#schema = undefined
  }

  /** Drops the triggers of one table. */
  unwatch(table: string): void {
    this.#settled.delete(table)
    this.#drop(this.#triggerRowsOf(table))
  }

  #triggerRowsOf(table: string): Record<string, unknown>[] {
    return this.#prepared(`SELECT name ${OWN} AND tbl_name = ?`).all(table)
  }

  /** Drops the triggers of `guardTemporaryIds`. */
  unguardTemporaryTables(): void {
    this.#drop(this.#prepared(`SELECT name ${OWN} AND name GLOB '_mosaik temp *'`).all())
  }

  /** Drops all triggers one by one, which takes quadratic time. */
  unwatchAll(): void {
    this.#settled.clear()
    this.#drop(this.#prepared(`SELECT name ${OWN}`).all())
  }

  #drop(triggers: readonly Record<string, unknown>[]): void {
    this.forget()
    for (const { name } of triggers) this.#db.exec(`DROP TRIGGER temp.${quotedName(name)}`)
  }

  /** Drops all triggers in linear time, and reloads the schema. */
  unwatchAllByReload(): void {
    this.forget()
    this.#settled.clear()
    // The next writes create a few triggers again. If one reload dropped those too, each undone trial would cause a further reload.
    this.#reloadsLeft = RELOADS_WITH_TRIGGERS
    this.#keepingCounters ??= counterKeeper(this.#db)
    this.#keepingCounters(() => withWritableSchema(this.#db, () => this.#db.exec(`DELETE ${OWN}`)))
  }

  /**
   * Must follow each reload of the schema within a command. SQLite parses all triggers again then, which takes
   * many times as long as the tables themselves. So if that keeps happening, the triggers are dropped until a write or a checkpoint needs them.
   */
  onReload(): void {
    if (this.#reloadsLeft > 0) this.#reloadsLeft--
    else if (this.#prepared(`SELECT 1 ${OWN}`).get() !== undefined) this.unwatchAllByReload()
    this.isChanged = false
  }
}
