import { spawnSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { canRun } from '../../../tools/test/prerequisite.ts'
import { sized, TIME_FACTOR } from '../../../tools/test/time.ts'
import { manyRows, temporary } from './support.ts'

const IMPORTS = `import assert from 'node:assert/strict'; import { sqliteMachine } from '@mosaik/sqlite'`
// The volume is mounted in a private namespace, which disappears when the process exits.
const ON_VOLUME = [
  'unshare',
  '--user',
  '--map-root-user',
  '--mount',
  'sh',
  '-c',
  'mount -t tmpfs -o size=96m tmpfs /mnt && exec "$@"',
  'sh',
]
const canMount = spawnSync(ON_VOLUME[0], [...ON_VOLUME.slice(1), 'true']).status === 0

function run(program, { prefix = [], flags = [] }) {
  const [command, ...words] = [
    ...prefix,
    process.execPath,
    ...flags,
    '--conditions=@mosaik/source',
    '--input-type=module',
    '-e',
    `${IMPORTS}\n${program}`,
  ]
  const { status, stderr } = spawnSync(command, words, { cwd: import.meta.dirname, encoding: 'utf8', timeout: 25_000 * TIME_FACTOR })
  return status === 0 ? 'ok' : stderr
}

it.runIf(canRun('a full disk', canMount ? undefined : 'unshare cannot mount a tmpfs')).each([
  ['a checkpoint', 1_000],
  ['a command that swallows the error', 20_000],
])('a disk that is full in %s is never a reply, and the member continues when there is room', (_, rows) => {
  const program = `
    import { rmSync, writeFileSync, statfsSync } from 'node:fs'
    import { setTimeout } from 'node:timers/promises'
    import { createNetwork, groupKey } from '@mosaik/node'
    // The disk fills once the command is in the log. Any earlier, the node may notice and refuse the command.
    let fillsDisk = false
    function fill() {
      fillsDisk = false
      const { bavail, bsize } = statfsSync('/mnt')
      writeFileSync('/mnt/ballast', Buffer.alloc(bavail * bsize - 500_000))
    }
    const machine = sqliteMachine({
      name: 'full',
      setup: (db) => db.exec('CREATE TABLE t (v)'),
      apply(db, sql) { if (fillsDisk) fill(); try { db.exec(sql) } catch { return 'swallowed' } },
      query: (db) => db.prepare('SELECT count(*) AS n FROM t').get().n,
    })
    const full = Promise.withResolvers()
    const note = (...words) => { console.error(...words); if (/database or disk is full/.test(words.join())) full.resolve() }
    const logger = { debug() {}, info() {}, warn: note, error: note }
    const network = await createNetwork('full', { dataDir: '/mnt/data', listen: ['127.0.0.1:0'], bootstrap: [], logger })
    const group = network.groups.join({ key: groupKey('full'), machine, replicas: 1, consensus: 'fast' })
    await group.execute('INSERT INTO t VALUES (0)')
    fillsDisk = true
    const call = group.execute("${manyRows(rows)}").catch((error) => error)
    await full.promise
    rmSync('/mnt/ballast')
    const { reply, code } = await call
    assert(reply === undefined && code !== 'ERR_HANDLER_FAILED')
    while (await group.backup({ to: ${JSON.stringify(`${temporary()}/backup.db`)} }).then(() => false, () => true)) await setTimeout(50)
    assert.equal((await group.query(null)).result, ${rows + 1})
    await network.close()`
  expect(run(program, { prefix: ON_VOLUME })).toBe('ok')
})

it.runIf(canRun('a full disk', canMount ? undefined : 'unshare cannot mount a tmpfs')).each(sized(['restored'], ['new', 'restored']))(
  'a %s database that fills its volume refuses growth, lets rows be deleted, and then grows again',
  (origin) => {
    const program = `
    import { DatabaseSync } from 'node:sqlite'
    import { createNetwork, groupKey } from '@mosaik/node'
    const setup = (db) => db.exec('CREATE TABLE t (v)')
    const machine = sqliteMachine({
      name: 'full',
      setup,
      apply: (db, [sql, ...values]) => db.prepare(sql).run(...values).changes,
      query: (db) => db.prepare('SELECT count(*) AS n FROM t').get().n,
    })
    setup(new DatabaseSync('/mnt/plain.db'))
    const logger = { debug() {}, info() {}, warn() {}, error: (...words) => { console.error(...words); process.exit(1) } }
    const network = await createNetwork('full', { dataDir: '/mnt/data', listen: ['127.0.0.1:0'], bootstrap: [], logger })
    const restore = ${origin === 'restored'} ? { from: '/mnt/plain.db' } : undefined
    const group = network.groups.join({ key: groupKey('full'), machine, replicas: 1, consensus: 'fast', restore })
    let rows = 0
    const insert = () => group.execute(['INSERT INTO t VALUES (?)', 'x'.repeat(100_000)]).then(() => ++rows, ({ code }) => assert.equal(code, 'ERR_FULL'))
    // The refused commands pass through the log, and have more bytes than the reserve.
    for (let refusals = 0; refusals < 300; ) refusals = (await insert()) ? 0 : refusals + 1
    assert(rows > 600, String(rows))
    assert.equal((await group.query(null)).result, rows)
    const full = rows
    while (rows > full / 2) rows -= (await group.execute(['DELETE FROM t WHERE rowid IN (SELECT rowid FROM t LIMIT 20)'])).reply
    while (rows < 0.8 * full) await insert()
    assert.equal((await group.query(null)).result, rows)
    await network.close()`
    expect(run(program, { prefix: ON_VOLUME })).toBe('ok')
  },
)

it('one statement may change more than fits into the heap', () => {
  const program = `
    const setup = (db) => db.exec("CREATE TABLE t (v); ${manyRows(60_000)}")
    sqliteMachine({ name: 'large', setup, apply() {}, query() {} }).recover(${JSON.stringify(temporary())})`
  expect(run(program, { flags: ['--max-old-space-size=32'] })).toBe('ok')
})

it('the import says that a runtime lacks node:sqlite', () => {
  expect(run('', { flags: ['--no-experimental-sqlite'] })).toContain('MosaikError: mosaik/sqlite needs node:sqlite')
})
