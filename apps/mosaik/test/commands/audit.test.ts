// @module-tag slow
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sleep } from '@mosaik/core'
import { generateJwtKey, issueJwt, jwtValidator } from '@mosaik/core/jwt'
import { defineMap, defineWorkQueue, groupKey, readKeyOf } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { steerGroup } from '@mosaik/raft'
import { sqlHandler } from '@mosaik/sqlite/http'
import { expect, it } from 'vitest'
import { begin, token } from '../../../../packages/sqlite/test/http/support.ts'
import { createScene } from './scene.ts'
import { sqlMember, voters } from './simulated.ts'

/** Runs a test in a world whose nodes all log to one trail. `taken` returns the events since its last call. */
async function withTrail(test): Promise<void> {
  await using world = simWorld({ seed: 1, lan: true })
  using directory = mkdtempDisposableSync(join(tmpdir(), 'audit-'))
  const lines: string[] = []
  const silent = { debug() {}, info() {}, warn() {}, error() {} }
  const logger = { ...silent, forComponent: (name) => (name === 'mosaik:audit' ? { ...silent, info: (line) => lines.push(line) } : logger) }
  const scene = createScene((name, discovery) => world.node(name, { discovery: { about: { label: 'operator' }, ...discovery }, logger }))
  let seen = 0
  const taken = (): string[] => {
    const events = lines.slice(seen).map((line) => /^audit="(.*?)"/.exec(line)[1])
    seen = lines.length
    return events
  }
  await world.run(() => test({ ...scene, scene, world, lines, taken, directory: directory.path }), { within: '10m' })
}

it.each(['a database', 'standalone collections'])('logs each command that writes to %s once, and nothing else', (layout) =>
  withTrail(async ({ node, mosaik, lines, taken, directory }) => {
    const network = await node('ann')
    const home = layout === 'a database' ? network.database('shop') : network.collections
    await home.writer(defineMap('stock')).set('hidden-key', 'hidden-value')
    await home.writer(defineWorkQueue('mails')).add('hidden-job')
    for (const command of ['map stock ls', 'map stock get hidden-key', 'map stock ttl hidden-key', 'jobs mails counts'])
      await mosaik(command)
    expect(taken()).toEqual([])

    const file = join(directory, 'hidden.jsonl')
    writeFileSync(file, '{"key":"hidden-import","value":"hidden"}\n')
    const writes = [
      'map stock set hidden-key hidden',
      `map stock import ${file}`,
      'map stock clear',
      'jobs mails add hidden',
      'jobs mails pause',
    ]
    for (const command of writes) await mosaik(command)
    expect(taken()).toEqual(['map set', 'map import', 'map clear', 'jobs add', 'jobs pause'])
    for (const line of lines) expect(line).toMatch(/^audit="[a-z ]+" time=\S+Z group=[0-9a-f]{10} name="\w+" peer=\w+ label="operator"$/)
    expect(lines.join()).not.toContain('hidden')
  }),
)

it('logs a transfer on one of three voters, also if the command joins the group to make it', () =>
  withTrail(async ({ scene, world, mosaik, taken }) => {
    await voters(scene, world)
    await mosaik('group stock transfer')
    expect(taken()).toEqual(['transfer'])
  }))

it('logs the actions on a database with a secret, without its name', () =>
  withTrail(async ({ node, mosaik, lines, taken }) => {
    const db = (await node('ann')).database('shop', { secret: 'sesame' })
    await db.writer(defineMap('stock')).set('bolts', 1)
    await mosaik('map stock clear --database shop --collection-secret sesame')
    expect(taken()).toEqual(['map clear'])
    const withReadKey = mosaik(`map stock clear --database shop --collection-secret ${readKeyOf('shop', 'sesame')}`)
    await expect(withReadKey).rejects.toThrow('read-only')
    expect(taken()).toEqual(['refused write'])
    expect(lines.join()).not.toMatch(/shop|sesame/)
  }))

it('logs SQL that may write, the actions on a group, and wrong keys and tokens', () =>
  withTrail(async ({ scene, world, node, mosaik, lines, taken }) => {
    const sql = await sqlMember(scene, world)
    await mosaik(['sql', 'SELECT * FROM t', '--group-secret', 'sesame'])
    await mosaik(['sql', 'DELETE FROM t', '--group-secret', 'sesame', '--write'])
    expect(taken()).toEqual(['sql write'])

    const { endpoint, catalog } = (await node('bob')).discovery
    await catalog.until((known) => known.has(sql.group.leader))
    const request = { member: sql.group.leader, group: sql.group.id, key: groupKey('sesame') }
    for (const action of ['upgrade', 'upgrade', 'recover']) await steerGroup(endpoint, { ...request, action })
    await expect(steerGroup(endpoint, { ...request, action: 'recover', key: groupKey('guess') })).rejects.toThrow(
      'does not belong to this group',
    )
    expect(taken()).toEqual(['upgrade', 'upgrade', 'recover', 'refused key'])
    expect(lines.at(-1)).toContain(`peer=${endpoint.id}`)

    const handler = sqlHandler(sql, { token })
    for (const given of [token, 'a-guess-of-the-token']) {
      const { request: body, done } = begin(handler, '/v3/pipeline', { authorization: `Bearer ${given}` })
      body.end('{"requests":[]}')
      await done
    }
    expect(taken()).toEqual(['refused token'])
    expect(lines.join()).not.toMatch(/guess|sesame|DELETE/)
  }))

it.each(['client', 'replica'])('logs a %s without a ticket, and none that has one', (role) =>
  withTrail(async ({ world, node, lines, taken }) => {
    const key = generateJwtKey('HS256')
    const open = (network, client) => network.database('shop', { requireTicket: jwtValidator({ id: 'members', keys: [key] }), client })
    for (const name of ['ann', 'bob']) {
      const network = await node(name)
      network.discovery.addTicket(issueJwt({ key, peer: network.local.id, issuedAt: world.clock.now() }))
      await open(network, name === 'bob' && role === 'client').ready()
    }
    expect(taken()).toEqual([])
    open(await node('eve'), role === 'client')
    await sleep(world.clock, 10_000)
    expect(new Set(taken())).toEqual(new Set(['refused ticket']))
    for (const line of lines) expect(line).toContain('label="eve"')
  }),
)
