/** Keeps a file's row sum and page sum up to date, from the pages that each commit writes. */
import type { DatabaseSync } from 'node:sqlite'
import { crc32 } from 'node:zlib'
import { CellSum } from './cell-sum.ts'
import { columnsOfTable } from './columns.ts'
import { changedPages, PageReader } from '../logic/page-reader.ts'
import { PageSum } from './page-sum.ts'
import { withFile } from './files.ts'
import { pragmaNumber } from './runtime.ts'
import { addSumsColumn, ownRootOf, storedSums, storeSums, type Sums, type Tables } from './stored-sums.ts'
import { type Commit, imagesOfCommit } from './write-ahead-log.ts'

const TABLES = `SELECT name, sql, rootpage, name IN (SELECT name FROM pragma_table_list WHERE type = 'shadow') AS isShadow
  FROM main.sqlite_schema WHERE type = 'table' AND rootpage > 0 AND name NOT GLOB 'sqlite_*' AND name != '_mosaik' ORDER BY name`

type StoredTable = { readonly name: string; readonly sql: string; readonly rootpage: bigint; readonly isShadow: bigint }

/**
 * After a commit, each changed page is new in the write-ahead log, and old in the main file. A second commit stores the sums that
 * follow from those pairs. Each connection has its own `FileSums`.
 */
export class FileSums {
  /** Whether the first page sum is known, but not stored yet. */
  needsCheckpoint = false
  readonly hasPointerMap: boolean
  readonly #db: DatabaseSync
  readonly #path: string
  readonly #fd: number
  #sums: Sums | undefined
  /** Whether a checkpoint has stored sums. */
  #areStored: boolean
  /** The tables at the last commit. */
  #tables: Tables
  #schemaVersion: number
  /** The amount by which this connection's commits have changed the page sum. */
  #drift = 0

  constructor(db: DatabaseSync, path: string, fd: number) {
    this.#db = db
    this.#path = path
    this.#fd = fd
    this.hasPointerMap = pragmaNumber(db, 'auto_vacuum') !== 0
    this.#sums = storedSums(db)
    this.#areStored = this.#sums !== undefined
    this.#tables = readTables(db)
    this.#schemaVersion = pragmaNumber(db, 'schema_version')
  }

  /** The row sum at the last commit. Undefined if the file has no sums. */
  get rows(): number | undefined {
    return this.#sums?.rows
  }

  /** Whether the last commit has only the row sum. */
  get lacksPageSum(): boolean {
    return this.#areStored && this.#sums?.pages === undefined
  }

  /** Whether the sums still need the old pages, so that the write-ahead log must not be copied. */
  get isUnfinished(): boolean {
    return this.#sums?.basis !== undefined
  }

  /** Starts the row sum at the last commit, if the file has a pointer map. */
  begin(): void {
    addSumsColumn(this.#db)
    if (this.hasPointerMap) this.#sums = { rows: 0 }
  }

  /** Takes the first page sum from `read`, which adds up the pages of the last commit while later ones follow. */
  async addPageSum(read: (ownRoot: number) => Promise<number>): Promise<void> {
    const drift = this.#drift
    const pages = await read(this.#tables.ownRoot)
    this.#sums = { ...(this.#sums as Sums), pages: (pages + this.#drift - drift) | 0 }
    this.needsCheckpoint = true
  }

  /** Must follow all other changes of the transaction. `last` is the commit before. */
  beforeCommit(last: Commit): void {
    if (this.#sums !== undefined) this.#store({ ...this.#sums, basis: { ...last, ...this.#tables } })
  }

  /** Makes the second commit, if one is due. It must precede the copying of the first, which overwrites the old pages. */
  afterCommit(): void {
    const version = pragmaNumber(this.#db, 'schema_version')
    if (version !== this.#schemaVersion) this.#tables = readTables(this.#db)
    this.#schemaVersion = version
    if (this.#sums?.basis === undefined) return
    const { rows, pages, basis } = this.#sums
    const change = withFile(`${this.#path}-wal`, 'r', (wal) => this.#changeSince(basis, wal))
    // Another program has copied the commit after a crash. The row sum then differs once, and the page sum is computed again.
    if (change === undefined) return this.#store({ rows })
    this.#store({ rows: (rows + change.rows) | 0, pages: pages === undefined ? undefined : (pages + change.pages) | 0 })
    this.#drift = (this.#drift + change.pages) | 0
    this.#areStored = true
    this.needsCheckpoint = false
  }

  #store(sums: Sums): void {
    storeSums(this.#db, sums)
    this.#sums = sums
  }

  #changeSince(basis: Commit & Tables, wal: number): { rows: number; pages: number } | undefined {
    const images = imagesOfCommit(this.#fd, wal, pragmaNumber(this.#db, 'page_size'), basis)
    if (images === undefined) return undefined
    const change = { rows: 0, pages: 0 }
    try {
      const before = summandsOf(new PageReader(images.before), basis)
      const after = summandsOf(new PageReader(images.after), this.#tables)
      const changed = changedPages(before.reader, after.reader, images.written)
      for (const page of changed) {
        change.rows = (change.rows + after.rows.of(page, changed) - before.rows.of(page, changed)) | 0
        change.pages = (change.pages + after.pages.of(page) - before.pages.of(page)) | 0
      }
      change.rows = (change.rows + after.rows.ofPostponed(before.rows) - before.rows.ofPostponed(after.rows)) | 0
    } catch (error) {
      // A page is malformed. The file then fits neither sum, which the next comparison or check reports.
      if (!(error instanceof RangeError)) throw error
    }
    // A new virtual table can turn a table into one of its own, whose rows would then count in only one of the images.
    return basis.shadows === this.#tables.shadows ? change : { ...change, rows: 0 }
  }
}

function summandsOf(reader: PageReader, { roots, ownRoot }: Tables): { reader: PageReader; rows: CellSum; pages: PageSum } {
  return { reader, rows: new CellSum(reader, new Map(roots)), pages: new PageSum(reader, ownRoot) }
}

function readTables(db: DatabaseSync): Tables {
  const all = db.prepare(TABLES).all() as StoredTable[]
  // A rowid counts if it is a column.
  const countsRowid = ({ name, sql }: StoredTable): boolean => columnsOfTable(db, 'main', name, sql).rowid !== undefined
  return {
    roots: all.filter(({ isShadow }) => !isShadow).map((table) => [Number(table.rootpage), countsRowid(table)]),
    ownRoot: ownRootOf(db),
    shadows: crc32(JSON.stringify(all.filter(({ isShadow }) => isShadow).map(({ name }) => name))),
  }
}
