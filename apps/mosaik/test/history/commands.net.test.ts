/** The two commands on real files and sockets. */
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { format } from 'node:util'
import { gunzipSync } from 'node:zlib'
import { silentLogger } from '@mosaik/core'
import { createNetwork, defineMap, defineSet, groupKey, readKeyOf } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { expect, it, onTestFinished, vi } from 'vitest'
import { temporary } from '../../../../packages/sqlite/test/support.ts'
import { typed } from '../typed.ts'
import { createLedger } from './machines.ts'

const KEY = ['--group-secret', 'sesame']
const LOCAL = { listen: ['127.0.0.1:0'], zeroConfig: 'off', logger: false }
const MACHINES = join(import.meta.dirname, 'machines.ts')

async function startShop() {
  const directory = temporary()
  const path = (name) => join(directory, name)
  const network = await createNetwork('shop', { ...LOCAL, dataDir: path('data'), replicas: 1 })
  onTestFinished(() => network.close())
  const warnings = []
  const logger = { ...silentLogger, warn: (...words) => void warnings.push(format(...words)), forComponent: () => logger }
  async function mosaik(words, more) {
    await using started = new AsyncDisposableStack()
    const bootstrap = network.local.addresses
    const me = async ({ discovery }) => started.use(await createNetwork('shop', { ...LOCAL, bootstrap, client: true, discovery }))
    return await typed(words, { me, network: 'shop', logger, ...more })
  }
  const history = (...words) => typed(['history', path('history'), ...words], { me: () => expect.unreachable(), network: 'none', logger })
  function follow(...words) {
    const stopping = new AbortController()
    const done = mosaik(['backup', path('history'), '--follow', ...words], { signal: stopping.signal })
    const stop = () => (stopping.abort(), done)
    onTestFinished(stop)
    return stop
  }
  /** Resolves when the directory has all earlier writes. */
  async function saved() {
    const since = Date.now()
    const check = async () => {
      // The command takes the lag before it checks the bases, so the time of its answer would make the moment seem newer.
      const asked = Date.now()
      const [{ lagMs }] = await history('--max-lag', '1m')
      expect(asked - lagMs).toBeGreaterThan(since)
    }
    await vi.waitFor(check, { timeout: 60_000, interval: 200 })
  }
  const sql = openSql(network, { key: groupKey('sesame') })
  const prices = network.database('shop').writer(defineMap<string, number>('prices'))
  await sql.executeMultiple("CREATE TABLE orders (item); INSERT INTO orders VALUES ('hat')")
  await prices.set('hat', 7)
  return { network, sql, prices, mosaik, history, follow, saved, path, warnings }
}

it('finds a wrong DELETE, and brings the second before it back into the service and into a file', async () => {
  const { network, sql, prices, mosaik, history, follow, saved, path, warnings } = await startShop()
  const tags = network.collections.writer(defineSet<string>('tags'))
  await tags.insert('old')
  const stop = follow(...KEY)
  await saved()
  await Promise.all([sql.execute("INSERT INTO orders VALUES ('cap')"), prices.set('cap', 9), tags.insert('new')])
  await saved()
  await Promise.all([sql.execute({ sql: 'DELETE FROM orders WHERE item != ?', args: ['private'] }), prices.clear(), tags.clear()])
  await saved()
  await stop()

  expect(await history()).toEqual([{ from: expect.any(String), to: expect.any(String), gapBefore: [] }])
  const [deleted, ...others] = await history('--find', 'delete')
  expect([deleted.text, others]).toEqual(['DELETE FROM orders WHERE item != ?', []])
  const cleared = await history('--find', 'clear')
  expect(cleared.map(({ text }) => String(text)).sort()).toEqual(['prices clear', 'tags clear'])
  const [before] = [deleted, ...cleared].map(({ after }) => String(after)).sort()
  expect(await history('--at', before, '--out', path('old.gz'))).toMatchObject([{ to: before }])
  await mosaik(['restore', path('old.gz'), '--replace', ...KEY])
  expect((await sql.execute('SELECT item FROM orders')).rows.map(({ item }) => item)).toEqual(['hat', 'cap'])
  expect([await prices.fetch('cap'), [...tags].sort()]).toEqual([9, ['new', 'old']])

  await history('--at', before, '--only', 'sql', '--out', path('old.db'))
  using db = new DatabaseSync(path('old.db'), { readOnly: true })
  expect(db.prepare('SELECT count(*) AS n FROM orders').get().n).toBe(2)
  const files = readdirSync(path('history')).filter((name) => /^\d/.test(name))
  expect(files.filter((name) => !/\.(log|json|gz)$/.test(name))).toEqual([])
  expect(files.map((name) => statSync(path(`history/${name}`)).mode & 0o077)).toEqual(files.map(() => 0))
  const bases = files.filter((name) => name.endsWith('.gz')).map((name) => gunzipSync(readFileSync(path(`history/${name}`))))
  expect(bases.filter((bytes) => bytes.toString('latin1', 0, 15) === 'SQLite format 3')).toHaveLength(1)
  await expect(history('--max-lag', '1ms')).rejects.toThrow(/the newest moment is .* old\. Check that the archiver runs/)

  await expect(history('--at', '2999-01-01', '--out', path('none.gz'))).rejects.toThrow('has no state of')
  await expect(history('--since', '2999-01-01')).rejects.toThrow('has no moment')
  expect(warnings.flatMap((text) => /^(\S+) is .* in the future/.exec(text)?.[1] ?? [])).toEqual(['--at', '--since'])

  const base = files.find((name) => name.endsWith('.gz'))
  const flipped = readFileSync(path(`history/${base}`)).map((byte, i, all) => byte ^ Number(i === all.length >> 1))
  writeFileSync(path(`history/${base}`), flipped)
  await expect(history('--max-lag', '1h')).rejects.toThrow(`${base} is damaged`)
  await expect(history()).rejects.toThrow(`${base} is damaged`)
})

it("replays a program's own state machine with --machines, for the option restore", async () => {
  const { network, history, follow, saved, path } = await startShop()
  const ledger = network.groups.join({ key: groupKey('books'), machine: createLedger() })
  await ledger.execute(5)
  follow('--group-secret', 'books', '--only', 'ledger')
  await saved()
  await ledger.execute(7)
  await saved()
  const latest = ['--at', 'latest', '--out', path('old.gz')]
  await expect(history(...latest)).rejects.toThrow('needs the state machine "ledger"; pass --machines')
  await expect(history(...latest, '--machines', path('none.mjs'))).rejects.toThrow(/--machines: .* cannot be loaded/)
  expect(existsSync(path('old.gz'))).toBe(false)
  await history(...latest, '--machines', MACHINES)
  const restored = network.groups.join({ key: groupKey('new books'), machine: createLedger(), restore: readFileSync(path('old.gz')) })
  expect(await restored.execute(0)).toMatchObject({ reply: 12 })
})

it('refuses wrong keys, flags and directories', async () => {
  const { mosaik, history, path } = await startShop()
  const follow = (...words) => mosaik(['backup', path('history'), '--follow', ...words])
  await expect(history()).rejects.toThrow(/cannot be read .*pass the directory that "mosaik backup DIR --follow" has written/)
  await expect(follow()).rejects.toThrow(/has not started.*\n {2}group sql: it has a key; pass --group-secret/)
  await expect(follow('--group-secret', 'wrong')).rejects.toThrow('group sql: it has another key')
  await expect(follow(...KEY, '--only', 'prizes')).rejects.toThrow('--only: there is no collection "prizes"')
  await expect(history()).rejects.toThrow('has no history')
  await expect(follow('--keep', '0')).rejects.toThrow('must be at least 1s')
  await expect(mosaik(['backup', path('file'), '--keep', '1d'])).rejects.toThrow('--keep and --base-every need --follow')
  await expect(mosaik(['backup', '-', '--follow'])).rejects.toThrow('--follow needs a directory')
  writeFileSync(path('file'), 'an earlier backup')
  await expect(mosaik(['backup', path('file'), '--follow'])).rejects.toThrow('file is a file, but --follow needs a directory')
  await expect(mosaik(['backup', path('file/below'), '--follow'])).rejects.toThrow('below has a file in its path')
  await expect(history('--at', 'latest')).rejects.toThrow('--at and --out need each other')
  await expect(history('--since', 'noon')).rejects.toThrow('--since is "noon"; write a local time like')
})

it('follows SQLite and several databases with their read keys', async () => {
  const { network, sql, history, follow, saved } = await startShop()
  const maps = ['east', 'west'].map((name) => network.database(name, { secret: 'sesame' }).writer(defineMap(`${name} stock`)))
  await Promise.all(maps.map((map) => map.set('hat', 1)))
  const secrets = ['east', 'west'].flatMap((name) => ['--collection-secret', readKeyOf(name, 'sesame')])
  const stop = follow('--group-secret', readKeyOf(groupKey('sesame')), ...secrets)
  await saved()
  await Promise.all([sql.execute('DELETE FROM orders'), ...maps.map((map) => map.clear())])
  await saved()
  await stop()
  expect([(await history('--find', 'delete')).length, (await history('--find', 'clear')).length]).toEqual([1, 2])
})

it('clears the collections that nobody had written at the restored second, and warns of those that it did not know', async () => {
  const { network, prices, mosaik, history, follow, saved, path, warnings } = await startShop()
  const fresh = network.database('shop').writer(defineMap('fresh'))
  const lone = network.database('unwritten', { secret: 'hush' }).writer(defineMap('lone', {}, { version: 2 }))
  const bare = network.database('bare')
  await network.ready()
  const stop = follow(...KEY, '--collection-secret', readKeyOf('unwritten', 'hush'))
  await saved()
  await saved()
  await stop()
  const late = bare.writer(defineMap('late'))
  await Promise.all([fresh, lone, late].map((map) => map.set('wrong', 1)))

  const warning = expect.stringContaining('the backup has no collection of the database bare')
  await history('--at', 'latest', '--out', path('old.gz'))
  expect(warnings.splice(0)).toEqual([warning])
  await mosaik(['restore', path('old.gz'), '--replace', ...KEY, '--collection-secret', 'hush'])
  expect(warnings).toEqual([warning])
  const values = await Promise.all([prices.fetch('hat'), ...[fresh, lone, late].map((map) => map.fetch('wrong'))])
  expect(values).toEqual([7, undefined, undefined, 1])
})

it('says that old replicas refuse read keys, if a backup has had one refused', async () => {
  const { network, mosaik, path } = await startShop()
  await network.database('east', { secret: 'hush' }).writer(defineMap('stock')).set('hat', 1)
  const notesFor = async (key, secret) => {
    const { message } = await mosaik(['backup', path('file'), '--group-secret', key, '--collection-secret', secret]).catch((error) => error)
    return [/another key.*Replicas before 0.15/.test(message), /another secret.*Replicas before 0.15/.test(message)]
  }
  expect(await notesFor(readKeyOf(groupKey('wrong')), readKeyOf('east', 'wrong'))).toEqual([true, true])
  expect(await notesFor('wrong', readKeyOf('west', 'hush'))).toEqual([false, false])
})

it('warns of an unreachable replica on one line', async () => {
  const { network, follow, saved, warnings } = await startShop()
  follow('--only', 'shop')
  await saved()
  await network.close()
  await vi.waitFor(() => expect(warnings.join()).toContain('Tried:'), { timeout: 60_000, interval: 200 })
  expect(warnings.join()).not.toMatch(/[\n\uFFFD]/)
})
