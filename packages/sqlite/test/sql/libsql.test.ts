/** Random client programs, played on `openSql` and on `@libsql/client`. They may differ only as the manual says. */
import { readFileSync } from 'node:fs'
import { createClient } from '@libsql/client'
import { expect, it, onTestFinished } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { openTestSql } from '../../src/testing/index.ts'
import { DIFFERENCES, expectedOf, OFF, ON, outcomeOf, play } from './libsql-calls.ts'
import { withPods } from './pods.ts'

const SEEDS = Array.from({ length: sized(1, 200) }, (_, i) => i + 1)
const STEPS = 100
const SCHEMA = `CREATE TABLE users (id INTEGER PRIMARY KEY, name TEXT UNIQUE, at DEFAULT CURRENT_DATE);
  CREATE TABLE orders (id INTEGER PRIMARY KEY, user REFERENCES users ON DELETE CASCADE, price INTEGER CHECK (price < 95));
  CREATE TABLE archive (id INTEGER PRIMARY KEY, name, price); CREATE TABLE current_date (day)`
const ENSURE = ['CREATE TABLE IF NOT EXISTS reports (text)', 'CREATE INDEX IF NOT EXISTS by_text ON reports (text)']
const ARCHIVE = 'INSERT INTO archive (name, price) SELECT name, price FROM orders JOIN users ON users.id = user ORDER BY orders.id'
const READS = [
  'SELECT id, name FROM users ORDER BY id',
  ...['orders', 'archive', 'current_date'].map((table) => `SELECT * FROM ${table} ORDER BY rowid`),
  'SELECT count(*) FROM current_date',
  'SELECT name, sum(price) / 2.0 AS half FROM users LEFT JOIN orders ON users.id = user GROUP BY 1 ORDER BY 1',
  'SELECT type, name FROM sqlite_schema ORDER BY name',
  'PRAGMA foreign_keys',
]

function generator(seed) {
  let state = seed * 2_654_435_761
  let serial = 0
  const below = (count) => (((state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0) / 2 ** 32) * count) | 0
  const pick = (list) => list[below(list.length)]
  const some = (make) => Array.from({ length: 1 + below(3) }, make)
  const user = () => `INSERT OR ${pick(['ABORT', 'IGNORE', 'IGNORE'])} INTO users (id, name) VALUES (${below(8)}, 'user ${below(20)}')`
  const order = () => `INSERT INTO orders (user, price) SELECT id, ${below(100)} FROM users WHERE id % 2 = ${below(2)} ORDER BY id`
  const writes = [
    ...[user, user, order, order, () => ARCHIVE],
    () => `INSERT INTO orders (user, price) VALUES (${below(8)}, ${below(100)})`,
    () => `UPDATE orders SET price = price - ${below(30)} WHERE id % 3 = ${below(3)}`,
    () => `DELETE FROM ${pick(['users', 'orders', 'archive'])} WHERE id % 3 = ${below(3)}`,
    () => `WITH n (i) AS (SELECT 1 UNION SELECT i + 1 FROM n WHERE i < ${below(4)}) INSERT INTO current_date SELECT i FROM n`,
  ]
  const write = () => pick(writes)()
  const statements = [
    ...[write, write, write, () => pick(READS)],
    () => ({ sql: 'INSERT INTO current_date VALUES (?), (?)', args: [pick([null, 'text', 1.5, 7, 7n]), Uint8Array.of(below(9))] }),
    () => ({ sql: 'UPDATE users SET name = :name WHERE id = :id RETURNING id, name', args: { name: `user ${below(20)}`, id: below(8) } }),
  ]
  const statement = () => pick(statements)()
  const guard = () => [
    'DROP TRIGGER IF EXISTS sane',
    `CREATE TRIGGER sane BEFORE INSERT ON orders WHEN new.price < ${below(15)} BEGIN SELECT RAISE(ABORT, ${pick([`"it's cheap"`, "'cheap'"])}); END`,
  ]
  const texts = () => (below(5) === 0 ? guard() : some(write))
  const migration = () => ['migrate', [...texts(), `CREATE TABLE step${++serial} (v)`, ...pick([[], [ON]])]]
  const simpleCalls = [
    () => ['execute', statement()],
    () => ['execute', write()],
    () => ['batch', some(statement)],
    () => ['script', texts()],
    () => ['script', [OFF, 'BEGIN', ...texts(), 'COMMIT', ...pick([[], [ON]])]],
    () => ['transaction', some(statement), pick(['commit', 'commit', 'rollback'])],
    () => ['execute', pick([OFF, ON])],
  ]
  const simple = () => pick(simpleCalls)()
  /** A read that starts with a write may overtake it. */
  const writing = () => {
    const call = simple()
    return call[0] === 'transaction' || ![call[1]].flat().every((one) => READS.includes(one)) ? call : writing()
  }
  /** A program is a list of groups, and the calls of a group start together. A client's first migration brings it up to date. */
  const programs = [
    ...[() => [[simple()]], () => [[simple()], [simple()]], () => [[migration()]], () => [[['migrate', ENSURE]]]],
    () => [[['execute', pick(READS)]]],
    () => [[['execute', OFF]], [migration()], [['execute', 'PRAGMA foreign_keys']]],
    () => [[writing(), ...some(writing)]],
    () => [[['execute', ARCHIVE], ...some(writing)]],
    () => [[['migrate', [`CREATE TABLE step${++serial} (v)`]]], [['batch', [order(), ARCHIVE]], migration()]],
  ]
  return { below, pick, program: () => pick(programs)() }
}

function openLibsql() {
  const client = createClient({ url: ':memory:' })
  onTestFinished(() => client.close())
  return client
}

/** A migration that another client has overtaken is run again, after a read. */
async function asMigrator(sql, call) {
  const outcome = await play(sql, call)
  if (!/run the migrator again/.test(outcome.message)) return outcome
  await sql.execute('SELECT 1')
  return await play(sql, call)
}

it.each(SEEDS)('members and clients give the results of libSQL in the program %d', { tags: ['slow'] }, (seed) =>
  withPods(
    async ({ start, add, kill, restart, wait }) => {
      const { below, pick, program } = generator(seed)
      const libsql = openLibsql()
      const pods = [...(await start()), await add('y')]
      const [members, clients] = [pods.slice(0, 3), pods.slice(3)]
      /** Each client stands for a connection with its own pragma. */
      const keys = new WeakMap()
      let dead
      async function together({ sql, name }, calls) {
        const outcomes = await Promise.all(calls.map((call) => asMigrator(sql, call)))
        await libsql.execute(keys.get(sql) ?? ON)
        // libSQL runs such calls one after the other too, but it refuses them while a transaction has its connection.
        for (const [i, call] of calls.entries())
          expect(
            outcomeOf(outcomes[i]),
            `${name}: ${call
              .flat()
              .map((part) => part.sql ?? part)
              .join('; ')}`,
          ).toEqual(outcomeOf(await expectedOf(libsql, call)))
        keys.set(sql, (await libsql.execute('PRAGMA foreign_keys')).rows[0][0] === 1 ? ON : OFF)
      }
      await together(pods[0], [['script', [SCHEMA]]])
      for (let step = 0; step < STEPS; step++) {
        const pod = pick(pods.filter((each) => each !== dead))
        for (const calls of program()) await together(pod, calls)
        if (below(25) === 0) await wait(65_000)
        if (step % 20 === 5) {
          kill((dead = pick(members)))
          await together(pick(clients), [['execute', ARCHIVE]])
        } else if (step % 20 === 12) {
          await restart(dead)
          await dead.network.ready()
          dead = undefined
        }
      }
      for (const pod of pods) for (const text of READS) await together(pod, [['execute', text]])
    },
    {},
    seed,
  ),
)

it('the manual lists exactly the known differences', () => {
  const page = readFileSync(new URL('../../../../docs/from-sqlite.md', import.meta.url), 'utf8')
  const [, ...items] = page.split('## Differences from libSQL')[1].split('\n## ')[0].split('\n- ')
  expect(items).toEqual(Object.keys(DIFFERENCES).map((words) => expect.stringContaining(words)))
})

it.each(Object.entries(DIFFERENCES))('differs from libSQL: %s', async (_, [program, ofMosaik, ofLibsql]) => {
  const outcomes = []
  for (const client of [openTestSql(), openLibsql()]) {
    await client.executeMultiple('CREATE TABLE p (id INTEGER PRIMARY KEY); CREATE TABLE c (p REFERENCES p)')
    outcomes.push(await program(client).catch((error) => error.code))
  }
  expect(outcomes).toEqual([ofMosaik, ofLibsql])
})
