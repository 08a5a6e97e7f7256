import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, it, vi } from 'vitest'
import { sqliteMachine } from '../src/index.ts'
import { startCluster } from './cluster.ts'
import { sqlMachine, temporary } from './support.ts'

const SETUP = 'CREATE TABLE t (v); INSERT INTO t VALUES (1), (1)'
const BROKEN = ['ALTER TABLE t ADD w', 'CREATE UNIQUE INDEX i ON t (v)']
const CORRECTED = [BROKEN[0], `UPDATE t SET v = rowid; ${BROKEN[1]}`]

async function release(cluster, migrations, members = cluster.members) {
  for (const member of members) await cluster.restart(member, { machine: () => sqlMachine(SETUP, migrations) })
}

async function withRelease(migrations, options) {
  const cluster = await startCluster(() => sqlMachine(SETUP), options)
  await cluster.write(cluster.members[0], 'SELECT 1')
  await release(cluster, migrations)
  await cluster.pass('5s')
  return cluster
}

async function expectRows(cluster, rows) {
  await cluster.pass('3s')
  await cluster.converged()
  for (const member of cluster.members) expect(await cluster.read(member, 'SELECT * FROM t')).toEqual(rows)
  expect(cluster.logged.join()).not.toContain('rejoins')
}

it(
  'a migration that throws rejects upgrade() on each member, undoes those before it, and works once the rows fit',
  { tags: ['slow'] },
  async () => {
    const cluster = await withRelease(BROKEN)
    for (const { group } of cluster.members) {
      const message = expect.stringContaining('migration 2 of the machine "test" failed: UNIQUE')
      await expect(cluster.run(group.upgrade())).rejects.toMatchObject({ code: 'ERR_HANDLER_FAILED', message, cause: { errcode: 2067 } })
      await expectRows(cluster, [1, 1])
    }
    expect(cluster.logged.filter((line) => line.includes('has failed'))).toHaveLength(9)
    await cluster.write(cluster.members[0], 'UPDATE t SET v = rowid')
    await cluster.run(cluster.members[0].group.upgrade())
    await expectRows(cluster, [1, null, 2, null])
  },
)

it.each([
  ['a rollback', []],
  ['a corrected release', CORRECTED],
])('%s replays the failed entry to the same result', { tags: ['slow'] }, async (_, migrations) => {
  const cluster = await withRelease(BROKEN)
  await expect(cluster.run(cluster.members[0].group.upgrade())).rejects.toThrow('UNIQUE')
  await cluster.write(cluster.members[0], 'INSERT INTO t VALUES (1)')
  for (const member of cluster.members) cluster.crash(member)
  await release(cluster, migrations)
  await cluster.run(cluster.members[0].group.upgrade())
  await expectRows(cluster, migrations.length === 0 ? [1, 1, 1] : [1, null, 2, null, 3, null])
})

it("a member on which the migration works follows the leader's failure", { tags: ['slow'] }, async () => {
  const cluster = await withRelease(BROKEN, { latency: 0.1 })
  const leader = await cluster.leader()
  const follower = cluster.members.find((each) => each !== leader)
  await release(cluster, CORRECTED, [follower])
  await cluster.settled()
  // The verdict reaches the follower only after its own run.
  const { levelHooks } = leader.machine
  const ofLeader = levelHooks.migrate
  levelHooks.migrate = (...args) => {
    cluster.world.clock.after(100, cluster.partition(leader))
    return ofLeader(...args)
  }
  const migrate = vi.spyOn(follower.machine.levelHooks, 'migrate')
  await expect(cluster.run(leader.group.upgrade())).rejects.toThrow('UNIQUE')
  expect(migrate).toHaveReturnedWith(undefined)
  await expectRows(cluster, [1, 1])
})

it.each([1, 2])(
  'a correction that has reached the leader and %d of 3 members fails the upgrade, and stops nobody',
  { tags: ['slow'] },
  async (count) => {
    const cluster = await withRelease(BROKEN)
    await release(cluster, CORRECTED, cluster.members.slice(0, count))
    await cluster.settled()
    const [{ group, id }] = cluster.members
    await cluster.run(group.transferLeadership(id))
    await expect(cluster.run(group.upgrade())).rejects.toThrow(/not on the member .* finish the rollout.*UNIQUE/)
    await expectRows(cluster, [1, 1])
    await release(cluster, CORRECTED, cluster.members.slice(count))
    await cluster.run(group.upgrade())
    await expectRows(cluster, [1, null, 2, null])
  },
)

it.each([true, false])(
  'a migration that outlasts elections runs at most once on each member; it fails: %s',
  { tags: ['slow'] },
  async (fails) => {
    const cluster = await withRelease([])
    const runs = []
    for (const member of cluster.members) {
      const slow = () => {
        runs.push(member.name)
        cluster.pause(member)
        cluster.world.clock.after(2_000 * runs.length, () => cluster.resume(member))
        if (fails) throw new Error('too late')
      }
      await cluster.restart(member, { machine: () => sqliteMachine({ name: 'test', migrations: [slow], apply() {}, query() {} }) })
    }
    const [{ status }] = await cluster.run(Promise.allSettled([cluster.members[0].group.upgrade()]))
    await cluster.pass('30s')
    expect(status).toBe(fails ? 'rejected' : 'fulfilled')
    expect(runs).toEqual([...new Set(runs)])
  },
)

it('restore says how many migrations a plain file has had', { tags: ['slow'] }, async () => {
  const from = join(temporary(), 'plain.db')
  using plain = new DatabaseSync(from)
  plain.exec(`${SETUP}; ${CORRECTED[0]}`)
  const cluster = await startCluster(() => sqlMachine(SETUP, CORRECTED), { restore: { from, rulesVersion: 1 } })
  const [member] = cluster.members
  await expectRows(cluster, [1, null, 1, null])
  expect(member.machine.query((_, context) => context)).toEqual({ rulesVersion: 1 })
  await cluster.run(member.group.upgrade())
  await expectRows(cluster, [1, null, 2, null])
  const to = join(temporary(), 'backup.db')
  await cluster.run(member.group.backup({ to }))
  await expect(cluster.add({ restore: { from: to, rulesVersion: 1 } })).rejects.toThrow('is a backup with rulesVersion 2')
})

it('a new group runs a setup and migrations that need the time, and a restored one keeps deferred keys', { tags: ['slow'] }, async () => {
  const setup =
    'BEGIN; CREATE TABLE t (v PRIMARY KEY, up REFERENCES t DEFERRABLE INITIALLY DEFERRED); INSERT INTO t (v) VALUES (random() >> 16); COMMIT'
  const machine = () => sqlMachine(setup, ['INSERT INTO t (v) VALUES (random() >> 16)'])
  const first = await startCluster(machine)
  const from = join(temporary(), 'backup.db')
  await first.run(first.members[0].group.backup({ to: from }))
  const cluster = await startCluster(machine, { restore: { from } })
  await expect(cluster.write(cluster.members[0], 'INSERT INTO t VALUES (1, 2)')).rejects.toThrow('FOREIGN KEY')
  await cluster.write(cluster.members[0], 'INSERT INTO t VALUES (1, 2); INSERT INTO t VALUES (2, 1)')
  await expectRows(cluster, [...(await first.read(first.members[1], 'SELECT * FROM t')), 1, 2, 2, 1])
})
