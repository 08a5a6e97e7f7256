import { createReadStream, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { format } from 'node:util'
import { silentLogger, sleep } from '@mosaik/core'
import { defineMap, fileLog, groupKey } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { expect, it, vi } from 'vitest'
import { ASK_PROTOCOL } from '../../../../packages/raft/src/wire/steering.ts'
import { openSql } from '../../../../packages/sqlite/src/index.ts'
import { temporary } from '../../../../packages/sqlite/test/support.ts'
import { readBackup } from '../../src/data/backup/file.ts'
import { typed } from '../typed.ts'
import { createScene, NETWORK } from './scene.ts'

/** Plays a story in which `ann` and `bob` serve, and `eve` waits with a restored database that has more commands. */
async function inConflict(story) {
  await using world = simWorld({ seed: 1, lan: true })
  const warnings = new Map()
  const scene = createScene((name, discovery) => {
    const lines = warnings.getOrInsert(discovery.about?.label, [])
    const logger = { debug() {}, info() {}, error() {}, warn: (...args) => lines.push(args.join(' ')), forComponent: () => logger }
    return world.node(name, { discovery, logger })
  })
  const open = (network, label, options) => {
    const storage = fileLog('/log', { disk: world.disk(label).mount({ clock: world.clock }) })
    return openSql(network, { key: groupKey('sesame'), storage, replicas: 2, ...options })
  }
  const play = async () => {
    const nodes = [await scene.node('ann'), await scene.node('bob'), await scene.node('eve')]
    const from = join(temporary(), 'old.db')
    new DatabaseSync(from).exec('CREATE TABLE t (v)')
    const rehearsal = open(nodes[2], 'eve', { replicas: 1, restore: { from } })
    for (let i = 0; i < 30; i++) await rehearsal.execute("INSERT INTO t VALUES ('eve')")
    await rehearsal.group.close()
    const [ann] = [open(nodes[0], 'ann'), open(nodes[1], 'bob')]
    await ann.executeMultiple("CREATE TABLE t (v); INSERT INTO t VALUES ('ann')")
    await sleep(world.clock, 15_000)
    const eve = open(nodes[2], 'eve')
    await sleep(world.clock, 5_000)
    const gauges = () => nodes.map(({ metrics }) => Number(/^mosaik_groups_raft_conflicts\S* (\d+)/m.exec(metrics.text())?.[1]))
    const warned = () =>
      ['ann', 'bob', 'eve'].map(
        (label) => warnings.get(label).filter((line) => line.includes('is in conflict') && !line.includes(' waits: ')).length,
      )
    await story({ ...scene, world, nodes, open, ann, eve, gauges, warned })
  }
  await world.run(play, { within: '1h' })
}

it('each member warns once of a conflict, and its gauge is 1 until the other side has stopped', { tags: ['slow'] }, () =>
  inConflict(async ({ world, nodes, open, ann, eve, gauges, warned }) => {
    expect([...gauges(), ...warned()]).toEqual([1, 1, 1, 1, 1, 1])
    for (let minute = 0; minute < 12; minute++) {
      await ann.execute("INSERT INTO t VALUES ('ann')")
      await sleep(world.clock, 60_000)
    }
    expect([...gauges(), ...warned()]).toEqual([1, 1, 1, 1, 1, 1])
    await eve.group.close()
    await sleep(world.clock, 5_000)
    expect(gauges().slice(0, 2)).toEqual([0, 0])
    open(nodes[2], 'eve')
    await sleep(world.clock, 5_000)
    expect(warned()).toEqual([2, 2, 2])
  }),
)

it('a further side brings a further warning', { tags: ['slow'] }, () =>
  inConflict(async ({ world, node, nodes, open, gauges, warned }) => {
    const joe = await node('joe')
    const heal = world.partition([joe], nodes)
    const rehearsal = open(joe, 'joe', { replicas: 1 })
    await rehearsal.execute('CREATE TABLE t (v)')
    await rehearsal.group.close()
    heal()
    open(joe, 'joe')
    await sleep(world.clock, 30_000)
    expect(gauges()).toEqual([2, 2, 2])
    expect(warned()).toEqual([2, 2, 2])
  }),
)

it('mosaik doctor and mosaik group show the sides of a conflict, and no remedy for another problem', { tags: ['slow'] }, () =>
  inConflict(async ({ mosaik }) => {
    const findings = []
    await expect(mosaik('doctor', { onValue: (value) => findings.push(value) })).rejects.toMatchObject({ code: 'ERR_UNHEALTHY' })
    expect(findings.filter(({ check }) => check === 'groups')).toMatchObject([
      {
        verdict: 'problem',
        text: expect.stringMatching(/^sql is in conflict: lineage \w+ serves on ann, bob: \d commands?, founded \d+ s ago$/),
      },
      {
        text: expect.stringMatching(/^sql is in conflict: lineage \w+ waits on eve: 3\d commands, restored from a backup$/),
        help: expect.stringMatching(
          /^First check .* volume mounted.* one that waits may be the current one.* move their data directories away/,
        ),
      },
    ])
    const logged = findings.filter(({ check, text }) => check === 'log' && text.includes('is in conflict'))
    expect(logged.map(({ text }) => text.includes('docs/lost-disks.md saves their commands'))).toEqual([true, true, true])
    const [{ health, advice }] = await mosaik('group sql')
    expect(health).toBe('at-risk')
    expect(advice).toEqual([expect.stringMatching(/serves on ann, bob.*waits on eve/), expect.stringContaining('MOSAIK_EXISTING')])
  }),
)

it('mosaik backup and mosaik sql use the side that serves, without waiting for the other', { tags: ['slow'] }, () =>
  inConflict(async ({ mosaik, node, nodes }) => {
    const file = join(temporary(), 'sql.db')
    const me = await node('operator')
    // Simulated time runs on while the real file is written, so the duration cannot show a wait for `eve`.
    using open = vi.spyOn(me.discovery.endpoint, 'open')
    await expect(typed(['backup', file, '--only', 'sql', '--group-secret', 'sesame'], { me, network: NETWORK })).rejects.toMatchObject({
      code: 'ERR_UNHEALTHY',
      message: expect.stringMatching(
        /sql\.db, but the group sql is in conflict.*\n  saved: .* serves on ann, bob.*\n  not saved: .* waits on eve/,
      ),
    })
    const asked = open.mock.calls.filter(([, protocol]) => protocol === ASK_PROTOCOL).map(([peer]) => peer)
    expect(asked).toHaveLength(1)
    expect(asked).not.toContain(nodes[2].discovery.endpoint.id)
    const warnings = []
    const logger = { ...silentLogger, warn: (...args) => warnings.push(format(...args)) }
    expect(await mosaik(['sql', 'SELECT v FROM t', '--group-secret', 'sesame'], { logger })).toEqual([{ v: 'ann' }])
    expect(warnings).toEqual([expect.stringMatching(/is in conflict.* serves on ann, bob.* waits on eve/)])
    using backup = new DatabaseSync(file, { readOnly: true })
    expect(backup.prepare('SELECT v FROM t').all()).toEqual([{ v: 'ann' }])
  }),
)

it('a backup in a conflict replaces no file, unless it leaves that group out', { tags: ['slow'] }, () =>
  inConflict(async ({ mosaik, nodes }) => {
    await nodes[0].collections.writer(defineMap('prices')).insert('hat', 1)
    const file = join(temporary(), 'backup')
    writeFileSync(file, 'yesterday')
    await expect(mosaik(['backup', file, '--only', 'sql', '--group-secret', 'sesame'])).rejects.toThrow(`saved to ${file}.conflict, but`)
    expect(readFileSync(file, 'utf8')).toBe('yesterday')
    using backup = new DatabaseSync(`${file}.conflict`, { readOnly: true })
    expect(backup.prepare('SELECT v FROM t').all()).toEqual([{ v: 'ann' }])
    expect(await mosaik(['backup', file, '--exclude', 'sql', '--group-secret', 'sesame'])).toMatchObject([{ name: 'prices' }])
    expect(readFileSync(file, 'utf8')).not.toBe('yesterday')
  }),
)

it('--stale marks the backup of a side that waits, and a restart is not a founding', { tags: ['slow'] }, async () => {
  await using world = simWorld({ seed: 1, lan: true })
  const scene = createScene((name, discovery) => world.node(name, { discovery, logger: silentLogger }))
  const open = (network, label) => {
    const storage = fileLog('/log', { disk: world.disk(label).mount({ clock: world.clock }) })
    const machine = { name: 'notes', apply() {}, query() {}, snapshot: () => label, install() {} }
    return network.groups.join({ key: groupKey('sesame'), machine, storage, replicas: 1 })
  }
  const play = async () => {
    const [ann, bob] = [await scene.node('ann'), await scene.node('bob')]
    for (const [network, label] of [
      [ann, 'ann'],
      [bob, 'bob'],
    ]) {
      const alone = open(network, label)
      await alone.execute(label)
      await alone.close()
    }
    await sleep(world.clock, 600_000)
    await open(ann, 'ann').execute('more')
    open(bob, 'bob')
    await sleep(world.clock, 15_000)
    const [{ conflict }] = await scene.mosaik('group notes')
    expect(conflict.map(({ foundedAgo }) => foundedAgo > 600_000)).toEqual([true, true])

    const file = join(temporary(), 'all.gz')
    writeFileSync(file, 'yesterday')
    const command = ['backup', file, '--group-secret', 'sesame']
    await expect(scene.mosaik(command)).rejects.toThrow('no backup was written')
    await expect(scene.mosaik([...command, '--stale'])).rejects.toThrow(/all\.gz\.conflict, but .*\n  saved: .* waits on ann/)
    expect(readFileSync(file, 'utf8')).toBe('yesterday')
    expect((await readBackup(createReadStream(`${file}.conflict`), file)).groups).toMatchObject([{ name: 'notes' }])
  }
  await world.run(play, { within: '1h' })
})
