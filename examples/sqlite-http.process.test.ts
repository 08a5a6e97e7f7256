import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createClient } from '@libsql/client/http'
import { afterEach, expect, it } from 'vitest'
import { killAll, type } from '../tools/test/terminal.ts'
import { TIME_FACTOR } from '../tools/test/time.ts'

const authToken = 'the-token-of-this-test'
const MOSAIK = 'exec node --conditions=@mosaik/source apps/mosaik/src/main.ts'

afterEach(killAll)

function machine() {
  const room = mkdtempDisposableSync(join(tmpdir(), 'mosaik-'))
  const env = {
    XDG_CONFIG_HOME: room.path,
    MOSAIK_MACHINE_DIR: room.path,
    MOSAIK_NETWORK_ID: 'shop',
    MOSAIK_ZERO_CONFIG: 'machine',
    MOSAIK_CLI_GROUP_SECRET: 'shop key',
    MOSAIK_SQL_TOKEN: `the-token-before-this-one, ${authToken}`,
  }
  return Object.assign(room, { mosaik: (words: string, more = {}) => type(`${MOSAIK} ${words}`, { ...env, ...more }) })
}

it('mosaik serve --sql refuses to start without a token or a key', { timeout: 30_000 * TIME_FACTOR }, async () => {
  using room = machine()
  for (const [variable, value] of Object.entries({ MOSAIK_SQL_TOKEN: 'too-short', MOSAIK_CLI_GROUP_SECRET: '' })) {
    const refused = room.mosaik('serve --sql 0 2>&1', { [variable]: value })
    expect(await refused.first(/^mosaik: [^]*/m)).toSatisfy((text) => text.includes(variable) && !text.includes('too-short'))
    expect(await refused.ended).toBe(2)
  }
})

// The workspace lacks drizzle-kit and Python's client, so @libsql/client takes their steps.
it('the replicas of the tutorial survive a killed leader, and their backup starts another', { timeout: 90_000 * TIME_FACTOR }, async () => {
  using room = machine()
  const { mosaik } = room
  const serve = (n: number, flags: string, env: object) =>
    mosaik(`serve --sql 0 --node-label replica-${n} ${flags}`, { MOSAIK_DATA_DIR: join(room.path, `${n}`), ...env })
  const urlOf = (replica: ReturnType<typeof serve>) => replica.first(/^sql +(http:\/\/127\.0\.0\.1:\d+)$[^]*^Serving SQLite/m)
  const replicas = [1, 2, 3].map((n) => serve(n, '--metrics 0', { MOSAIK_REPLICAS: '3' }))
  const urls = await Promise.all(replicas.map(urlOf))
  let turn = 0
  const balanced = async (request: Request) =>
    fetch(urls[turn++ % urls.length] + new URL(request.url).pathname, {
      method: 'POST',
      headers: request.headers,
      body: await request.text(),
    })
  const client = createClient({ url: urls[0]!, authToken, fetch: balanced })
  const order = async (item: string) => {
    const transaction = await client.transaction()
    await transaction.execute({ sql: 'INSERT INTO orders (item) VALUES (?)', args: [item] })
    await transaction.commit()
  }
  await client.migrate(['CREATE TABLE orders (id INTEGER PRIMARY KEY, item TEXT NOT NULL)'])
  await order('hat')
  const metrics = await replicas[1]!.first(/^metrics +(\S+)/m)
  expect((await fetch(new URL('/readyz', metrics))).status).toBe(200)
  expect(await (await fetch(metrics)).text()).toMatch(/^mosaik_groups_\w+\{.*="sql"/m)

  expect(await mosaik('group sql transfer replica-1').ended).toBe(0)
  replicas[0]!.kill()
  urls.shift()
  await order('scarf')
  await mosaik("sql 'SELECT item FROM orders'").first(/hat\s+scarf/)
  const backup = join(room.path, 'shop.db')
  expect(await mosaik(`backup ${backup} --only sql`).ended).toBe(0)
  for (const replica of replicas) replica.interrupt()
  expect(await Promise.all(replicas.map(({ ended }) => ended))).toEqual([null, 0, 0])

  const restored = serve(4, `--sql-restore ${backup}`, { MOSAIK_REPLICAS: '1', MOSAIK_CLI_GROUP_SECRET: 'second key' })
  const { rows } = await createClient({ url: await urlOf(restored), authToken }).execute('SELECT item FROM orders')
  expect(rows).toEqual([{ item: 'hat' }, { item: 'scarf' }])
  restored.interrupt()
  expect(await restored.ended).toBe(0)
})
