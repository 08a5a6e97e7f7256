/** Prints the outcomes of writes that do not fit, while one of three replicas is down. */
import type { SqlClient } from '../../../src/index.ts'
import { Fleet } from './fleet.ts'

const FILL = 'WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000) INSERT INTO t (v) SELECT zeroblob(950) FROM n'
const WIDE = "INSERT INTO copy SELECT id, printf('%.8000c', 'x') FROM t"
const TABLE = 'CREATE TABLE other AS SELECT * FROM t'
const WRITES: Record<string, (sql: SqlClient) => Promise<unknown>> = {
  copy: (sql) => sql.execute('INSERT INTO copy SELECT * FROM t'),
  table: (sql) => sql.execute(TABLE),
  'table, repeated at once': (sql) => sql.execute(TABLE).catch(() => sql.execute(TABLE)),
  index: (sql) => sql.migrate(['CREATE INDEX i ON t (v)']),
  'table that fits only once': (sql) => sql.migrate([`${TABLE} WHERE id <= 9000`]),
  batch: (sql) => sql.batch([WIDE]),
  script: (sql) => sql.executeMultiple(WIDE),
  'index that fits': (sql) => sql.migrate(['CREATE INDEX i ON t (length(v))']),
}

const fleet = new Fleet(1, [32, 32, 32])
const outcomes: Record<string, string> = {}
await fleet.run(async () => {
  const first = fleet.sql(0).migrate(['CREATE TABLE one AS SELECT 1', 'CREATE TABLE other AS SELECT zeroblob(5e7) FROM one'])
  outcomes['before the first checkpoint'] =
    `${await fleet.outcome(first)}, then ${await fleet.outcome(fleet.sql(0).execute('DROP TABLE IF EXISTS one'))}`
  await fleet.sql(0).executeMultiple('CREATE TABLE t (id INTEGER PRIMARY KEY, v); CREATE TABLE copy (id, v)')
  for (let i = 0; i < 17; i++) {
    await fleet.sql(0).execute(FILL)
    await fleet.wait(4_000)
  }
  fleet.kill(2)
  await fleet.wait(10_000)
  for (const [name, write] of Object.entries(WRITES)) {
    const outcome = await fleet.outcome(write(fleet.sql(0)))
    await fleet.wait(1_500)
    const later = await fleet.outcome(fleet.sql(1).execute('INSERT INTO copy VALUES (1, 1)'))
    outcomes[name] = `${outcome}, then ${later}`
    await fleet.wait(5_000)
  }
})
console.log(JSON.stringify({ outcomes, logged: fleet.logged }))
