/** The files that a member keeps, and those that it does without. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { fileLog, groupKey } from '@mosaik/raft'
import { expect, it, vi } from 'vitest'
import { startCluster } from './cluster.ts'
import { contents, sqlMachine, temporary } from './support.ts'

const valuesIn = (path) => contents(path).t.map(({ v }) => v)
const eventOf = (member, type) => member.events.findLast((event) => event.type === type)
const machineWith = (more) => () => Object.assign(sqlMachine('CREATE TABLE t (v)'), more)

it.each([
  ['by the machine', {}],
  ['as a copy, on a file system without links', { keepCheckpoint: () => false }],
  ['as a copy, for a machine without that method', { keepCheckpoint: undefined }],
])('the state that a merge replaces is set aside %s, with its last command', { tags: ['slow'] }, async (_, more) => {
  const cluster = await startCluster(machineWith(more), { members: 1, resubmit: true })
  const [winner] = cluster.members
  for (let i = 0; i < 50; i++) await cluster.write(winner, "INSERT INTO t VALUES ('kept')")
  await cluster.pass('5s')
  cluster.crash(winner)
  const loser = await cluster.add()
  await cluster.write(loser, "INSERT INTO t VALUES ('early')")
  await cluster.pass('5s')
  await cluster.write(loser, "INSERT INTO t VALUES ('late')")
  await cluster.restart(winner)
  await cluster.until(() => eventOf(loser, 'superseded') !== undefined, 'the merge')
  const { path } = eventOf(loser, 'superseded')
  expect(cluster.logged.join()).toContain(`set aside in ${path}`)

  await cluster.restart(loser)
  expect(await cluster.read(loser, 'SELECT DISTINCT v FROM t')).toContain('kept')
  expect(loser.groups.describe()[0].setAside).toEqual([path])
  const restored = await cluster.add({ key: groupKey('new'), restore: { from: path } })
  expect(await cluster.read(restored, 'SELECT v FROM t')).toEqual(['early', 'late'])
  rmSync(path)
  await cluster.until(() => loser.groups.describe()[0].setAside === undefined, 'the report to change')
})

it(
  'a killed member that returns alone after a recovery sets aside the commands since its last checkpoint too',
  { tags: ['slow'] },
  async () => {
    const cluster = await startCluster(undefined, { resubmit: true })
    const [survivor, old, lost] = cluster.members
    await cluster.write(old, "INSERT INTO t VALUES ('early')")
    await cluster.pass('15s')
    cluster.crash(survivor)
    await cluster.write(old, "INSERT INTO t VALUES ('late')")
    cluster.crash(old)
    cluster.crash(lost)
    await cluster.restart(survivor)
    await cluster.add()
    await cluster.run(survivor.group.recover())
    await cluster.write(survivor, "INSERT INTO t VALUES ('recovered')")
    await cluster.restart(old)
    await cluster.until(() => eventOf(old, 'superseded') !== undefined, 'the merge')
    expect(valuesIn(eventOf(old, 'superseded').path)).toEqual(['early', 'late'])
  },
)

it('of repeated divergences the first three are kept, and no weak query sees empty tables meanwhile', { tags: ['slow'] }, async () => {
  const cluster = await startCluster(undefined, { latency: 20 })
  const [odd, other] = cluster.members
  const kept = []
  for (const value of ['first', 'second', 'third', 'fourth']) {
    await cluster.restart(odd)
    await cluster.write(odd, "INSERT INTO t VALUES ('all')")
    odd.machine.apply(`INSERT INTO t VALUES ('${value}')`, {})
    for (const until = cluster.now + 8_000; cluster.now < until; await cluster.pass(10)) {
      const { result } = await odd.group.query('SELECT v FROM t', { consistency: 'weak' }).catch(() => ({}))
      expect(result).not.toEqual([])
    }
    kept.push(valuesIn(eventOf(odd, 'diverged').path).join())
    expect(await cluster.read(odd, 'SELECT v FROM t')).toEqual(await cluster.read(other, 'SELECT v FROM t'))
  }
  expect(kept).toEqual(['all,first', 'all,all,second', 'all,all,all,third', 'all,all,all,third'])
  expect(odd.groups.describe()[0].setAside).toHaveLength(3)
  expect(cluster.logged.join()).toContain('not kept, because 3 earlier ones are')
})

it('a second divergence keeps no file on a volume that the next fetch would then fill', { tags: ['slow'] }, async () => {
  const volume = { device: 'own', size: 2 ** 30, free: 2 ** 29 }
  const storage = ({ disk }) => fileLog('/log', { disk: { ...disk.mount(), space: () => Promise.resolve(volume) } })
  const cluster = await startCluster(machineWith({}), { storage })
  const [odd] = cluster.members
  for (const value of ['first', 'second']) {
    await cluster.restart(odd)
    vi.spyOn(odd.machine, 'bytes', 'get').mockReturnValue(0.6 * volume.free)
    await cluster.write(odd, "INSERT INTO t VALUES ('all')")
    odd.machine.apply(`INSERT INTO t VALUES ('${value}')`, {})
    await cluster.pass('8s')
  }
  expect(odd.groups.describe()[0].setAside.map(valuesIn)).toEqual([['all', 'first']])
  expect(cluster.logged.join()).toContain('not kept, because the volume lacks the room')
})

it('converged() notices a difference in the commands since the last checkpoint', async () => {
  const cluster = await startCluster()
  await cluster.write(cluster.members[0], "INSERT INTO t VALUES ('all')")
  cluster.members[1].machine.apply("INSERT INTO t VALUES ('odd')", {})
  await expect(cluster.converged()).rejects.toThrow('different digests')
})

it('only a member without data needs the file of restore', async () => {
  const cluster = await startCluster(undefined, { members: 1 })
  const [member] = cluster.members
  const restore = { from: join(temporary(), 'gone.db') }
  await cluster.write(member, 'INSERT INTO t VALUES (1)')
  await cluster.restart(member, { restore })
  expect(await cluster.read(member, 'SELECT v FROM t')).toEqual([1])
  await cluster.restart(member, { restore, wiped: true })
  await expect(cluster.read(member, 'SELECT v FROM t')).rejects.toThrow(/cannot restore .*ENOENT/)
})

it('a backup removes the part of a killed one, and no other file', async () => {
  const cluster = await startCluster()
  const directory = temporary()
  const others = ['backup.db.mine.part', 'other.db.0123456789abcdef.part']
  for (const name of ['backup.db.0123456789abcdef.part', ...others]) writeFileSync(join(directory, name), '')
  const backUp = () => cluster.members[0].group.backup({ to: join(directory, 'backup.db') })
  await cluster.run(Promise.all([backUp(), backUp()]))
  expect(readdirSync(directory).sort()).toEqual(['backup.db', ...others])
})

it.each(['-wal', '-journal'])('a backup is not written beside the %s file of another database', async (ending) => {
  const cluster = await startCluster()
  const to = join(temporary(), 'shop.db')
  for (const path of [to, to + ending]) writeFileSync(path, 'earlier')
  const refusal = { code: 'ERR_STORAGE', message: expect.stringContaining(`${to}${ending} is the journal of another database`) }
  await expect(cluster.run(cluster.members[0].group.backup({ to }))).rejects.toMatchObject(refusal)
  expect([readFileSync(to, 'utf8'), readdirSync(dirname(to))]).toEqual(['earlier', ['shop.db', `shop.db${ending}`]])
})

it('of two imported files, neither counts as containing the other', async () => {
  const cluster = await startCluster(undefined, { members: 0, replicas: 1 })
  const members = []
  for (const value of ['first', 'second']) {
    const from = join(temporary(), 'plain.db')
    using db = new DatabaseSync(from)
    db.exec(`CREATE TABLE t (v); INSERT INTO t VALUES ('${value}')`)
    for (const member of members) cluster.crash(member)
    members.push(await cluster.add({ restore: { from } }))
    await cluster.settled(members.slice(-1))
  }
  const [first, second] = members
  await cluster.write(second, "INSERT INTO t VALUES ('later')")
  await cluster.restart(first)
  await cluster.until(() => first.group.status().missing?.includes('is in conflict'), 'the conflict')
  cluster.crash(second)
  expect(await cluster.read(first, 'SELECT v FROM t')).toEqual(['first'])
})

it('a member that differs beside another version of SQLite names the versions, and does not blame apply', { tags: ['slow'] }, async () => {
  const cluster = await startCluster()
  const [odd, other] = cluster.members
  await cluster.restart(odd, { machine: machineWith({ engine: 'SQLite 9.9.9' }) })
  for (let round = 0; round < 2; round++) {
    await cluster.write(odd, "INSERT INTO t VALUES ('all')")
    odd.machine.apply("INSERT INTO t VALUES ('odd')", {})
    await cluster.pass('8s')
  }
  const versions = `this member runs SQLite 9.9.9 and others run ${other.machine.engine}`
  await expect(cluster.write(odd, 'DELETE FROM t')).rejects.toThrow(versions)
  expect(cluster.logged.find((line) => line.includes('rejoins as a new member'))).toContain(versions)
  expect(cluster.logged.join()).not.toContain('apply()')
})
