import { simGroup, stateMachineSuite } from '@mosaik/raft/testing'
import { describe, expect, it } from 'vitest'
import { sized } from '../../../tools/test/time.ts'
import { sqliteMachine } from '../src/index.ts'

const create = () =>
  sqliteMachine({
    name: 'counts',
    setup: (db) => db.exec('CREATE TABLE counts (count INTEGER CHECK (count > 0))'),
    migrations: [(db) => db.exec('ALTER TABLE counts ADD remark')],
    apply: (db, count) => db.prepare('INSERT INTO counts (count) VALUES (?)').run(count),
    query: (db) => db.prepare('SELECT * FROM counts').all(),
  })

const builder = () => ({ create, command: (prng) => prng.uint32() % 4, query: () => null })
stateMachineSuite('SQLite', builder, { describe, it }, sized({ histories: 1, commands: 12 }, {}))

it('runs in simGroup through a power cut and a wipe', { tags: ['slow'] }, async () => {
  await using cluster = await simGroup({ machine: create, seed: 1 })
  const [member] = cluster.members
  for (const wiped of [false, true]) {
    await cluster.run(member.group.execute(1))
    await cluster.pass('2s')
    cluster.cutPower(member)
    await cluster.restart(member, { wiped })
    await cluster.converged()
  }
  expect(member.machine.query(null)).toHaveLength(2)
})

it('the suite compares the rows at level 6, which include those of CREATE TABLE … AS', async () => {
  let machines = 0
  const differing = () => {
    const own = ++machines
    return sqliteMachine({ name: 'differing', apply: (db) => db.exec(`CREATE TABLE IF NOT EXISTS t AS SELECT ${own} AS v`), query() {} })
  }
  const cases = new Map()
  const runner = { describe: (_, register) => register(), it: (name, run) => cases.set(name, run) }
  stateMachineSuite('differing', () => ({ create: differing, command: () => null }), runner, { histories: 1, commands: 3 })
  await expect(cases.get('the same commands make the same replies and the same state')()).rejects.toThrow('two state machines differ')
  await expect(cases.get('a restart returns to the last checkpoint and its note')()).rejects.toThrow('has another digest')
})
