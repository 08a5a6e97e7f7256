import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { groupKey, type Network } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { sqlHandler } from '@mosaik/sqlite/http'
import { times } from '../inputs.ts'
import type { Rig } from '../rig.ts'
import type { Baseline, Sheet, Suite } from '../sheet.ts'
import { inTurn } from '../work.ts'

export const SQL_SUITES: readonly Suite[] = [
  { name: 'sql results', n: 4_000, of: 'rows; figures per row', run: results },
  { name: 'sql schemas', n: 30, of: 'tables', run: schemas },
]

export const SQL_SECRET: string = 'sweep'
export const ORDERS_TABLE: string =
  'CREATE TABLE orders (id INTEGER PRIMARY KEY, customer TEXT, city TEXT, total REAL, placed INTEGER, paid INTEGER, note TEXT, count INTEGER)'

const ALL = 'SELECT * FROM orders'
const ONE = 'SELECT * FROM orders WHERE id = ?'
const REPORT = 'SELECT count, sum(total) FROM orders GROUP BY count'
const NATIVE = 'node:sqlite'

type Sql = ReturnType<typeof openSql>
/** Sends one request of libSQL's protocol. */
type Post = (step: object) => Promise<void>

/** A replicated database and a plain one, with the same content. */
interface Pair {
  readonly network: Network
  readonly sql: Sql
  readonly plain: DatabaseSync
}

async function pairOf(rig: Rig, script: string): Promise<Pair> {
  const network = await rig.node({ replicas: 1, dataDir: rig.directory() })
  const sql = openSql(network, { key: groupKey(SQL_SECRET) })
  const plain = new DatabaseSync(join(rig.directory(), 'plain.db'))
  rig.defer(() => plain.close())
  plain.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF')
  plain.exec(script)
  await sql.executeMultiple(script)
  return { network, sql, plain }
}

async function overHttp(rig: Rig, sql: Sql): Promise<Post> {
  const token = randomUUID()
  const server = createServer(sqlHandler(sql, { token })).listen(0, '127.0.0.1')
  await once(server, 'listening')
  rig.defer(() => server.close().closeAllConnections())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/v2/pipeline`
  return async (step) => {
    const sent = request(url, { method: 'POST', headers: { authorization: `Bearer ${token}` } })
    sent.end(JSON.stringify({ requests: [step, { type: 'close' }] }))
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    const start = Buffer.concat(await response.toArray()).toString('utf8', 0, 300)
    if (!start.includes('"type":"ok"')) throw new Error(start)
  }
}

async function results(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const insert = `WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < ${n})
    INSERT INTO orders SELECT i, 'Zoë Müller ' || i, 'Zürich', i * 0.37, 1700000000000 + i, i % 2, NULL, i % 7 FROM c`
  const pair = await pairOf(rig, `${ORDERS_TABLE}; ${insert}`)
  const { network, sql, plain } = pair
  const remote = openSql(await rig.client(network), { key: groupKey(SQL_SECRET) })
  const post = await overHttp(rig, sql)
  const native = (text: string): Baseline => [NATIVE, () => plain.prepare(text).all()]
  const inTransaction = async (): Promise<void> => {
    using tx = await sql.transaction('read')
    await tx.execute(ALL)
  }
  await remote.execute('SELECT 1')
  await sheet.eachOf('all rows of 8 columns', n, () => sql.execute(ALL), native(ALL))
  await sheet.eachOf('the same on a client', n, () => remote.execute(ALL), native(ALL))
  await sheet.eachOf('the same over HTTP', n, () => post({ type: 'execute', stmt: { sql: ALL } }), native(ALL))
  await sheet.eachOf('the same in a transaction', n, inTransaction, native(ALL))

  const { rows } = await sql.execute(ALL)
  const plainRows = plain.prepare(ALL).all()
  await sheet.eachOf('JSON.stringify of the rows', n, () => JSON.stringify(rows), [NATIVE, () => JSON.stringify(plainRows)])
  await sheet.eachOf('a report', n, () => sql.execute(REPORT), native(REPORT))
  await manyArguments(sheet, pair, n)
  await manyReads(sheet, pair, post, n / 10)

  const large = `SELECT printf('%.*c', ${25 * n}, 'ü'), zeroblob(${25 * n})`
  await sheet.eachOf('a text and a blob of 25 N bytes, per kB', n / 20, () => remote.execute(large), native(large))
}

async function manyArguments(sheet: Sheet, { sql, plain }: Pair, n: number): Promise<void> {
  const countIn = (parameters: readonly string[]): string => `SELECT count(*) FROM orders WHERE id IN (${parameters.join()})`
  const ids = times(n / 2, (i) => 2 * i)
  const byPosition = countIn(ids.map(() => '?'))
  const nativeByPosition: Baseline = [NATIVE, () => plain.prepare(byPosition).all(...ids)]
  await sheet.eachOf('IN with N / 2 arguments, per argument', ids.length, () => sql.execute(byPosition, ids), nativeByPosition)

  const named = Object.fromEntries(ids.slice(0, n / 10).map((id) => [`p${id}`, id]))
  const byName = countIn(Object.keys(named).map((name) => `:${name}`))
  const nativeByName: Baseline = [NATIVE, () => plain.prepare(byName).all(named)]
  await sheet.eachOf('IN with N / 10 named arguments, per argument (scans)', n / 10, () => sql.execute(byName, named), nativeByName)
}

async function manyReads(sheet: Sheet, { sql, plain }: Pair, post: Post, total: number): Promise<void> {
  const prepared = plain.prepare(ONE)
  const native: Baseline = [NATIVE, () => times(total, (i) => prepared.all(i))]
  const statements = times(total, (i) => ({ sql: ONE, args: [i] }))
  const steps = times(total, (i) => ({ stmt: { sql: ONE, args: [{ type: 'integer', value: `${i}` }] } }))
  await sheet.eachOf('a batch of N / 10 reads, per read', total, () => sql.batch(statements, 'read'), native)
  await sheet.eachOf('the same over HTTP, per read', total, () => post({ type: 'batch', batch: { steps } }), native)
}

function createTable(i: number): string {
  return `CREATE TABLE t_${i} (id INTEGER PRIMARY KEY, parent INTEGER REFERENCES orders, name TEXT, made TEXT DEFAULT CURRENT_TIMESTAMP);
    CREATE INDEX i_${i} ON t_${i} (parent);`
}

async function schemas(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const { sql, plain } = await pairOf(rig, ORDERS_TABLE)
  const script = times(n, createTable).join('')
  const nativeScript: Baseline = [NATIVE, () => plain.exec(`BEGIN; ${script} COMMIT`)]
  await sheet.once('one script creates N tables, per table', n, () => sql.executeMultiple(script), nativeScript)

  const statements = (name: string, total: number, text: (i: number) => string): Promise<void> => {
    const native: Baseline = [NATIVE, () => times(total, (i) => plain.prepare(text(i)).all())]
    return sheet.once(name, total, () => inTurn(total, (i) => sql.execute(text(i))), native)
  }
  const orInsert = (i: number, text: string): string => (i % 2 === 0 ? text : 'INSERT INTO t_1 DEFAULT VALUES')
  await statements('a read with a new text', 200, (i) => `SELECT * FROM t_${i % n} WHERE id = ${i}`)
  await statements('an insert with a new text', 200, (i) => `INSERT INTO t_${i % n} (name) VALUES ('Zoë ${i}')`)
  await statements('table_info', 30, (i) => `PRAGMA table_info(t_${i})`)
  await statements('a look into sqlite_schema', 50, (i) => `SELECT sql FROM sqlite_schema WHERE name = 't_${i % n}'`)
  await statements('an ignored insert', 50, () => 'INSERT OR IGNORE INTO t_0 (id) VALUES (1)')
  await statements('CREATE TABLE IF NOT EXISTS of an old table, then an insert', 20, (i) =>
    orInsert(i, 'CREATE TABLE IF NOT EXISTS t_0 (id)'),
  )
  await statements('a new table, then an insert', 10, (i) => orInsert(i, `CREATE TABLE new_${i} (id)`))
  await statements('a new index, then an insert', 10, (i) => orInsert(i, `CREATE INDEX by_name_${i} ON t_2 (name)`))
  const withTemporary = 'CREATE TEMP TABLE ids AS SELECT id FROM t_1; DELETE FROM t_1 WHERE id IN ids; DROP TABLE ids'
  const nativeTemporary: Baseline = [NATIVE, () => times(10, () => plain.exec(withTemporary))]
  await sheet.once('a script with a temporary table', 10, () => inTurn(10, () => sql.executeMultiple(withTemporary)), nativeTemporary)
  await statements('a new column, then an insert (scans)', 10, (i) => orInsert(i, `ALTER TABLE t_3 ADD c_${i}`))
}
