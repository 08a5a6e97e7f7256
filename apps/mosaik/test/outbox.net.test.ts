/** The commands beside a service with an outbox. */
import { join } from 'node:path'
import { createNetwork, defineWorkQueue, groupKey } from '@mosaik/node'
import { openSql } from '@mosaik/sqlite'
import { expect, it, onTestFinished, vi } from 'vitest'
import { openOutbox } from '../../../packages/adapters/src/outbox.ts'
import { temporary } from '../../../packages/sqlite/test/support.ts'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import { typed } from './typed.ts'

const LOCAL = { listen: ['127.0.0.1:0'], zeroConfig: 'off', logger: false }
const PATIENCE = { timeout: 15_000 * TIME_FACTOR, interval: 250 }
const KEY = '--group-secret=sesame'
vi.setConfig({ testTimeout: 30_000 * TIME_FACTOR })

async function startShop() {
  const directory = temporary()
  const replica = await createNetwork('shop', { ...LOCAL, dataDir: join(directory, 'data'), replicas: 1 })
  const bootstrap = replica.local.addresses
  const pod = await createNetwork('shop', { ...LOCAL, bootstrap, client: true })
  onTestFinished(() => pod.close().then(() => replica.close()))
  const [, sql] = [replica, pod].map((network) => openSql(network, { key: groupKey('sesame') }))
  replica.database('shop')
  await sql.execute('CREATE TABLE effects (n)')
  const mails = await openOutbox(sql, pod.database('shop'), defineWorkQueue('mails'))
  const queue = pod.database('shop').writer(defineWorkQueue('mails'), { copy: false })
  async function mosaik(...words) {
    await using started = new AsyncDisposableStack()
    const me = async ({ discovery }) => started.use(await createNetwork('shop', { ...LOCAL, bootstrap, client: true, discovery }))
    return await typed(words, { me, network: 'shop' })
  }
  const hasCounts = (counts) => vi.waitFor(async () => expect(await queue.fetchCounts()).toMatchObject(counts), PATIENCE)
  return { replica, pod, sql, mails, queue, mosaik, hasCounts, path: join(directory, 'backup') }
}

it.each([
  ['everything', [KEY], [1, 2]],
  ['SQL', [KEY, '--only=sql'], [1, 2]],
  ['the queue', ['--only=mails'], [1, 2, 3, 4]],
])('gives each open job one effect after a restore of %s', async (_, flags, expected) => {
  const { sql, mails, mosaik, hasCounts, path } = await startShop()
  const work = () => mails.work((job) => sql.batch([['INSERT INTO effects VALUES (?)', [job.data]], mails.toComplete(job)]).then(() => {}))
  await sql.batch([mails.toAdd(1), mails.toAdd(2)])
  await hasCounts({ waiting: 2 })
  await mosaik('backup', path, KEY)
  const worker = work()
  await hasCounts({ completed: 2 })
  await worker.close()
  await sql.batch([mails.toAdd(3), mails.toAdd(4)])
  await hasCounts({ waiting: 2 })

  await mosaik('restore', path, '--replace', ...flags)
  work()
  const effects = async () => (await sql.execute('SELECT n FROM effects ORDER BY n')).rows.map(({ n }) => n)
  await vi.waitFor(async () => expect(await effects()).toEqual(expected), PATIENCE)
  await hasCounts({ waiting: 0, active: 0, failed: 0 })
  expect(await effects()).toEqual(expected)
})

it.each([
  ['SQL alone', []],
  ['SQL and another queue of that name', ['--only=other']],
])('leaves a job removed after a restore of %s', async (_, flags) => {
  const { replica, sql, mails, queue, mosaik, hasCounts, path } = await startShop()
  await replica.database('other').writer(defineWorkQueue('mails')).add(0)
  const column = async (query) => (await sql.execute(query)).rows.map((row) => row[0])
  await sql.batch([mails.toAdd(1), mails.toAdd(2)])
  await hasCounts({ waiting: 2 })
  await mosaik('backup', path, KEY, '--only=sql', ...flags)
  await queue.remove((await column("SELECT 'sql:' || seq || ':' || token FROM mosaik_jobs ORDER BY seq"))[0])
  const states = () => column('SELECT state FROM mosaik_jobs ORDER BY seq')
  await vi.waitFor(async () => expect(await states()).toEqual(['dropped', 'open']), PATIENCE)

  await mosaik('restore', path, '--replace', KEY)
  await vi.waitFor(async () => expect(await states()).toEqual(['dropped', 'open']), PATIENCE)
  expect(await queue.fetchCounts()).toMatchObject({ waiting: 1 })
  await mosaik('backup', path, KEY) // which checks the sums of the restored file
})

it('undoes the removal of a job whose row the saved queue had not received', async () => {
  const { pod, sql, mails, queue, mosaik, hasCounts, path } = await startShop()
  await sql.batch([mails.toAdd(1)])
  await hasCounts({ waiting: 1 })
  await mails.close()
  await sql.execute("INSERT INTO mosaik_jobs (queue, data) VALUES ('mails', '2')")
  await mosaik('backup', path, KEY)
  await openOutbox(sql, pod.database('shop'), defineWorkQueue('mails'))
  await hasCounts({ waiting: 2 })
  const column = async (name) => (await sql.execute(`SELECT ${name} FROM mosaik_jobs ORDER BY seq`)).rows.map((row) => row[0])
  for (const id of await column("'sql:' || seq || ':' || token")) await queue.remove(id)
  const states = () => column('state')
  await vi.waitFor(async () => expect(await states()).toEqual(['dropped', 'dropped']), PATIENCE)

  await mosaik('restore', path, '--replace', KEY)
  await hasCounts({ waiting: 2 })
  expect(await states()).toEqual(['open', 'open'])
})

it("lets doctor show a client's rejected rows", async () => {
  const { sql, mosaik } = await startShop()
  await sql.execute("INSERT INTO mosaik_jobs (queue, data) VALUES ('mails', x'ff')")
  await vi.waitFor(async () => expect(JSON.stringify(await mosaik('doctor'))).toContain('the outbox of mails has rejected 1 row'), PATIENCE)
})
