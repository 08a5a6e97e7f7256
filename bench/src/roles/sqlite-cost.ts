import { mkdtempDisposable } from 'node:fs/promises'
import { join } from 'node:path'
import { DatabaseSync, type StatementSync } from 'node:sqlite'
import { type SqliteDatabase, sqliteMachine } from '@mosaik/sqlite'
import { tell } from './role.ts'

export interface CostOptions {
  readonly directory: string
  readonly workload: keyof typeof WORKLOADS
  readonly runs: number
}

interface Workload {
  readonly schema: string
  /** Number of calls between two commits. */
  readonly calls: number
  readonly work: (db: SqliteDatabase, call: number) => unknown
  readonly as: 'command' | 'query' | 'migration'
}

const numbers = (count: number): string => `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count})`
const COLUMNS = Array.from({ length: 40 }, (_, i) => `c${i}`)

const WORKLOADS: Record<'migrations' | 'report' | 'column' | 'rows', Workload> = {
  migrations: {
    schema: '',
    calls: 200,
    as: 'migration',
    work: (db, i) =>
      db.exec(`CREATE TABLE t${i} (id INTEGER PRIMARY KEY, a, b, c); CREATE INDEX i${i} ON t${i} (a); INSERT INTO t${i} (a) VALUES (1)`),
  },
  report: {
    schema: `CREATE TABLE t (at DEFAULT CURRENT_TIMESTAMP, due DEFAULT (date('now')));
      ${numbers(100_000)} INSERT INTO t SELECT datetime(1700000000 + i * 300, 'unixepoch'), NULL FROM n`,
    calls: 2,
    as: 'query',
    work: (db) => db.prepare('SELECT date(at) AS day, count(*) FROM t GROUP BY day').all(),
  },
  column: {
    schema: `CREATE TABLE t (id INTEGER PRIMARY KEY, n, ${COLUMNS.join()});
      ${numbers(2_000)} INSERT INTO t SELECT i, 1000, ${COLUMNS.map((_, c) => (c % 2 === 1 ? 'i' : "'text ' || i")).join()} FROM n`,
    calls: 2_048,
    as: 'command',
    work: (db, i) => db.prepare('UPDATE t SET n = n + 1 WHERE id = ?').run(1 + ((i * 7_919) % 2_000)).changes,
  },
  rows: {
    schema: `CREATE TABLE t (id INTEGER PRIMARY KEY, n, v); ${numbers(100_000)} INSERT INTO t SELECT i, i, printf('%100d', i) FROM n`,
    calls: 1,
    as: 'command',
    work: (db) => db.exec('UPDATE t SET n = n + 1'),
  },
}

/** Returns the CPU time of `work`, ms. */
function cpuOf(work: () => void): number {
  const before = process.cpuUsage()
  work()
  const { user, system } = process.cpuUsage(before)
  return (user + system) / 1_000
}

function onMachine(directory: string, { schema, calls, work, as }: Workload): number {
  const migrations = Array.from({ length: as === 'migration' ? calls : 0 }, (_, i) => (db: SqliteDatabase) => work(db, i))
  const machine = sqliteMachine({ name: 'bench', setup: (db) => db.exec(schema), migrations, apply: work, query: work })
  const context = { now: Date.now(), seed: '0'.repeat(64) }
  const call = {
    command: (i: number) => machine.apply(i, context as never),
    query: (i: number) => machine.query(i),
    migration: (i: number) => machine.applyRules?.(i + 1, context),
  }[as]
  machine.recover(directory)
  machine.checkpoint(Uint8Array.of(1))
  const ms = cpuOf(() => {
    for (let i = 0; i < calls; i++) {
      const reply = call(i)
      if (reply instanceof Error) throw reply
    }
    machine.digest?.()
    machine.checkpoint(Uint8Array.of(1))
  })
  void machine.close?.()
  return ms
}

function onPlain(directory: string, { schema, calls, work }: Workload): number {
  using file = new DatabaseSync(join(directory, 'plain'))
  file.exec(`${schema}; PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA cache_size = -8192; BEGIN`)
  const compiled: Record<string, StatementSync> = {}
  const db: SqliteDatabase = { exec: (sql) => file.exec(sql), prepare: (sql) => (compiled[sql] ??= file.prepare(sql)) }
  return cpuOf(() => {
    for (let i = 0; i < calls; i++) work(db, i)
    file.exec('COMMIT; PRAGMA wal_checkpoint(PASSIVE)')
  })
}

/** Measures the machine without a group, in turns with plain `node:sqlite`. The first turn only warms up. */
export async function run({ directory, workload, runs }: CostOptions): Promise<void> {
  const ours: number[] = []
  const plain: number[] = []
  for (let turn = 0; turn <= runs; turn++) {
    await using room = await mkdtempDisposable(join(directory, 'bench-sqlite-'))
    ours.push(onMachine(room.path, WORKLOADS[workload]))
    plain.push(onPlain(room.path, WORKLOADS[workload]))
  }
  tell({ type: 'measured', ours: ours.slice(1), plain: plain.slice(1) })
}
