import { describe, expect, it } from 'vitest'
import { sized } from '../../../tools/test/time.ts'
import { sqliteMachine } from '../src/index.ts'
import { startCluster } from './cluster.ts'

const release = (name) => () =>
  sqliteMachine({
    name: 'test',
    setup: (db) => db.exec('CREATE TABLE t (id, release)'),
    apply: (db, id) => db.exec(`INSERT INTO t VALUES (${id}, '${name}')`),
    query: (db, sql) => db.prepare(sql, { returnArrays: true }).all().flat(),
  })

async function start(seed) {
  const cluster = await startCluster(release('old'), { seed })
  await cluster.settled()
  const acknowledged = []
  let count = 0
  async function load(ms) {
    for (const end = cluster.now + ms; cluster.now < end; await cluster.pass(200)) {
      const id = count++
      cluster.members[id % 3].group.execute(id).then(
        () => acknowledged.push(id),
        () => {},
      )
    }
  }
  async function replace(i, name, ms) {
    await cluster.leave(cluster.members[i])
    await cluster.restart(cluster.members[i], { machine: release(name) })
    await load(ms)
  }
  const failures = () => cluster.members.map(({ events }) => events.find(({ type }) => type === 'failed')?.error.message)
  async function expectWhole() {
    await load(15_000)
    await cluster.pass('5s')
    expect(failures()).toEqual([undefined, undefined, undefined])
    const tables = []
    for (const member of cluster.members) tables.push(await cluster.read(member, 'SELECT * FROM t'))
    expect(tables).toEqual([tables[0], tables[0], tables[0]])
    expect(acknowledged).toContain(count - 1)
    expect(acknowledged.filter((id) => !tables[0].includes(id))).toEqual([])
  }
  await load(3_000)
  return { cluster, load, replace, failures, expectWhole }
}

describe.each(Array.from({ length: sized(1, 4) }, (_, i) => i + 1))('a release that changes apply under load, with seed %d', (seed) => {
  it('stops at its first member, and can be rolled back', { tags: ['slow'] }, async () => {
    const { replace, failures, expectWhole } = await start(seed)
    await replace(2, 'new', 10_000)
    expect(failures()).toEqual([undefined, undefined, expect.stringContaining('changed apply()')])
    await replace(2, 'old', 0)
    await expectWhole()
  })

  it.each([[600, '102', 6_000], [2_000, '120', 2_000], ...sized([], [[8_000, '210', 6_000]])])(
    'has replaced two members within %d ms each, and is rolled back in the order %s',
    { tags: ['slow'] },
    async (ms, order, backMs) => {
      const { replace, load, expectWhole } = await start(seed)
      for (const i of [2, 1]) await replace(i, 'new', ms)
      await load(backMs)
      for (const i of order) await replace(i, 'old', backMs)
      await expectWhole()
    },
  )
})

it('a third state, which both releases have written, does not end the group', { tags: ['slow'] }, async () => {
  const { cluster, replace, load, expectWhole } = await start(1)
  await cluster.pass('3s')
  cluster.crash(cluster.members[2])
  await replace(1, 'new', 4_000)
  await replace(1, 'old', 4_000)
  await cluster.restart(cluster.members[2], { machine: release('new') })
  await load(8_000)
  await replace(2, 'old', 0)
  await expectWhole()
})

it('two voters that differ wait for a third', { tags: ['slow'] }, async () => {
  const { cluster, replace, expectWhole } = await start(1)
  await cluster.restart(cluster.members[2], { wiped: true, preference: 'observer' })
  await cluster.until(() => cluster.members[0].groups.describe()[0].voters.total === 2, 'the removal')
  await replace(1, 'new', 6_000)
  expect(cluster.logged.join()).toContain("differs from this leader's")
  await replace(1, 'old', 0)
  await cluster.restart(cluster.members[2], { preference: 'normal' })
  await expectWhole()
})

it('a member fetches again if it differs more than ten minutes after its fetch', { tags: ['slow'] }, async () => {
  const { cluster, replace, load, failures } = await start(1)
  await replace(2, 'new', 600)
  await cluster.pass('11m')
  await load(200)
  await cluster.pass('10s')
  expect(cluster.members[2].events.filter(({ type }) => type === 'diverged')).toHaveLength(2)
  expect(failures()).toEqual([undefined, undefined, undefined])
})

it('members warn once of each member with another version of SQLite', { tags: ['slow'] }, async () => {
  const { cluster, load } = await start(1)
  await cluster.restart(cluster.members[2], { machine: () => Object.assign(release('old')(), { engine: 'SQLite 3.0.0' }) })
  await load(5_000)
  expect(cluster.logged.filter((line) => line.includes('runs SQLite'))).toHaveLength(4)
  expect(cluster.logged.join()).toContain(`${cluster.members[2].id} runs SQLite 3.0.0, and this one SQLite ${process.versions.sqlite}`)
})
