import { mkdtempDisposableSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { format } from 'node:util'
import * as node from '@mosaik/node'
import * as sqlite from '@mosaik/sqlite'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { temporary } from '../../../packages/sqlite/test/support.ts'
import { sized, TIME_FACTOR } from '../time.ts'
import { LOOPBACK } from '../transports.ts'
import { unpackPrevious } from './previous.ts'

const unpacked = mkdtempDisposableSync(join(tmpdir(), 'previous-'))
afterAll(() => unpacked.remove())
const previous = createRequire(import.meta.url)(unpackPrevious(unpacked.path))
const current = { ...node, ...sqlite }
vi.setConfig({ testTimeout: 60_000 * TIME_FACTOR })

const AT_TOP = { compatibleWith: undefined, level: 6 }
const HELD = { compatibleWith: '0.13', level: 5 }

it.each(sized([AT_TOP], [AT_TOP, HELD, { compatibleWith: '0.11', level: 4 }]))(
  'members of both releases run one group of openSql, which is upgraded and rolled back, with compatibleWith $compatibleWith',
  async ({ compatibleWith, level }) => {
    let groups = { compatibleWith }
    const directory = temporary()
    const members = []
    const problems = []
    async function start(release, place?) {
      const network = await release.createNetwork('mixed', {
        listen: [LOOPBACK.tls],
        zeroConfig: 'off',
        bootstrap: members.filter((_, i) => i !== place).flatMap(({ addresses }) => addresses),
        logger: { debug() {}, info() {}, warn() {}, error: (...words) => problems.push(format(...words)) },
        ...(place === undefined ? { client: true } : { dataDir: join(directory, String(place)), replicas: 3, groups }),
      })
      onTestFinished(() => network.close())
      const sql = release.openSql(network, { key: release.groupKey('mixed') })
      return { network, sql, addresses: network.local.addresses, events: Array.fromAsync(sql.group.events()) }
    }
    async function stop({ network, events }) {
      await network.close()
      problems.push(...(await events).filter(({ type }) => ['diverged', 'superseded', 'failed'].includes(type)))
    }
    const ready = () => Promise.all(members.map(({ network }) => network.ready()))

    for (const [place, release] of [previous, current, current].entries()) members[place] = await start(release, place)
    await ready()
    const client = await start(previous)
    await client.sql.migrate(['CREATE TABLE t (id INTEGER PRIMARY KEY, v DEFAULT (random()), at DEFAULT CURRENT_TIMESTAMP)'])
    const acknowledged = []
    async function works(expectedLevel) {
      for (const { sql } of [...members, client]) {
        using tx = await sql.transaction()
        const { rows } = await tx.execute('INSERT INTO t DEFAULT VALUES RETURNING id || v || at')
        await tx.commit()
        acknowledged.push(rows[0][0])
      }
      await members[0].sql.group.backup({ to: join(temporary(), 'backup.db') }) // members compare their digests at its checkpoint
      for (const { sql } of members) {
        const { rows } = await sql.execute('SELECT id || v || at FROM t')
        expect([rows.map((row) => row[0]), sql.group.level]).toEqual([acknowledged, expectedLevel])
      }
    }
    async function replace(release, ...places) {
      for (const place of places) {
        await stop(members[place])
        members[place] = await start(release, place)
        await ready()
      }
      await client.sql.migrate([`CREATE TABLE after_${acknowledged.length} (v)`])
      await works(level)
    }

    await members[1].sql.group.upgrade()
    await works(level)
    await replace(current, 0)
    await replace(previous, 0, 1)
    await replace(previous, 2)
    groups = {}
    await replace(current, 0, 1, 2)
    await members[0].sql.group.upgrade()
    await works(7)
    await Promise.all([client, ...members].map(stop))
    expect(problems).toEqual([])
  },
)

it.each([
  ['previous', previous, current],
  ['current', current, previous],
])('a replica of the %s release applies a write that can run away, from a client of the other', async (_, ofReplica, ofClient) => {
  const options = { listen: [LOOPBACK.tls], zeroConfig: 'off' }
  await using replica = await ofReplica.createNetwork('tried', { ...options, dataDir: temporary(), replicas: 1 })
  await using client = await ofClient.createNetwork('tried', { ...options, client: true, bootstrap: replica.local.addresses })
  await ofReplica.openSql(replica, { key: ofReplica.groupKey('tried') }).execute('CREATE TABLE t AS VALUES (1), (2)')
  const sql = ofClient.openSql(client, { key: ofClient.groupKey('tried') })
  expect((await sql.execute('INSERT INTO t SELECT 3 FROM t, t AS other')).rowsAffected).toBe(4)
})

it('a replica of the previous release serves a client that hides the own table, and has its keys off', async () => {
  const options = { listen: [LOOPBACK.tls], zeroConfig: 'off' }
  await using replica = await previous.createNetwork('tools', { ...options, dataDir: temporary(), replicas: 1 })
  await using client = await current.createNetwork('tools', { ...options, client: true, bootstrap: replica.local.addresses })
  const schema = ['CREATE TABLE parent (id PRIMARY KEY)', 'CREATE TABLE child (id REFERENCES parent)']
  await previous.openSql(replica, { key: previous.groupKey('tools') }).batch(schema)
  const sql = current.openSql(client, { key: current.groupKey('tools') })
  await sql.execute('PRAGMA foreign_keys = OFF')
  await sql.execute('INSERT INTO child VALUES (1)')
  using tx = await sql.transaction()
  const [, texts, orphans] = await tx.batch([
    'INSERT INTO child VALUES (2)',
    'SELECT sql FROM sqlite_master WHERE sql NOTNULL',
    'PRAGMA foreign_key_check',
  ])
  await tx.commit()
  expect([texts.rows.map((row) => row[0]), orphans.rows.length]).toEqual([schema, 2])
})
