import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { groupKey } from '@mosaik/raft'
import { readGroupState } from '@mosaik/raft'
import { describe, expect, it, vi } from 'vitest'
import { startCluster } from './cluster.ts'
import { contents, manyRows, opened, saved, sqlMachine, temporary } from './support.ts'

const SUM = 'SELECT sum(length(v)) FROM t'
const { signal } = new AbortController()

function spoil(path, text = ' 150') {
  const bytes = readFileSync(path)
  const start = bytes.indexOf(text) & ~4095
  writeFileSync(path, bytes.fill(0, start, start + 4096))
}

/** Returns a group whose first `count` members have lost the page with `text`. */
async function damaged({ count = 1, text, ...options } = {}) {
  const cluster = await startCluster(() => sqlMachine('CREATE TABLE t (v); CREATE TABLE other (v)'), options)
  await cluster.write(cluster.members[0], manyRows(300))
  await cluster.pass('3s')
  for (const member of cluster.members.slice(0, count)) {
    cluster.crash(member)
    spoil(cluster.fileOf(member), text)
    await cluster.restart(member)
  }
  await cluster.pass('3s')
  return cluster
}

async function expectRepair(cluster, count = 1) {
  await cluster.until(() => cluster.logged.filter((line) => line.includes('has replaced its damaged')).length === count, 'the repair')
  await cluster.write(cluster.members[0], "INSERT INTO t VALUES ('x')")
  await cluster.pass('5s')
  await cluster.converged()
  for (const member of cluster.running) {
    expect(contents(cluster.fileOf(member)).t).toHaveLength(301)
    expect(member.groups.unready()).toEqual([])
  }
  expect(cluster.logged.join()).not.toContain('rejoins')
}

it('a member whose query meets damage is not ready until it has fetched the state', { tags: ['slow'] }, async () => {
  const cluster = await damaged()
  const [member] = cluster.members
  await expect(member.group.query(SUM, { consistency: 'weak' })).rejects.toMatchObject({ code: 'ERR_STORAGE' })
  expect(member.groups.unready()[0].reason).toContain('its state is damaged')
  expect(member.groups.list()).toMatchObject([{ state: 'failed' }])
  await expectRepair(cluster)
  expect(member.groups.list()).toMatchObject([{ state: 'serving' }])
})

it.each([1, 2])(
  '%d members whose command meets damage keep their votes, and the command gets its reply',
  { tags: ['slow'] },
  async (count) => {
    const cluster = await damaged({ count })
    await cluster.run(cluster.members[0].group.transferLeadership(cluster.members[0].id))
    await cluster.write(cluster.members[0], "UPDATE t SET v = v || 'y'")
    await expectRepair(cluster, count)
    expect(await cluster.read(cluster.members[0], SUM)).toEqual([300_301])
  },
)

it('a member repairs a file that it cannot even open', { tags: ['slow'] }, async () => {
  await expectRepair(await damaged({ text: 'SQLite format 3' }))
})

it('a member that cannot open its file answers no query, and keeps that file while it is alone', { tags: ['slow'] }, async () => {
  const cluster = await damaged({ count: 0 })
  const [member] = cluster.members
  for (const each of cluster.members) cluster.crash(each)
  spoil(cluster.fileOf(member), 'SQLite format 3')
  await cluster.restart(member)
  await cluster.pass('1m')
  await expect(member.group.query(SUM, { consistency: 'weak' })).rejects.toThrow('its state is damaged')
  expect(readFileSync(cluster.fileOf(member)).includes(' 150')).toBe(true)
})

it('the only copy stays, and its other tables can be read', async () => {
  const cluster = await damaged({ members: 1 })
  const [member] = cluster.members
  await expect(cluster.read(member, SUM)).rejects.toThrow('malformed')
  await cluster.pass('1m')
  expect(await cluster.read(member, 'SELECT count(*) FROM other')).toEqual([0])
  expect(readFileSync(cluster.fileOf(member)).includes(' 299')).toBe(true)
})

it('a damaged backup fails, leaves no file, and makes its member check its own', { tags: ['slow'] }, async () => {
  const cluster = await damaged()
  const directory = temporary()
  await expect(cluster.run(cluster.members[0].group.backup({ to: join(directory, 'backup.db') }))).rejects.toThrow('malformed')
  expect(readdirSync(directory)).toEqual([])
  await expectRepair(cluster)
})

it('a damaged backup is not streamed to its end', { tags: ['slow'] }, async () => {
  const cluster = await damaged()
  const [{ id, group }, { endpoint }] = cluster.members
  const request = { member: id, group: group.id, key: groupKey('simulated group'), save: (file) => Array.fromAsync(file) }
  await expect(cluster.run(readGroupState(endpoint, request))).rejects.toThrow('malformed')
  await expectRepair(cluster)
})

it('a new member refuses a damaged file, and its sender checks its own', { tags: ['slow'] }, async () => {
  const cluster = await damaged({ count: 2 })
  await cluster.run(cluster.members[2].group.transferLeadership(cluster.members[2].id))
  const late = await cluster.add()
  expect(await cluster.read(late, SUM)).toEqual([300_000])
  await cluster.until(() => cluster.logged.join().includes('has replaced its damaged'), 'the repair')
  expect(cluster.logged.join()).toContain('has sent is damaged')
})

it('a member without a checkpoint whose query fails during a transfer still gets the whole state', { tags: ['slow'] }, async () => {
  const cluster = await startCluster(undefined, { retention: { entries: 1 } })
  const leader = await cluster.leader()
  const late = cluster.members.find((each) => each !== leader)
  cluster.partition(late)
  for (let i = 0; i < 10; i++) {
    await cluster.write(leader, manyRows(30))
    await cluster.pass('2s')
  }
  const { machine, group } = late
  const { receiver } = machine
  const read = Promise.withResolvers()
  vi.spyOn(machine, 'receiver').mockImplementationOnce(() => {
    queueMicrotask(() => {
      vi.spyOn(machine, 'queryFailure', 'get').mockReturnValueOnce(new Error('out of memory'))
      read.resolve(group.query('SELECT 1', { consistency: 'weak' }))
    })
    return receiver()
  })
  cluster.heal()
  await cluster.run(read.promise)
  await cluster.converged()
  expect(await cluster.read(late, SUM)).toEqual([300_000])
  expect(cluster.logged.join()).toContain('a query has failed')
  expect(cluster.logged.join()).not.toMatch(/damaged|this member has failed/)
})

it('a large file is checked while the event loop runs, also for a restore', { tags: ['slow'] }, async () => {
  const machine = opened('CREATE TABLE t (v)')
  machine.run(manyRows(10_000))
  machine.save()
  const path = saved(machine.source())
  const checked = machine.verifyFiles('checkpoint', { signal })
  expect(await Promise.race([checked, new Promise((resolve) => setImmediate(resolve, 'turned'))])).toBe('turned')
  await checked
  spoil(path)
  await expect(machine.verifyFiles({ path }, { signal })).rejects.toMatchObject({ cause: { code: 'EBADMSG' } })
  await expect(machine.openBackup(path).load(signal)).rejects.toMatchObject({ code: 'ERR_INVALID_DATUM' })
})

it('an index of FTS5 that commands have spoiled on all members is not damage', async () => {
  const machine = opened('CREATE TABLE t (v); CREATE VIRTUAL TABLE search USING fts5 (v, content = t)')
  machine.run("INSERT INTO search (rowid, v) VALUES (1, 'a b'), (1, 'c'); INSERT INTO search (search, rowid, v) VALUES ('delete', 2, 'a')")
  machine.save()
  await expect(machine.verifyFiles('checkpoint', { signal })).resolves.toBeUndefined()
})

/** Writes a database in which one entry of an index differs from its row, or points to no row. Its pages are whole. */
function withStaleIndex(fault) {
  const path = join(temporary(), 'app.db')
  const db = new DatabaseSync(path)
  db.exec('CREATE TABLE users (id INTEGER PRIMARY KEY, email TEXT, name TEXT); CREATE INDEX by_email ON users (email); CREATE TABLE t (v)')
  for (let id = 1; id <= 50; id++) db.prepare("INSERT INTO users VALUES (?, ?, 'name')").run(id, `user${id}@example.org`)
  db.close()
  const bytes = readFileSync(path)
  const email = 'user7@example.org'
  if (fault === 'differs') bytes[bytes.indexOf(email) + 6] ^= 1
  else bytes[bytes.lastIndexOf(email) + email.length] ^= 64
  writeFileSync(path, bytes)
  return path
}

it.each(['differs', 'has no row'])('an index entry that %s fails only its calls, until REINDEX', { tags: ['slow'] }, async (fault) => {
  const cluster = await startCluster(() => sqlMachine(''), { restore: { from: withStaleIndex(fault) } })
  const [member, other] = cluster.members
  const REMOVE = 'DELETE FROM users WHERE id = 7'
  await cluster.write(member, 'INSERT INTO t VALUES (1)')
  if (fault === 'has no row') {
    await expect(cluster.read(member, "SELECT name FROM users WHERE email = 'user7@example.org'")).rejects.toThrow('malformed')
    await cluster.write(member, 'INSERT INTO t VALUES (2)')
  }
  // The text is part of a stored reply.
  const message = expect.stringMatching(
    /nothing\. If an index is stale, run REINDEX, or for a search index its command 'rebuild', and otherwise restore a backup$/,
  )
  await expect(cluster.write(member, REMOVE)).rejects.toMatchObject({ code: 'ERR_HANDLER_FAILED', message, cause: { errcode: 779 } })
  await cluster.write(other, 'REINDEX')
  await cluster.write(member, REMOVE)
  await cluster.pass('5s')
  for (const each of cluster.members) expect(await cluster.read(each, 'SELECT count(*) FROM users')).toEqual([49])
  expect(cluster.members.flatMap(({ groups }) => groups.unready())).toEqual([])
  expect(cluster.logged.join()).not.toMatch(/state is damaged,|rejoins/)
})

describe('a read of a stale index', { tags: ['slow'] }, () => {
  const READ = "SELECT name FROM users WHERE email = 'user7@example.org'"
  const stale = () => startCluster(() => sqlMachine(''), { restore: { from: withStaleIndex('has no row') } })

  async function expectRows(cluster, rows) {
    await cluster.pass('5s')
    await cluster.converged()
    for (const member of cluster.members) expect(await cluster.read(member, 'SELECT v FROM t')).toEqual(rows)
    expect(cluster.logged.join()).not.toMatch(/rejoins|this member has failed/)
  }

  it('leaves the leader in office, and its open backup whole', async () => {
    const cluster = await stale()
    const leader = await cluster.leader()
    await cluster.write(leader, 'INSERT INTO t VALUES (1)')
    await cluster.pass('3s')
    const view = leader.machine.source()
    await cluster.write(leader, 'INSERT INTO t VALUES (2)')
    const events = leader.events.length
    await expect(cluster.read(leader, READ)).rejects.toThrow('malformed')
    await cluster.write(leader, 'INSERT INTO t VALUES (3)')
    await expectRows(cluster, [1, 2, 3])
    expect(leader.events.slice(events)).toEqual([])
    using copy = new DatabaseSync(saved(view))
    expect(copy.prepare('SELECT v FROM t').all()).toEqual([{ v: 1 }])
  })

  it.for([
    ['stands', 'UPDATE t SET v = v + 1', [2]],
    ['has failed', 'UPDATE t SET v = v + 1; SELECT missing', [1]],
  ])('leaves the leader in office just after a migration that %s', async ([, migration, rows]) => {
    const cluster = await stale()
    await cluster.write(cluster.members[0], 'INSERT INTO t VALUES (1)')
    for (const member of cluster.members) await cluster.restart(member, { machine: () => sqlMachine('', [migration]) })
    await cluster.pass('5s')
    const leader = await cluster.leader()
    await cluster.run(leader.group.upgrade().catch(() => {}))
    const events = leader.events.length
    await expect(cluster.read(leader, READ)).rejects.toThrow('malformed')
    await expectRows(cluster, rows)
    expect(leader.events.slice(events)).toEqual([])
  })

  it('loses no migration that awaits its verdict', async () => {
    const cluster = await stale()
    await cluster.write(cluster.members[0], 'INSERT INTO t VALUES (1)')
    for (const member of cluster.members) await cluster.restart(member, { machine: () => sqlMachine('', ['UPDATE t SET v = v + 1']) })
    await cluster.pass('5s')
    const leader = await cluster.leader()
    const follower = cluster.members.find((each) => each !== leader)
    const { levelHooks } = follower.machine
    const migrate = levelHooks.migrate
    vi.spyOn(levelHooks, 'migrate').mockImplementationOnce((...args) => {
      queueMicrotask(() => follower.group.query(READ, { consistency: 'weak' }).catch(() => {}))
      return migrate(...args)
    })
    await cluster.run(leader.group.upgrade())
    await expectRows(cluster, [2])
  })

  it('does not apply a rejected entry after all', async () => {
    const cluster = await stale()
    const [member] = cluster.members
    const apply = vi.spyOn(member.machine, 'apply')
    await cluster.pass('3s')
    // The read comes between the rejection and the checkpoint that follows it.
    let read: Promise<Error> | undefined
    const digest = member.machine.digest
    vi.spyOn(member.machine, 'digest').mockImplementation(() => {
      if (read === undefined) apply.mockClear()
      read ??= member.group.query(READ, { consistency: 'weak' }).catch((error) => error)
      return digest()
    })
    await expect(cluster.write(member, 'INSERT INTO t VALUES (1); DELETE FROM users WHERE id = 7')).rejects.toThrow('malformed')
    await expectRows(cluster, [])
    expect((await read).message).toContain('malformed')
    expect(apply).not.toHaveBeenCalled()
  })
})

it("a damaged index fails the member at ALTER COLUMN, and does not decide the command's outcome", async () => {
  const machine = opened('')
  const backup = await machine.openBackup(withStaleIndex('differs')).load(signal)
  backup.commit()
  expect(() => machine.run('ALTER TABLE users ALTER COLUMN name TO name TEXT NOT NULL')).toThrow(/malformed: .*index by_email/)
})
