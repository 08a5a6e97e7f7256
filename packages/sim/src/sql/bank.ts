/** The database of this world, its load, and the oracle. Each restored file is a new *edition*, whose number is in all its rows. */
import { DatabaseSync } from 'node:sqlite'
import type { SqlClient } from '@mosaik/sqlite'
import type { SqlRun } from './run.ts'

const EXPECTED_ERRORS = /^(?:SQLITE_BUSY|ERR_(?:CLOSED|OFFLINE|UNKNOWN|TIMEOUT))$/
/** Counts the rows of another edition, the missing ones, and the cents that no move explains. */
const STATE = `SELECT edition,
  (SELECT count(*) FROM moves WHERE edition != head.edition) + abs(cents - (SELECT count(*) FROM moves))
  + abs(ballast - (SELECT count(*) FROM ballast WHERE text = printf('%01000d', head.edition * 1000 + id))) AS wrong FROM head`

export function editionScript(edition: number, rows: number): string {
  return `CREATE TABLE head (edition, ballast, cents); INSERT INTO head VALUES (${edition}, ${rows}, 0);
    CREATE TABLE moves (id PRIMARY KEY, edition); CREATE TABLE ballast (id INTEGER PRIMARY KEY, text);
    WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${rows})
    INSERT INTO ballast SELECT i, printf('%01000d', ${edition} * 1000 + i) FROM n`
}

export class Bank {
  /** The editions that the database may have. A read rules out the earlier ones. */
  possible: number[] = [0]
  isOpen = true
  readonly #run: SqlRun
  /** The edition in which each acknowledged move was made. */
  readonly #moves = new Map<number, number>()
  #next = 0

  constructor(run: SqlRun) {
    this.#run = run
  }

  /** Makes moves and reads for as long as `isRunning`. */
  async work(sql: SqlClient, isRunning: () => boolean): Promise<void> {
    const run = this.#run
    while (this.isOpen && isRunning()) {
      await this.move(sql, run.draw.float(0, 150))
      await this.read(sql).catch(this.#expect)
      await run.pass(run.draw.float(200, 1_500))
    }
  }

  /** Makes one move in a transaction that stays open for `ms`. */
  async move(sql: SqlClient, ms: number, onOpen?: () => void): Promise<void> {
    const id = this.#next++
    const transact = async (): Promise<void> => {
      using tx = await sql.transaction()
      const [head] = (await tx.execute('SELECT edition, cents FROM head')).rows
      const edition = Number(head?.['edition'])
      await tx.execute('INSERT INTO moves VALUES (?, ?)', [id, edition])
      onOpen?.()
      await this.#run.pass(ms)
      await tx.execute('UPDATE head SET cents = ?', [Number(head?.['cents']) + 1])
      await tx.commit()
      this.#moves.set(id, edition)
      this.#run.count('transactions')
    }
    // A transaction marks the code that follows it, which must not be the caller's.
    await Promise.resolve().then(transact).catch(this.#expect)
  }

  /** Returns the edition that a strong read finds. */
  async read(sql: SqlClient): Promise<number> {
    const earliest = this.possible[0] as number
    const before = this.possible
    const [row] = (await sql.execute(STATE)).rows
    const edition = Number(row?.['edition'])
    if (row?.['wrong'] !== 0)
      this.#run.violate('databases-are-whole', `a read of edition ${edition} has found ${String(row?.['wrong'])} wrong rows`)
    if (edition < earliest || ![...before, ...this.possible].includes(edition))
      this.#run.violate('restores-tell-the-truth', `a read has found edition ${edition}, instead of ${this.possible.join(' or ')}`)
    this.possible = this.possible.filter((each) => each >= edition)
    return edition
  }

  /** Checks a member's file with plain SQLite. */
  judge(name: string, path: string, edition: number): void {
    const run = this.#run
    using db = new DatabaseSync(path, { readOnly: true })
    const state = db.prepare(STATE).get()
    const integrity = db.prepare('PRAGMA integrity_check').get()?.['integrity_check']
    if (integrity !== 'ok' || state?.['edition'] !== edition || state['wrong'] !== 0)
      run.violate('databases-are-whole', `${name} has ${JSON.stringify({ ...state, integrity })}, instead of edition ${edition}`)
    const stored = new Set(
      db
        .prepare('SELECT id FROM moves')
        .all()
        .map(({ id }) => id),
    )
    const lost = [...this.#moves].filter(([id, madeIn]) => madeIn === edition && !stored.has(id))
    if (lost.length > 0) run.violate('writes-stay', `${name} lacks the moves ${lost.map(([id]) => id).join(', ')}`)
    if (db.prepare("SELECT 1 FROM sqlite_schema WHERE name GLOB '_mosaik_*'").get() !== undefined)
      run.violate('staged-files-go', `${name} still has a staged file`)
  }

  readonly #expect = (error: unknown): void => {
    if (!EXPECTED_ERRORS.test(String((error as { code?: unknown }).code))) this.#run.surprise(error)
  }
}
