/** `node kills.ts SEED` writes around the limit of room on volumes of different sizes, kills replicas, and prints what it has seen. */
import type { SqlClient } from '../../../src/index.ts'
import { Fleet } from './fleet.ts'

const fleet = new Fleet(Number(process.argv[2]), [16, 20, 64])
const below = (end: number): number => Math.floor(fleet.world.prng.float() * end)
/** The outcome of each write, by the id that it stores. */
const outcomes = new Map<number, string>()
const calls: Promise<unknown>[] = []
const writing = new AbortController()
let nextId = 1

function largeWrite(sql: SqlClient, mark: string): Promise<unknown> {
  const value = `zeroblob(${2_000_000 + below(4_000_000)})`
  const form = below(3)
  if (form === 0) return sql.executeMultiple(`${mark}; INSERT INTO pad VALUES (${value}); DELETE FROM pad`)
  if (form === 1) return sql.batch([mark, `INSERT INTO pad SELECT ${value} FROM one`, 'DELETE FROM pad'])
  return sql.executeMultiple(`${mark}; CREATE TABLE copy AS SELECT zeroblob(${30_000_000 + below(60_000_000)}) FROM one; DROP TABLE copy`)
}

async function keepWriting(write: (sql: SqlClient, mark: string) => Promise<unknown>, pauseMs: number): Promise<void> {
  while (!writing.signal.aborted) {
    const id = nextId++
    // The call of a killed replica never ends.
    const call = write(fleet.sql(below(3)), `INSERT INTO done VALUES (${id})`)
    calls.push(fleet.outcome(call).then((outcome) => outcomes.set(id, outcome)))
    await fleet.wait(pauseMs / 10 + below(pauseMs))
  }
}

await fleet.run(async () => {
  await fleet.sql(0).executeMultiple('CREATE TABLE done (id INTEGER PRIMARY KEY); CREATE TABLE pad (v); CREATE TABLE one AS SELECT 1')
  const writers = [keepWriting(largeWrite, 2_000), keepWriting((sql, mark) => sql.execute(mark), 300)]
  for (let round = 0; round < 6; round++) {
    await fleet.wait(3_000 + below(4_000))
    const victim = below(3)
    fleet.kill(victim)
    await fleet.wait(below(9_000))
    await fleet.start(victim)
  }
  writing.abort()
  await Promise.all(writers)
  await Promise.all(calls)
  await fleet.wait(30_000)
  const last = await fleet.outcome(fleet.sql(0).execute('INSERT INTO done VALUES (0)'))
  const idsOn = async (i: number): Promise<unknown[]> => (await fleet.sql(i).execute('SELECT id FROM done')).rows.map((row) => row[0])
  const stored = await Promise.all([0, 1, 2].map((i) => idsOn(i).catch(String)))
  console.log(JSON.stringify({ last, outcomes: [...outcomes], stored, logged: fleet.logged }))
})
