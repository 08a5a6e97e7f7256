// @module-tag slow
/** A flipped bit in a valid page, in a running group. */
import { readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { groupKey, readGroupState } from '@mosaik/raft'
import { expect, it, vi } from 'vitest'
import { startCluster } from '../cluster.ts'
import { contents, sqlMachine, temporary } from '../support.ts'
import { flip } from './files.ts'

const NOTES = 'SELECT note FROM orders'
const machine = () => Object.assign(sqlMachine('CREATE TABLE orders (email, note); CREATE TABLE copies (note)'), { leaderBreaksTies: true })

/** Returns a group whose first member has 900 in place of 100. */
async function flipped(members) {
  const cluster = await startCluster(machine, { members })
  const [damaged] = cluster.members
  await cluster.write(damaged, "INSERT INTO orders VALUES ('ann', 'owes 100')")
  await cluster.pass('10s')
  cluster.crash(damaged)
  flip(cluster.fileOf(damaged), 'owes 100', 5)
  await cluster.restart(damaged)
  await cluster.pass('5s')
  expect(await cluster.read(damaged, NOTES)).toEqual(['owes 900'])
  return cluster
}

async function expectRepair(cluster) {
  await cluster.until(() => cluster.logged.join().includes('has replaced its damaged'), 'the repair')
  await cluster.write(cluster.members[0], "UPDATE orders SET email = 'later'")
  await cluster.pass('10s')
  await cluster.converged()
  for (const member of cluster.members) {
    expect([await cluster.read(member, NOTES), member.groups.unready()]).toEqual([['owes 100'], []])
    expect(readdirSync(dirname(cluster.fileOf(member))).filter((name) => name.includes('diverged'))).toEqual([])
    expect(member.events.filter(({ type }) => type === 'diverged')).toEqual([])
  }
  expect(cluster.logged.join()).not.toContain('rejoins')
}

it.each([
  { members: 2, leader: 0 },
  { members: 2, leader: 1 },
  { members: 3, leader: 0 },
  { members: 3, leader: 1 },
])('a write that meets the bit repairs its member, among $members members of which number $leader leads', async ({ members, leader }) => {
  const cluster = await flipped(members)
  const { group, id } = cluster.members[leader]
  await cluster.run(group.transferLeadership(id))
  await cluster.write(cluster.members[1], 'INSERT INTO copies SELECT note FROM orders')
  await expectRepair(cluster)
  for (const member of cluster.members) expect(await cluster.read(member, 'SELECT note FROM copies')).toEqual(['owes 100'])
})

it('a member answers no query while it checks a state that differs', async () => {
  const cluster = await flipped(3)
  const [damaged, other] = cluster.members
  const { verifyFiles } = damaged.machine
  const gate = Promise.withResolvers()
  const check = vi.spyOn(damaged.machine, 'verifyFiles').mockImplementationOnce((...args) => gate.promise.then(() => verifyFiles(...args)))
  await cluster.write(other, 'INSERT INTO copies SELECT note FROM orders')
  await cluster.until(() => check.mock.calls.length > 0, 'the check')
  await cluster.write(other, "UPDATE orders SET email = 'meanwhile'")
  await expect(damaged.group.query(NOTES, { consistency: 'weak' })).rejects.toThrow('differs')
  gate.resolve()
  await expectRepair(cluster)
})

it('the bit reaches no backup', async () => {
  const cluster = await flipped(3)
  const directory = temporary()
  const backUp = () => cluster.run(cluster.members[0].group.backup({ to: join(directory, 'backup.db') }))
  await expect(backUp()).rejects.toThrow(/this member's state is probably damaged.*has pages that this database has not written/)
  expect(readdirSync(directory)).toEqual([])
  await expectRepair(cluster)
  await backUp()
  expect(contents(join(directory, 'backup.db')).orders).toMatchObject([{ note: 'owes 100' }])
})

it('a streamed backup with the bit does not reach its end', async () => {
  const cluster = await flipped(3)
  const [{ id, group }, { endpoint }] = cluster.members
  const request = { member: id, group: group.id, key: groupKey('simulated group'), save: (file) => Array.fromAsync(file) }
  await expect(cluster.run(readGroupState(endpoint, request))).rejects.toThrow('has pages that this database has not written')
  await expectRepair(cluster)
})

it('a sole member with the bit is unready until its file is restored', async () => {
  const cluster = await flipped(1)
  const [damaged] = cluster.members
  await cluster.write(damaged, "UPDATE orders SET email = 'anne'")
  await cluster.pass('5s')
  await expect(cluster.run(damaged.group.backup({ to: join(temporary(), 'backup.db') }))).rejects.toThrow('has not written')
  await cluster.until(() => damaged.groups.unready().length > 0, 'the check')
  cluster.crash(damaged)
  const restored = await cluster.add({ key: groupKey('new'), restore: { from: cluster.fileOf(damaged) } })
  expect(await cluster.read(restored, NOTES)).toEqual(['owes 900'])
  await cluster.pass('10s')
  await cluster.run(restored.group.backup({ to: join(temporary(), 'backup.db') }))
})

it('a member refuses a fetched file with the bit', async () => {
  const cluster = await startCluster(machine, { members: 2, retention: { entries: 1 } })
  const [first, second] = cluster.members
  await cluster.write(first, "INSERT INTO orders VALUES ('ann', 'owes 100')")
  for (let i = 0; i < 10; i++) await cluster.write(first, 'INSERT INTO copies VALUES (1)').then(() => cluster.pass('2s'))
  await cluster.pass('10s')
  for (const member of [first, second]) flip(cluster.fileOf(member), 'owes 100', 5)
  const source = vi.spyOn(first.machine, 'source')
  void cluster.add().catch(() => {})
  await cluster.until(() => cluster.logged.filter((line) => line.includes("this member's state is damaged")).length === 2, 'both checks')
  expect(source).toHaveBeenCalled()
  expect(cluster.logged.filter((line) => line.includes('has sent is damaged'))).toHaveLength(2)
})
