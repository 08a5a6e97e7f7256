import { once } from 'node:events'
import { createServer, request, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import { createClient } from '@libsql/client/http'
import { sql } from 'drizzle-orm'
import { drizzle } from 'drizzle-orm/libsql/http'
import express from 'express'
import { expect, it, onTestFinished } from 'vitest'
import { sqlHandler } from '../../src/http/index.ts'
import { openTestSql } from '../../src/testing/index.ts'
import { token } from './support.ts'

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  onTestFinished(() => server.close().closeAllConnections())
  await once(server, 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

const handler = () => sqlHandler(openTestSql(), { token })
const SERVERS: Record<string, () => Promise<string>> = {
  'node:http': () => serve(handler()),
  'Express, below a path': async () => `${await serve(express().use('/db', handler()))}/db/`,
  'Express, after json()': () => serve(express().use(express.json(), handler())),
}

it.each(Object.keys(SERVERS))('@libsql/client works on %s', async (name) => {
  const url = await SERVERS[name]!()
  const client = createClient({ url, authToken: token, intMode: 'bigint' })
  const column = async (text: string) => (await client.execute(text)).rows.map((row) => row[0])
  await client.executeMultiple(`CREATE TABLE users (id INTEGER PRIMARY KEY, name UNIQUE);
    CREATE TABLE posts (user REFERENCES users ON DELETE CASCADE)`)
  const [user] = await client.batch([
    { sql: 'INSERT INTO users (name) VALUES (:name)', args: { name: 'Ann' } },
    'INSERT INTO posts VALUES (1)',
  ])
  expect(user).toMatchObject({ rowsAffected: 1, lastInsertRowid: 1n })
  const values = [null, 2n ** 63n - 1n, 2, 'żółw', Uint8Array.of(0, 255).buffer]
  expect(Array.from((await client.execute('SELECT ?, ?, ?, ?, ?', values)).rows[0]!)).toEqual(values)
  const duplicate = client.batch(["INSERT INTO users VALUES (2, 'Bob')", "INSERT INTO users VALUES (3, 'Ann')"], 'write')
  await expect(duplicate).rejects.toMatchObject({ code: 'SQLITE_CONSTRAINT', statementIndex: 1 })

  await client.migrate([
    'CREATE TABLE next (id INTEGER PRIMARY KEY, name TEXT)',
    'INSERT INTO next SELECT * FROM users',
    'DROP TABLE users',
    'ALTER TABLE next RENAME TO users',
  ])
  expect(await column('SELECT user FROM posts')).toEqual([1n])

  const db = drizzle({ client })
  const add = (id: number) => db.transaction((tx) => tx.run(sql`INSERT INTO users VALUES (${id}, (SELECT count(*) FROM users))`))
  await Promise.all([2, 3, 4].map(add))
  const dropped = await client.transaction()
  await dropped.execute('DELETE FROM users')
  dropped.close()
  await add(5)
  expect(await column('SELECT name FROM users ORDER BY name')).toEqual(['1', '2', '3', '4', 'Ann'])
  await expect(createClient({ url }).execute('SELECT 1')).rejects.toMatchObject({ code: 'UNAUTHORIZED' })
})

it('other paths go to the next handler of Express', async () => {
  const url = await serve(express().use(handler(), (_, response) => response.end('next')))
  expect(await (await fetch(`${url}/orders`)).text()).toBe('next')
})

it('/dump names mosaik backup, and fails in a client that ignores its status but checks its gzip', async () => {
  const url = `${await serve(handler())}/dump`
  for (const encoding of ['gzip', 'identity']) {
    const response = await fetch(url, { headers: { 'accept-encoding': encoding } })
    expect([response.status, await response.text()]).toEqual([404, expect.stringContaining('mosaik backup')])
  }
  const [response] = await once(request(url, { headers: { 'accept-encoding': 'gzip' } }).end(), 'response')
  const body = await buffer(response)
  expect(() => gunzipSync(body)).toThrow('unexpected end of file')
})

it("/dump goes to the next handler of Express only without the handler's token", async () => {
  const url = await serve(express().use(handler(), (_, response) => response.end('next')))
  const get = async (path: string, headers = {}) => await (await fetch(url + path, { headers })).text()
  const authorized = { authorization: `Bearer ${token}` }
  expect(await get('/dump', authorized)).toContain('mosaik backup')
  expect(await get('/dump')).toBe('next')
  expect(await get('/dump', { authorization: 'Bearer the token of the application' })).toBe('next')
  for (const path of ['/orders', '/orders/dump', '/orders?from=/dump']) expect(await get(path, authorized)).toBe('next')
})

it('a client that sends too much still gets its refusal', async () => {
  const url = await serve(handler())
  const insert = (authToken: string) => createClient({ url, authToken }).execute('SELECT ?', ['x'.repeat(17 * 2 ** 20)])
  await expect(insert(token)).rejects.toMatchObject({ code: 'SQLITE_TOOBIG' })
  await expect(insert('another token')).rejects.toMatchObject({ code: 'UNAUTHORIZED' })
})

it('a body that breaks off leaves the server running', async () => {
  const serveSql = handler()
  const arrived = Promise.withResolvers<{ closed: Promise<unknown> }>()
  const url = await serve((incoming, response) => {
    serveSql(incoming, response)
    arrived.resolve({ closed: once(response, 'close') })
  })
  const outgoing = request(`${url}/v2/pipeline`, { method: 'POST', headers: { authorization: `Bearer ${token}` } })
  outgoing.on('error', () => {}).write('{')
  const { closed } = await arrived.promise
  outgoing.destroy()
  await closed
  expect((await createClient({ url, authToken: token }).execute('SELECT 1 AS one')).rows).toEqual([{ one: 1 }])
})

it('@libsql/client and Drizzle read with the second token, also in transactions', async () => {
  const database = openTestSql()
  await database.executeMultiple('CREATE TABLE t (v); INSERT INTO t VALUES (1)')
  const readToken = 'a-token-that-only-reads'
  const client = createClient({ url: await serve(sqlHandler(database, { token, readToken })), authToken: readToken })
  const count = sql`SELECT count(*) AS n FROM t`
  const twice = (tx) => Promise.all([tx.all(count), tx.transaction((inner) => inner.all(count))])
  expect(await drizzle(client).transaction(twice)).toEqual([[{ n: 1 }], [{ n: 1 }]])
  const transaction = await client.transaction('read')
  expect((await transaction.execute('SELECT v FROM t')).rows).toEqual([{ v: 1 }])
  await transaction.commit()
  expect(await client.batch(['SELECT v FROM t'])).toMatchObject([{ rows: [{ v: 1 }] }])
  const refusal = { code: 'ERR_NOT_ALLOWED', message: expect.stringContaining('read-only') }
  await expect(client.execute('DELETE FROM t')).rejects.toMatchObject(refusal)
  await expect(client.batch(['DELETE FROM t'], 'write')).rejects.toMatchObject(refusal)
  await expect(client.migrate(['DROP TABLE t'])).rejects.toMatchObject(refusal)
})
