import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { randomId } from '@mosaik/core'
import { createNetwork, groupKey } from '@mosaik/node'
import { expect, it, onTestFinished } from 'vitest'
import { sqliteMachine } from '../src/index.ts'
import { contents, EVERYTHING, fileIn, sqlMachine, temporary } from './support.ts'

/** Returns a function that starts a node of one network, and joins the group. */
function starter(replicas) {
  const [name, bootstrap] = [randomId(), []]
  return async (machine, { dataDir = temporary(), ...options } = {}) => {
    const network = await createNetwork(name, { listen: ['127.0.0.1:0'], bootstrap: [...bootstrap], dataDir, logger: false })
    onTestFinished(() => network.close())
    bootstrap.push(network.local.addresses[0])
    const group = network.groups.join({ key: groupKey('test'), machine, replicas, consensus: 'fast', ...options })
    return { network, group, dataDir, read: async (sql) => (await group.query(sql)).result }
  }
}

it('a database with everything starts a group, reaches a new member, goes through a backup, and is equal', async () => {
  const [from, to] = ['original.db', 'backup.db'].map((name) => join(temporary(), name))
  using original = new DatabaseSync(from)
  original.exec(EVERYTHING)
  const [migration, insert] = ['ALTER TABLE plain ADD w', "INSERT INTO posts (text) VALUES ('grey fox')"]
  const machine = () => sqlMachine('CREATE TABLE unused (v)', [migration])
  const start = starter(3)
  const first = await start(machine(), { restore: { from } })
  for (const _ of [1, 2]) await start(machine(), { restore: { from } })
  await first.group.execute(insert)
  original.exec(insert)
  const late = await start(machine())
  await late.group.backup({ to })
  expect(contents(to)).toEqual(contents(from))

  await first.group.upgrade()
  await late.group.backup({ to })
  const next = await starter(1)(machine(), { restore: { from: to } })
  await next.group.execute(insert)
  original.exec(`${migration}; ${insert}`)
  expect(await next.read("SELECT rowid FROM search('fox')")).toEqual([1, 4, 5])
  await expect.poll(() => contents(fileIn(next.dataDir))).toEqual(contents(from))
})

it('a client gets rows and late errors, and the digest catches Math.random()', async () => {
  const machine = (tag = () => 0) =>
    sqliteMachine({
      name: 'rows',
      setup: (db) => db.exec('CREATE TABLE t (id INTEGER PRIMARY KEY, data BLOB, tag REAL)'),
      apply: (db, ids) =>
        ids.map((id) => db.prepare("INSERT INTO t VALUES (?, x'07', ?) RETURNING id, data", { readBigInts: true }).get(id, tag(id))),
      query: (db) => db.prepare('SELECT * FROM t', { readBigInts: true }).all(),
    })
  const start = starter(3)
  for (const _ of [1, 2]) await start(machine())
  const odd = await start(machine((id) => (id === 2 ? Math.random() : 0)))
  const client = await start(machine(), { copy: false })
  const row = { id: 2n ** 62n, data: Uint8Array.of(7) }
  expect((await client.group.execute([row.id])).reply).toEqual([row])
  await expect(client.group.execute([1, row.id])).rejects.toMatchObject({
    code: 'ERR_HANDLER_FAILED',
    message: 'UNIQUE constraint failed: t.id',
    cause: { code: 'ERR_SQLITE_ERROR', errcode: 1555 },
  })
  for (const node of [client, odd]) expect(await node.read(null)).toEqual([{ ...row, tag: 0 }])

  const events = odd.group.events()
  await client.group.execute([2])
  for await (const { type } of events) if (type === 'diverged') break
  await expect.poll(() => odd.read(null)).toMatchObject([{ tag: 0 }, { tag: 0 }])
})

it('a failing migration changes nothing, and a corrected release continues', async () => {
  const dataDir = temporary()
  const start = starter(1)
  const release = (...migrations) => start(sqlMachine('CREATE TABLE t (v)', ['ALTER TABLE t ADD w', ...migrations]), { dataDir })
  const first = await release()
  await first.group.execute('INSERT INTO t VALUES (1, 1), (1, 2)')
  await first.network.close()
  const broken = await release('UPDATE t SET w = 0; CREATE UNIQUE INDEX i ON t (v)')
  await expect(broken.group.upgrade()).rejects.toThrow(/migration 2 of the machine "test" failed: UNIQUE/)
  await broken.network.close()
  const corrected = await release('UPDATE t SET v = w; CREATE UNIQUE INDEX i ON t (v)')
  await corrected.group.upgrade()
  expect(await corrected.read('SELECT v FROM t INDEXED BY i')).toEqual([1, 2])
})
