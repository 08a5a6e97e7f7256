/** One backup of a whole service, and its restore. These tests use real files and sockets, because virtual time would outrun gzip. */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { format } from 'node:util'
import { gunzipSync, gzipSync } from 'node:zlib'
import { silentLogger } from '@mosaik/core'
import { createNetwork, defineLocks, defineMap, defineWorkQueue, groupKey } from '@mosaik/node'
import { openSql, sqliteMachine } from '@mosaik/sqlite'
import { expect, it, onTestFinished, vi } from 'vitest'
import { temporary } from '../../../../packages/sqlite/test/support.ts'
import { typed } from '../typed.ts'

const NETWORK = 'shop'
const KEY = ['--group-secret', 'sesame']
const Prices = defineMap<string, number>('prices')
const LOCAL = { listen: ['127.0.0.1:0'], zeroConfig: 'off', logger: false }

function ledger() {
  let total = 0
  return {
    name: 'ledger',
    apply: (by) => (total += by),
    query: () => total,
    snapshot: () => total,
    install: (state) => void (total = state),
  }
}

const notes = () =>
  sqliteMachine({
    name: 'notes',
    setup: (db) => db.exec('CREATE TABLE t (v)'),
    apply: (db) => db.exec('INSERT INTO t VALUES (1)'),
    query: (db) => db.prepare('SELECT v FROM t').get().v,
  })

async function startShop(options = {}) {
  const directory = temporary()
  const bootstrap = []
  const warnings = []
  const logger = { ...silentLogger, warn: (...words) => void warnings.push(format(...words)), forComponent: () => logger }
  async function node(name, more) {
    const network = await createNetwork(NETWORK, {
      ...LOCAL,
      bootstrap: [...bootstrap],
      dataDir: join(directory, name),
      replicas: 1,
      ...more,
    })
    onTestFinished(() => network.close())
    bootstrap.push(...network.local.addresses)
    return network
  }
  async function mosaik(words, more) {
    await using started = new AsyncDisposableStack()
    const me = async ({ discovery }) => started.use(await createNetwork(NETWORK, { ...LOCAL, bootstrap, client: true, discovery }))
    return await typed(words, { me, network: NETWORK, logger, ...more })
  }
  const network = await node('first', options)
  const sql = openSql(network, { key: groupKey('sesame') })
  const prices = network.database('shop').writer(Prices)
  await sql.executeMultiple("CREATE TABLE orders (item); INSERT INTO orders VALUES ('hat')")
  await prices.set('hat', 7)
  const orders = async () => (await sql.execute('SELECT item FROM orders')).rows.map(({ item }) => item)
  const damage = () => Promise.all([sql.execute('DELETE FROM orders'), prices.clear()])
  return { network, sql, prices, orders, damage, node, mosaik, warnings, path: (name) => join(directory, name) }
}

function ordersIn(path) {
  using db = new DatabaseSync(path, { readOnly: true })
  return db
    .prepare('SELECT item FROM orders')
    .all()
    .map(({ item }) => item)
}

it('saves collections and SQLite in one file, and restores both into the running service, SQLite first', async () => {
  const { network, sql, prices, orders, damage, mosaik, path } = await startShop()
  const jobs = network.database('shop').writer(defineWorkQueue<string>('jobs'))
  network.database('shop').writer(defineLocks('locks'))
  network.groups.join({ key: groupKey('election'), name: 'election' })
  await jobs.add('hat', { id: 'first' })
  await network.ready()
  const file = path('shop.gz')
  expect(new Set((await mosaik(['backup', file, ...KEY])).map(({ name }) => name))).toEqual(new Set(['jobs', 'prices', 'sql']))
  await jobs.remove('first')
  await damage()
  const found = []
  jobs.work(async () => void found.push(await orders(), await prices.fetch('hat')))
  await expect(mosaik(['restore', file, '--replace'])).rejects.toThrow(/nothing was changed.*--group-secret/)
  await expect(mosaik(['restore', file, '--replace', '--group-secret', 'other'])).rejects.toThrow(
    'no running database of openSql called "sql"',
  )
  await expect(mosaik(['restore', file, ...KEY])).rejects.toThrow(/nothing was changed.*has tables; pass --replace/)
  expect([await orders(), await prices.fetch('hat')]).toEqual([[], undefined])
  const [first] = await mosaik(['restore', file, '--replace', ...KEY])
  expect(first).toMatchObject({ name: 'sql', group: sql.group.id })
  await vi.waitFor(() => expect(found).toEqual([['hat'], 7]), 20_000)
})

it('replaces no database if a collection cannot be restored, and says what is back if it fails afterwards', async () => {
  const { network, orders, damage, mosaik, path } = await startShop()
  const stock = network.collections.writer(defineMap('stock'))
  await stock.set('hat', 1)
  await mosaik(['backup', path('shop.gz'), ...KEY])
  await damage()
  await stock.close()
  const command = ['restore', path('shop.gz'), '--replace', ...KEY]
  await expect(mosaik(command)).rejects.toThrow(/nothing was changed.*\n.*stock/)
  expect(await orders()).toEqual([])
  const stop = new AbortController()
  await expect(mosaik([...command, '--exclude', 'stock'], { signal: stop.signal, onValue: () => stop.abort() })).rejects.toMatchObject({
    code: 'ERR_INTERRUPTED',
    message: expect.stringContaining('the group sql is back, but the rest is not: 0 of 1 collection restored'),
  })
  expect(await orders()).toEqual(['hat'])
})

it('keeps the good file without the key, with a wrong one, and once a group has failed', async () => {
  const { network, mosaik, path } = await startShop()
  const machine = { ...ledger(), apply: (by) => by.cents.toFixed() }
  const failing = network.groups.join({ key: groupKey('sesame'), machine })
  await failing.execute({ cents: 1 })
  const file = path('shop.gz')
  await mosaik(['backup', file, ...KEY])
  const good = readFileSync(file)
  const incomplete = (text) => ({ code: 'ERR_INCOMPLETE', message: expect.stringMatching(text) })
  await expect(mosaik(['backup', file, '--exclude', 'ledger'])).rejects.toMatchObject(incomplete(/group sql: the group has a key/))
  await expect(mosaik(['backup', file, '--exclude', 'ledger', '--group-secret', 'other'])).rejects.toMatchObject(
    incomplete(/group sql: .* another key/),
  )
  await expect(failing.execute({})).rejects.toThrow()
  await expect.poll(() => mosaik(['ls', 'groups']), { timeout: 20_000 }).toContainEqual(expect.objectContaining({ health: 'failed' }))
  await expect(mosaik(['backup', file, ...KEY])).rejects.toMatchObject(incomplete(/group ledger: .*has failed on/))
  expect(readFileSync(file)).toEqual(good)
  const listed = []
  await expect(mosaik(['restore', `${file}.incomplete`, '--check'], { onValue: ({ name }) => listed.push(name) })).rejects.toMatchObject(
    incomplete(/saved as incomplete.*lacks group ledger/),
  )
  expect(listed).toEqual(['prices', 'sql'])
  expect(await mosaik(['backup', file, '--exclude', 'ledger', '--exclude', 'sql'])).toMatchObject([{ name: 'prices' }])
})

/** Returns the flags that the error of an incomplete backup advises. */
async function advisedBy(backup) {
  const { code, message } = await backup.then(
    () => ({ code: 'none' }),
    (error) => error,
  )
  expect(code).toBe('ERR_INCOMPLETE')
  return message.match(/--exclude \S+/g).flatMap((flag) => flag.split(' '))
}

it('needs the key of each group of one name, or its id in --exclude', async () => {
  const { node, mosaik, path } = await startShop()
  const tenant = openSql(await node('second'), { key: groupKey('tenant') })
  await tenant.execute('CREATE TABLE orders (item)')
  const command = ['backup', path('shop.db'), '--only', 'sql', ...KEY]
  const flags = await advisedBy(mosaik(command))
  expect(flags).toEqual(['--exclude', tenant.group.id.slice(0, 10)])
  await mosaik([...command, ...flags])
  expect(ordersIn(path('shop.db'))).toEqual(['hat'])
  const all = [...KEY, '--group-secret', 'tenant']
  expect(await mosaik(['backup', path('both.gz'), '--only', 'sql', ...all])).toHaveLength(2)
  expect(await mosaik(['restore', path('both.gz'), '--replace', ...all])).toHaveLength(2)
  await expect(mosaik(['restore', path('shop.db'), '--replace', ...all])).rejects.toThrow('the keys open 2 running databases')
})

it('lacks a group that only a client has open', async () => {
  const { node, mosaik, path } = await startShop()
  const sql = openSql(await node('web', { client: true, dataDir: undefined, replicas: undefined }), { key: groupKey('other') })
  expect(await advisedBy(mosaik(['backup', path('shop.gz'), ...KEY]))).toEqual(['--exclude', sql.group.id.slice(0, 10)])
})

it('fails for a key that fits no group, unless it may be that of a group that is left out', async () => {
  const { network, mosaik, path } = await startShop()
  await network.groups.join({ key: groupKey('ledger key'), machine: ledger() }).execute(1)
  await network.groups.join({ key: groupKey('election key'), name: 'election' }).when.online()
  const command = ['backup', path('shop.gz'), ...KEY, '--group-secret', 'ledger key', '--group-secret', 'election key']
  for (const filter of [['--only', 'sql'], ['--exclude', 'ledger'], []]) await mosaik([...command, ...filter])
  const good = readFileSync(path('shop.gz'))
  const spare = [...command, '--group-secret', 'hush']
  for (const filter of [[], ['--exclude', 'ledger'], ['--only', 'ledger']]) {
    const { message } = await mosaik([...spare, ...filter]).catch((error) => error)
    expect(message).toContain('key 4 of --group-secret: it belongs to no running group')
    expect(message).not.toContain('hush')
  }
  expect(readFileSync(path('shop.gz'))).toEqual(good)
  expect(await mosaik([...spare, '--exclude', 'a group that is down'])).toHaveLength(3)
  expect(await mosaik([...spare, '--only', 'prices'])).toHaveLength(1)
})

it.each([
  ['a store', {}],
  ['the earlier file', { dataDir: false }],
])('keeps the good file if it knows a closed group from %s', async (source, options) => {
  const { node, mosaik, path } = await startShop()
  const network = await node('second', options)
  const tenant = network.database('tenant')
  const own = network.groups.join({ key: groupKey('ledger key'), machine: ledger() })
  // Locks are never saved, so their store is not missing.
  const locks = network.collections.writer(defineLocks('doors'))
  await Promise.all([tenant.writer(defineMap('notes')).set('a', 1), own.execute(1), locks.when.online()])
  const keys = [...KEY, '--group-secret', 'ledger key']
  const command = ['backup', path('shop.gz'), ...keys]
  await mosaik(command)
  if (source === 'a store') writeFileSync(path('shop.gz'), '')
  const good = readFileSync(path('shop.gz'))
  const ids = [tenant.group.id, own.id].map((id) => id.slice(0, 10))
  await Promise.all([tenant.close(), own.close(), locks.close()])
  const open = async () => (await mosaik(['ls', 'groups'])).filter(({ health }) => health !== 'unopened')
  await expect.poll(open, { timeout: 20_000 }).toHaveLength(2)

  const flags = await advisedBy(mosaik(command))
  expect(new Set(flags)).toEqual(new Set(['--exclude', ...ids]))
  expect(await advisedBy(mosaik([...command, '--only', 'tenant', '--only', 'prices']))).toEqual(['--exclude', ids[0]])
  expect(readFileSync(path('shop.gz'))).toEqual(good)
  for (const filter of [flags, ['--exclude', 'tenant', '--exclude', 'ledger'], ['--only', 'shop', '--only', 'sql']]) {
    writeFileSync(path('shop.gz'), good)
    expect(await mosaik([...command, ...filter])).toHaveLength(2)
  }
})

it('keeps a plain SQLite file if no node has a database', async () => {
  const { network, node, mosaik, path } = await startShop()
  await mosaik(['backup', path('shop.db'), '--only', 'sql', ...KEY])
  await (await node('second')).database('other').writer(Prices).set('cap', 1)
  await network.close()
  await expect.poll(() => mosaik(['ls', 'groups']), { timeout: 20_000 }).toHaveLength(1)
  expect(await advisedBy(mosaik(['backup', path('shop.db')]))).toEqual(['--exclude', expect.stringMatching(/^[\da-f]{10}$/)])
  {
    using edited = new DatabaseSync(path('shop.db'))
    edited.exec('CREATE TABLE notes (text)') // so that the file no longer names its group
  }
  expect(await advisedBy(mosaik(['backup', path('shop.db')]))).toEqual(['--exclude', 'sql'])
  expect(ordersIn(path('shop.db'))).toEqual(['hat'])
})

it('keeps the good file if a namesake with the same key has failed', async () => {
  const { network, node, mosaik, path } = await startShop()
  const key = groupKey('sesame')
  const failing = network.groups.join({ key, machine: { ...ledger(), version: 1, apply: (by) => by.cents.toFixed() } })
  await failing.execute({ cents: 1 })
  await (await node('second')).groups.join({ key, machine: { ...ledger(), version: 2 } }).execute(1)
  const command = ['backup', path('ledgers.gz'), '--only', 'ledger', ...KEY]
  expect(await mosaik(command)).toHaveLength(2)
  const good = readFileSync(path('ledgers.gz'))
  await expect(failing.execute({})).rejects.toThrow()
  // The node may still serve its cached report from before the failure.
  await expect.poll(() => mosaik(['ls', 'groups']), { timeout: 20_000 }).toContainEqual(expect.objectContaining({ health: 'failed' }))
  await expect(mosaik(command)).rejects.toThrow(/incomplete.*\n.*group ledger: .*has failed on/)
  expect(readFileSync(path('ledgers.gz'))).toEqual(good)
})

it('restores SQLite only into the database that it is from, while that is running', async () => {
  const { sql, node, mosaik, path } = await startShop()
  await mosaik(['backup', path('shop.gz'), ...KEY])
  await mosaik(['backup', path('shop.db'), '--only', 'sql', ...KEY])
  const billing = openSql(await node('second'), { key: groupKey('billing') })
  await billing.execute('CREATE TABLE invoices (total)')
  const tables = async () => (await billing.execute('SELECT name FROM sqlite_schema')).rows.map(({ name }) => name)
  const id = sql.group.id.slice(0, 10)
  const intoBilling = (file, ...words) => mosaik(['restore', path(file), '--replace', '--group-secret', 'billing', ...words])
  await mosaik(['backup', path('both.gz'), ...KEY, '--group-secret', 'billing'])
  for (const file of ['shop.gz', 'both.gz'])
    await expect(intoBilling(file)).rejects.toThrow(`sql (${id}) of the file is running, but its key is missing`)
  for (const only of [[], ['--only', 'sql']])
    await expect(intoBilling('shop.db', ...only)).rejects.toThrow(`sql (${id}), which is running, but its key is missing`)

  await sql.group.close()
  await expect
    .poll(async () => (await mosaik(['ls', 'groups'])).find((each) => each.id === sql.group.id).health, { timeout: 20_000 })
    .toBe('unopened')
  await expect(intoBilling('both.gz', '--only', id)).rejects.toThrow(`sql (${id}) of the file is not running`)
  expect(await tables()).toEqual(['invoices'])
  // This file does not know the other database, which may thus be its own under a new key.
  await intoBilling('shop.gz')
  expect(await tables()).toEqual(['orders'])
})

it('keeps a plain SQLite file if the running database is another one', async () => {
  const { sql, network, mosaik, path } = await startShop()
  const only = ['--only', 'sql']
  await mosaik(['backup', path('shop.db'), ...KEY, ...only])
  const retired = sql.group.id.slice(0, 10)
  await sql[Symbol.asyncDispose]()
  rmSync(path(`first/groups/${sql.group.id}`), { recursive: true })
  await openSql(network, { key: groupKey('new') }).execute('CREATE TABLE orders (item)')
  const backup = ['backup', path('shop.db'), '--group-secret', 'new', ...only]
  await expect(mosaik(backup)).rejects.toThrow(`--exclude ${retired}`)
  expect(ordersIn(path('shop.db'))).toEqual(['hat'])
  await mosaik([...backup, '--exclude', retired])
  expect(ordersIn(path('shop.db'))).toEqual([])
  await mosaik(backup)
})

it('warns of a key that it takes for that of an excluded group', async () => {
  const { mosaik, path, warnings } = await startShop()
  await mosaik(['backup', path('shop.gz'), ...KEY, '--group-secret', 'down', '--exclude', 'retired'])
  expect(warnings).toContainEqual(expect.stringContaining('the group of key 2 of --group-secret'))
})

it('restores a plain file into another running database if --only has its id', async () => {
  const { node, mosaik, path } = await startShop()
  await mosaik(['backup', path('shop.db'), '--only', 'sql', ...KEY])
  const copy = openSql(await node('second'), { key: groupKey('copy') })
  await copy.execute('SELECT 1')
  await mosaik(['restore', path('shop.db'), '--group-secret', 'copy', '--only', copy.group.id.slice(0, 10)])
  expect((await copy.execute('SELECT item FROM orders')).rows[0].item).toBe('hat')
})

it("moves a database's entries out of its secret only with --drop-secret", async () => {
  const { network, mosaik, path } = await startShop()
  await network.database('vault', { secret: 'hush' }).writer(defineMap('cards')).set('ann', 4242)
  await mosaik(['backup', path('vault.gz'), '--only', 'vault', '--collection-secret', 'hush'])
  const cards = network.collections.writer(defineMap('cards'))
  await cards.when.online()
  const command = ['restore', path('vault.gz'), '--standalone', '--only', 'cards']
  await expect(mosaik(command)).rejects.toThrow(/nothing was changed[^]*--drop-secret/)
  expect(await cards.fetch('ann')).toBeUndefined()
  await mosaik([...command, '--drop-secret'])
  expect(await cards.fetch('ann')).toBe(4242)
})

it('extracts all that --exclude leaves, or nothing', async () => {
  const { network, mosaik, path } = await startShop()
  await network.groups.join({ key: groupKey('sesame'), machine: notes() }).execute(0)
  await mosaik(['backup', path('all.gz'), ...KEY])
  const command = ['restore', path('all.gz'), '--exclude', 'sql', '--extract', path('rest.gz')]
  await expect(mosaik(command)).rejects.toThrow(/group notes .* or --exclude each/)
  expect(existsSync(path('rest.gz'))).toBe(false)
  await mosaik([...command, '--exclude', 'notes'])
  expect(await mosaik(['restore', path('rest.gz'), '--check'])).toMatchObject([{ name: 'prices' }])
})

it("loads a sqliteMachine's file into openSql only if --only names the target", async () => {
  const { network, sql, orders, damage, mosaik, path } = await startShop()
  await network.groups.join({ key: groupKey('sesame'), machine: notes() }).execute(0)
  for (const name of ['notes', 'sql']) await mosaik(['backup', path(`${name}.db`), '--only', name, ...KEY])
  await damage()
  await mosaik(['restore', path('sql.db'), '--replace', ...KEY])
  const command = ['restore', path('notes.db'), '--replace', ...KEY]
  await expect(mosaik(command)).rejects.toThrow(/nothing was changed.*from a sqliteMachine.*pass --only sql/)
  await expect(mosaik([...command, '--only', 'notes'])).rejects.toThrow('nothing was changed')
  expect(await orders()).toEqual(['hat'])
  await mosaik([...command, '--only', 'sql'])
  expect((await sql.execute('SELECT v FROM t')).rows[0].v).toBe(1)
})

it('keeps the list of what is missing in an extracted backup', async () => {
  const { mosaik, warnings, path } = await startShop()
  await expect(mosaik(['backup', path('shop.gz')])).rejects.toThrow('incomplete')
  await mosaik(['restore', path('shop.gz'), '--only', 'prices', '--extract', path('part.gz')])
  warnings.length = 0
  await expect(mosaik(['restore', path('part.gz'), '--check'])).rejects.toThrow('saved as incomplete')
  expect(warnings).toEqual([expect.stringContaining('the backup lacks group sql')])
})

it('takes the steps of a restore into a new group also with a backup of SQLite alone', async () => {
  const { orders, damage, mosaik, path } = await startShop()
  await mosaik(['backup', path('shop.gz'), '--only', 'sql', ...KEY])
  await mosaik(['restore', path('shop.gz'), '--extract', path('shop.db')])
  expect(ordersIn(path('shop.db'))).toEqual(['hat'])
  await damage()
  for (const key of [KEY, []]) expect(await mosaik(['restore', path('shop.gz'), '--replace', '--exclude', 'sql', ...key])).toEqual([])
  expect(await orders()).toEqual([])
})

it('changes nothing if the file has a group with its own machine, and names steps that work', async () => {
  const { network, node, prices, orders, damage, mosaik, path } = await startShop()
  await network.groups.join({ key: groupKey('sesame'), machine: ledger() }).execute(500)
  await network.groups.join({ key: groupKey('sesame'), machine: notes() }).execute(0)
  const file = path('all.gz')
  await mosaik(['backup', file, ...KEY])
  await damage()
  const { code, message } = await mosaik(['restore', file, '--replace', ...KEY]).catch((error) => error)
  expect([code, await orders(), await prices.fetch('hat')]).toEqual(['ERR_NOT_ALLOWED', [], undefined])
  await mosaik(['restore', file, .../--only \w+ --extract/.exec(message)[0].split(' '), path('notes.db')])
  await mosaik(['restore', file, '--only', 'ledger', '--extract', path('ledger.gz')])
  expect(gunzipSync(readFileSync(path('ledger.gz'))).toString('latin1', 0, 16)).toBe('mosaik-backup 3\n')
  const { groups } = await node('second')
  const restored = [
    groups.join({ key: groupKey('new'), machine: notes(), restore: { from: path('notes.db') } }),
    groups.join({ key: groupKey('new'), machine: ledger(), restore: readFileSync(file) }),
  ]
  expect(await Promise.all(restored.map((group) => group.query(0)))).toMatchObject([{ result: 1 }, { result: 500 }])
  await mosaik(['restore', file, '--replace', ...KEY, '--exclude', 'ledger', '--exclude', 'notes'])
  expect([await orders(), await prices.fetch('hat')]).toEqual([['hat'], 7])
})

it('restores a file that has a group without a machine', async () => {
  const { network, prices, damage, mosaik, path } = await startShop()
  await network.groups.join({ key: groupKey('sesame'), name: 'leader' }).when.online()
  expect(await mosaik(['backup', path('old.gz'), '--only', 'shop', '--only', 'leader', ...KEY])).toHaveLength(2)
  await damage()
  await mosaik(['restore', path('old.gz')])
  expect(await prices.fetch('hat')).toBe(7)
})

it('restores a plain file of another program: open with a write-ahead log, or compressed', async () => {
  const { orders, mosaik, path } = await startShop()
  using db = new DatabaseSync(path('other.db'))
  db.exec("CREATE TABLE orders (item); INSERT INTO orders VALUES ('cap')")
  writeFileSync(path('other.db.gz'), gzipSync(readFileSync(path('other.db'))))
  db.exec("PRAGMA journal_mode = WAL; INSERT INTO orders VALUES ('scarf')")
  await mosaik(['restore', path('other.db'), '--replace', ...KEY])
  expect(await orders()).toEqual(['cap', 'scarf'])
  await expect(mosaik(['restore', path('other.db'), '--extract', path('copy.db')])).rejects.toThrow('would lack its -wal file')
  await mosaik(['restore', path('other.db.gz'), '--replace', ...KEY])
  expect(await orders()).toEqual(['cap'])
  writeFileSync(path('cut.db'), readFileSync(path('other.db')).subarray(0, 5_000))
  for (const flag of ['--replace', '--check'])
    await expect(mosaik(['restore', path('cut.db'), flag, ...KEY])).rejects.toMatchObject({ code: 'ERR_INVALID_DATUM' })
  expect(await orders()).toEqual(['cap'])
})

it('changes nothing below level 6', async () => {
  const { prices, damage, mosaik, path } = await startShop({ groups: { compatibleWith: '0.13' } })
  await mosaik(['backup', path('shop.gz'), ...KEY])
  await damage()
  await expect(mosaik(['restore', path('shop.gz'), '--replace', ...KEY])).rejects.toThrow(/nothing was changed.*upgrade\(\)/)
  expect(await prices.fetch('hat')).toBeUndefined()
})

it('writes the documented format, extracts SQLite from it, and refuses a damaged file without leaving a copy', async () => {
  const { mosaik, path } = await startShop()
  await mosaik(['backup', path('shop.gz'), ...KEY])
  const plain = gunzipSync(readFileSync(path('shop.gz')))
  expect(plain.toString('latin1', 0, 16)).toBe('mosaik-backup 4\n')
  expect(plain.subarray(-32)).toEqual(createHash('sha256').update(plain.subarray(0, -32)).digest())
  const records = []
  for (let at = 16; at < plain.length - 32; at += records.at(-1).length)
    records.push(plain.subarray(at, at + 7 + plain.readUIntBE(at + 1, 6)))
  expect(records.map(([type]) => type)).toEqual([1, 2, 3, 4, 5])
  // A copy that has broken off is followed by another.
  const body = Buffer.concat([plain.subarray(0, 16), ...[0, 1, 2, 1, 2, 3, 4].map((i) => records[i])])
  const retried = Buffer.concat([body, createHash('sha256').update(body).digest()])
  const scratch = temporary()
  vi.stubEnv('TMPDIR', scratch)
  onTestFinished(() => vi.unstubAllEnvs())
  const extract = (bytes) => {
    writeFileSync(path('copy'), bytes)
    return mosaik(['restore', path('copy'), '--extract', path('shop.db')])
  }
  const flipped = (at) => Buffer.from(plain).fill(plain.at(at) ^ 64, at, at + 1)
  const damaged = [plain.subarray(0, -1), plain.subarray(0, 5_000), gzipSync(plain).subarray(0, -5), Buffer.concat([plain, plain])]
  for (const bytes of [...damaged, ...[16, 17, 60, 5_000, plain.length - 40].map(flipped)])
    await expect(extract(bytes)).rejects.toThrow('truncated or corrupt')
  expect(existsSync(path('shop.db'))).toBe(false)
  for (const bytes of [plain, gzipSync(gzipSync(plain)), retried]) {
    await extract(bytes)
    expect(readFileSync(path('shop.db'))).toEqual(records[2].subarray(7))
  }
  expect([ordersIn(path('shop.db')), readdirSync(scratch)]).toEqual([['hat'], []])
  await expect(mosaik(['restore', path('copy'), '--extract', path('copy')])).rejects.toThrow('would replace the backup')
})

it('verifies a plain SQLite backup, and says when it cannot', async () => {
  const { orders, damage, mosaik, path } = await startShop()
  const file = path('shop.db')
  await mosaik(['backup', file, '--only', 'sql', ...KEY])
  expect(await mosaik(['restore', file, '--check'])).toMatchObject([{ isVerified: true }])
  const damaged = readFileSync(file)
  damaged.write('c', damaged.indexOf('hat'))
  writeFileSync(path('damaged.db'), damaged)
  for (const flags of [['--check'], ['--replace', ...KEY], ['--extract', path('copy.db')]])
    await expect(mosaik(['restore', path('damaged.db'), ...flags])).rejects.toThrow('has been damaged since the backup wrote it')
  {
    using db = new DatabaseSync(file)
    db.exec("UPDATE orders SET item = 'cap'")
  }
  expect(await mosaik(['restore', file, '--check'])).toMatchObject([{ isVerified: false }])
  await damage()
  await mosaik(['restore', file, '--replace', ...KEY])
  expect(await orders()).toEqual(['cap'])
})

it("writes no backup and extracts no file beside another database's journal", async () => {
  const { mosaik, path } = await startShop()
  await mosaik(['backup', path('shop.gz'), ...KEY])
  writeFileSync(path('shop.db-wal'), '')
  for (const command of [
    ['backup', path('shop.db'), '--only', 'sql', ...KEY],
    ['backup', path('shop.db'), ...KEY],
    ['restore', path('shop.gz'), '--extract', path('shop.db')],
  ])
    await expect(mosaik(command)).rejects.toThrow('shop.db-wal is the journal of another database')
  expect(readdirSync(path('')).filter((name) => name.startsWith('shop.db'))).toEqual(['shop.db-wal'])
})
