import { closeSync, globSync, openSync, readFileSync, statSync, writeFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { Unfinished } from '@mosaik/core/internal'
import { systemClock } from '@mosaik/core/system'
import { expect, it, onTestFinished, vi } from 'vitest'
import { NO_PARTS, withPart } from '../../src/driver/staged-file.ts'
import { StateDirectory } from '../../src/driver/state-directory.ts'
import { statementMachine } from '../../src/sql/driver/machine.ts'
import { prepareRestore, restoreInto } from '../../src/sql/restore.ts'
import { contents, EVERYTHING, manyRows, saved, temporary } from '../support.ts'
import { codeOf, column, withPods } from './pods.ts'

const { signal } = new AbortController()
const OLD = "CREATE TABLE t (v); INSERT INTO t VALUES ('old')"
const NEW = `CREATE TABLE t (v); ${manyRows(200)}`
const slow = { tags: ['slow'] }

function plainFile(sql) {
  const path = join(temporary(), 'plain.db')
  using db = new DatabaseSync(path, { enableDoubleQuotedStringLiterals: true })
  db.exec(sql)
  return path
}

async function prepared(from) {
  const path = join(temporary(), 'prepared.db')
  await prepareRestore(from, path, { signal, mustBlock: true })
  return path
}

async function staged(sql, path) {
  const restore = restoreInto(sql)
  await restore.check({ signal })
  await restore.stage(path, { signal, partBytes: 16_384 })
  return restore
}

async function backupOf({ sql }) {
  const to = join(temporary(), 'backup.db')
  await sql.group.backup({ to })
  return to
}

const hasStaged = async (pod) => '_mosaik_restore' in contents(await backupOf(pod))

it('gives every member all that a plain file has, and the group keeps writing', slow, async () => {
  const from = plainFile(EVERYTHING)
  const path = await prepared(from)
  await withPods(async ({ start, wait }) => {
    const [a, b, c, x] = await start()
    await x.sql.executeMultiple(OLD)
    await using restore = await staged(x.sql, path)
    expect(await column(x.sql, 'SELECT name FROM sqlite_schema')).toEqual(['t'])
    await restore.load({ signal, replace: true })
    for (const pod of [a, b, c]) expect(contents(await backupOf(pod))).toEqual(contents(from))
    await x.sql.execute("INSERT INTO posts (text) VALUES ('blue fox')")
    await wait(5_000)
    expect(await column(c.sql, "SELECT rowid FROM search('fox')")).toEqual([1, 4])
  })
})

it('keeps deferred keys and corrects strings in double quotes, as the option restore does', slow, async () => {
  const path = await prepared(
    plainFile(
      `CREATE TABLE p (id PRIMARY KEY); CREATE TABLE c (p REFERENCES p DEFERRABLE INITIALLY DEFERRED); CREATE VIEW v AS SELECT "word"`,
    ),
  )
  await withPods(async ({ start }) => {
    const [, x] = await start(1)
    await (await staged(x.sql, path)).load({ signal, replace: false })
    await x.sql.batch(['INSERT INTO c VALUES (1)', 'INSERT INTO p VALUES (1)'])
    expect(await codeOf(x.sql.execute('INSERT INTO c VALUES (2)'))).toBe('SQLITE_CONSTRAINT')
    expect(await column(x.sql, 'SELECT * FROM v')).toEqual(['word'])
  })
})

it('waits for an open transaction, and keeps the writers behind it in their order', slow, async () => {
  const path = await prepared(plainFile(NEW))
  await withPods(async ({ start, wait }) => {
    const [a, b, , x] = await start()
    await a.sql.executeMultiple(OLD)
    const tx = await a.sql.transaction()
    await tx.execute("INSERT INTO t VALUES ('before')")
    const loaded = (await staged(x.sql, path)).load({ signal, replace: true })
    await wait(500)
    const later = b.sql.transaction()
    await wait(500)
    expect(await column(tx, 'SELECT v FROM t')).toEqual(['old', 'before'])
    await tx.commit()
    await loaded
    expect(await column(await later, 'SELECT count(*) FROM t')).toEqual([200])
    await (await later).commit()
  })
})

it('runs a migration again that the restored database lacks', slow, async () => {
  const path = await prepared(plainFile(OLD))
  await withPods(async ({ start }) => {
    const [a, x] = await start(1)
    await x.sql.execute('SELECT 1')
    await a.sql.migrate(['CREATE TABLE added (v)'])
    await (await staged(a.sql, path)).load({ signal, replace: true })
    await x.sql.migrate(['CREATE TABLE added (v)'])
    expect(await column(x.sql, 'SELECT count(*) FROM added')).toEqual([0])
  })
})

it('replaces no tables that were created since its check, unless it may', slow, async () => {
  const path = await prepared(plainFile(NEW))
  await withPods(async ({ start, wait }) => {
    const [a, x] = await start(1)
    const restore = await staged(x.sql, path)
    await a.sql.executeMultiple(OLD)
    await expect(restore.load({ signal, replace: false })).rejects.toThrow('the database has tables')
    await restore[Symbol.asyncDispose]()
    await wait(2_000)
    expect(await hasStaged(a)).toBe(false)
    expect(await column(x.sql, 'SELECT v FROM t')).toEqual(['old'])
  })
})

it(
  'drops the file of a restore that has died, also after a restart of all members, and lets the next one wait for that',
  slow,
  async () => {
    const path = await prepared(plainFile(NEW))
    await withPods(async ({ start, add, kill, restart, wait, logged }) => {
      const [a, b, c, x] = await start()
      await a.sql.executeMultiple(OLD)
      await staged(x.sql, path)
      await wait(60_000)
      const during = await backupOf(a)
      expect(Object.keys(contents(during))).toContain('_mosaik_restore')
      expect(Object.keys(contents(await prepared(during)))).toEqual(['schema', 'version', 't'])
      for (const pod of [x, a, b, c]) kill(pod)
      for (const pod of [a, b, c]) await restart(pod)
      const y = await add('y')
      await y.network.ready()
      let wasBusy = false
      await restoreInto(y.sql).check({ signal, onBusy: () => (wasBusy = true) })
      expect(wasBusy).toBe(true)
      expect(await hasStaged(a)).toBe(false)
      expect(logged.join()).toContain('its staged file is discarded')
      expect(await column(y.sql, 'SELECT v FROM t')).toEqual(['old'])
    })
  },
)

it('changes nothing below level 6, and names the way up', slow, () =>
  withPods(async ({ add }) => {
    const a = await add('a', { replicas: 1, groups: { compatibleWith: '0.13' } })
    await a.sql.executeMultiple(OLD)
    await expect(restoreInto(a.sql).check({ signal })).rejects.toMatchObject({
      code: 'ERR_UNSUPPORTED',
      message: expect.stringContaining('upgrade()'),
    })
    await expect(a.sql.group.execute(['stage', ['x', 1], 0, Uint8Array.of(1)])).rejects.toThrow('the command is malformed')
    expect(await hasStaged(a)).toBe(false)
  }),
)

it('keeps the database if the members cannot open the staged file', slow, () =>
  withPods(async ({ start, wait }) => {
    const [a, , , x] = await start()
    const path = join(temporary(), 'text.db')
    writeFileSync(path, 'not a database'.repeat(5_000))
    await a.sql.executeMultiple(OLD)
    await expect((await staged(x.sql, path)).load({ signal, replace: true })).rejects.toThrow('not a database')
    await x.sql.execute("INSERT INTO t VALUES ('later')")
    await wait(5_000)
    expect(await column(a.sql, 'SELECT v FROM t')).toEqual(['old', 'later'])
  }),
)

it('lets a member that is fetching the old file start over, without a failure of the sender', slow, async () => {
  const path = await prepared(plainFile(OLD))
  await withPods(
    async ({ world, start, add, wait, logged }) => {
      const [a, x] = await start(1)
      await a.sql.executeMultiple(`CREATE TABLE t (v); ${manyRows(6_000)}`)
      const restore = await staged(x.sql, path)
      await wait(5_000)
      const b = await add('b', { replicas: 1 })
      world.shapePath(a.network, b.network, { bandwidth: 500_000 })
      while (!(b.network.groups.describe()[0]?.transfer?.received > 0)) await wait(50)
      await restore.load({ signal, replace: true })
      await b.network.ready()
      expect(contents(await backupOf(b)).t).toHaveLength(1)
      expect(logged.filter((line) => /fail|closed/.test(line))).toEqual([])
    },
    { retention: { entries: 4 } },
  )
})

it('mends a sole replica whose file is damaged', slow, async () => {
  const path = await prepared(plainFile(NEW))
  const opened = vi.spyOn(StateDirectory.prototype, 'open')
  onTestFinished(() => opened.mockRestore())
  await withPods(async ({ start, wait }) => {
    const [a, x] = await start(1)
    await a.sql.executeMultiple(OLD)
    await wait(5_000)
    const file = opened.mock.contexts.at(-1).pathOf('checkpoint')
    const fd = openSync(file, 'r+')
    writeSync(fd, 'x', readFileSync(file).lastIndexOf('old'))
    closeSync(fd)
    await expect(backupOf(a)).rejects.toThrow()
    while (a.network.isReady) await wait(100)
    await (await staged(x.sql, path)).load({ signal, replace: true })
    await wait(5_000)
    expect([a.network.isReady, contents(await backupOf(a)).t.length]).toEqual([true, 200])
  })
})

it.each([
  ['text', (path) => writeFileSync(path, 'not a database'.repeat(500)), 'not a database'],
  ['an empty file', (path) => writeFileSync(path, ''), 'ends after 0 bytes'],
])('refuses %s', async (_, write, message) => {
  const path = join(temporary(), 'file')
  write(path)
  await expect(prepared(path)).rejects.toMatchObject({ code: 'ERR_INVALID_DATUM', message: expect.stringContaining(message) })
})

/** A machine without a group, at level 6. */
function lone() {
  const directory = temporary()
  const machine = statementMachine(systemClock)
  let index = 0
  const apply = (command, terms) => machine.apply(command, { index: ++index, now: 0, seed: '', level: 6, ...terms })
  machine.recover(directory)
  machine.levelHooks.onLevel({ level: 6 }, 5)
  apply(['script', ['a', 1], OLD.split(';').map((sql) => [sql, [], 0, ''])])
  machine.checkpoint(Uint8Array.of(1))
  onTestFinished(() => machine.close())
  return {
    machine,
    apply,
    files: () => globSync('*.{db,partial}', { cwd: directory }),
    bytesOf: (name) => statSync(join(directory, name)).size,
    count: () => machine.query(['read', [['SELECT count(*) FROM t', [], 0, '']]]).results[0][2][0][0],
    restart: () => (machine.close(), machine.recover(directory)),
  }
}

/** Returns the commands that stage a file in parts of one page, and the one that loads it. */
async function commandsOf(sql) {
  const bytes = readFileSync(await prepared(plainFile(sql)))
  const parts = Array.from({ length: bytes.length / 4_096 }, (_, i) => bytes.subarray(i * 4_096, (i + 1) * 4_096))
  const stages = parts.map((part, i) => ['stage', ['r', 1], i, part])
  return { stages, load: ['load', ['r', 1], parts.reduce(withPart, NO_PARTS).hash, true] }
}

it('replaces the database in one step, or after a restart in one for each part, between which reads see the old one', async () => {
  const { stages, load } = await commandsOf(NEW)
  const [running, restarted] = [lone(), lone()]
  for (const member of [running, restarted]) for (const stage of stages) expect(member.apply(stage)).toBe('done')
  for (const { machine } of [running, restarted]) machine.checkpoint(Uint8Array.of(2))
  restarted.restart()
  expect(running.apply(load)).toBe('done')
  const reply = restarted.apply(load)
  expect(reply).toBeInstanceOf(Unfinished)
  const counts = Array.from(reply.steps, () => restarted.count())
  expect(counts).toEqual(stages.slice(1).map(() => 1))
  expect([running.count(), restarted.count()]).toEqual([200, 200])
  expect(restarted.machine.digest()).toEqual(running.machine.digest())
})

it('keeps the old database until the next checkpoint, and declines to replay the replacement in place', async () => {
  const { stages, load } = await commandsOf(NEW)
  const { machine, apply, count, restart, files } = lone()
  for (const command of [...stages, load]) apply(command)
  expect(machine.levelHooks.rollBack()).toBe(false)
  expect([count(), contents(saved(machine.source())).t.length]).toEqual([200, 1])
  restart()
  expect([count(), files()]).toEqual([1, ['1.db']])
  for (const command of [...stages, load]) apply(command)
  machine.checkpoint(Uint8Array.of(2))
  expect(machine.levelHooks.rollBack()).toBe(true)
  expect([count(), files().length]).toEqual([200, 1])
})

it('leaves the incoming file of a repair alone, which then becomes the newest checkpoint', async () => {
  const { stages, load } = await commandsOf(NEW)
  const { machine, apply, count, files } = lone()
  const items = [...machine.source().items()]
  const receiver = machine.receiver()
  receiver.add(items)
  for (const command of [...stages, load]) apply(command)
  machine.checkpoint(Uint8Array.of(2))
  const [restored] = files().filter((name) => name.endsWith('.db'))
  receiver.commit()
  machine.checkpoint(Uint8Array.of(3))
  expect(count()).toBe(1)
  expect(files().map((name) => parseInt(name) > parseInt(restored))).toEqual([true])
})

it('refuses a part out of order or on full volumes, and a load of other parts', async () => {
  const { stages, load } = await commandsOf(NEW)
  const { apply, count } = lone()
  const full = { shortage: { isFull: true, maxBytes: 65_536 } }
  expect(apply(stages[0], full)).toMatchObject({ failure: [13, expect.any(String), null] })
  expect([apply(stages[1]), apply(stages[0]), apply(stages[0]), apply(load)]).toEqual(['lost', 'done', 'lost', 'lost'])
  expect(apply(['stage', ['other', 1], 0, Uint8Array.of(1)])).toBe('busy')
  expect([apply(['discard', ['other', 1]]), apply(['discard', ['r', 2]], full), count()]).toEqual(['busy', 'done', 1])
})

it('gives the room of a discarded file back', async () => {
  const { machine, apply, files, bytesOf } = lone()
  for (let i = 0; i < 20; i++) apply(['stage', ['r', 1], i, new Uint8Array(2 ** 20)])
  machine.checkpoint(Uint8Array.of(2))
  while (apply(['discard', ['r', 1]]) === 'busy');
  machine.checkpoint(Uint8Array.of(3))
  expect(files().map((name) => bytesOf(name) < 2 ** 20)).toEqual([true])
})
