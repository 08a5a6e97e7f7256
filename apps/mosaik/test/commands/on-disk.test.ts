import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sleep } from '@mosaik/core'
import { defineTopic, fileLog, groupKey } from '@mosaik/node'
import { expect, it } from 'vitest'
import { sqliteMachine } from '../../../../packages/sqlite/src/index.ts'
import { temporary } from '../../../../packages/sqlite/test/support.ts'
import { writeOutput } from '../../src/data/files/output.ts'
import { createScene } from './scene.ts'
import { simulate } from './simulated.ts'

const BYTES = 6_000_000

async function member({ node, replicas = 1, resubmit = false }, world, label, name = 'files', more = {}) {
  const network = await node(label)
  const setup = (db) => db.exec('CREATE TABLE files (data)')
  const apply = (db, bytes) => db.exec(`INSERT INTO files VALUES (zeroblob(${bytes}))`)
  const storage = fileLog('/log', { disk: world.disk(label).mount({ clock: network.discovery.endpoint.clock }) })
  const machine = Object.assign(sqliteMachine({ name, setup, apply, query() {} }), more)
  const group = network.groups.join({ key: groupKey('sesame'), machine, storage, replicas, resubmit })
  const gauge = (metric) => Number(new RegExp(`^mosaik_groups_${metric}_bytes\\S* (\\d+)`, 'm').exec(network.metrics.text())?.[1] ?? 0)
  return { network, group, gauge }
}

async function until(world, holds) {
  while (!holds()) await sleep(world.clock, 100)
}

it('mosaik group and the metrics show the size of a file and the progress of its transfer', { tags: ['slow'] }, () =>
  simulate(async (scene, world) => {
    const ann = await member(scene, world, 'ann')
    await ann.group.execute(BYTES)
    await until(world, () => ann.gauge('state') > BYTES)
    const bob = await member(scene, world, 'bob')
    await until(world, () => bob.gauge('transfer_received') > 0)
    expect(bob.gauge('transfer_size')).toBe(ann.gauge('state'))
    const [{ members }] = await scene.mosaik('group files')
    const transfer = { received: expect.toSatisfy((bytes) => bytes > 0 && bytes < BYTES), total: ann.gauge('state') }
    expect(members).toMatchObject([{ stateBytes: ann.gauge('state') }, { transfer }])
    await until(world, () => bob.gauge('transfer_size') === 0 && bob.gauge('state') > BYTES)
  }),
)

it('the advice for a lost majority has the flag that the recovery needs', { tags: ['slow'] }, () =>
  simulate(async (scene, world) => {
    const start = (label) => member({ ...scene, replicas: 3 }, world, label)
    const [ann, ...lost] = [await start('ann'), await start('bob'), await start('eve')]
    await ann.group.execute(1)
    await until(world, () => ann.group.status().members.filter(({ standing }) => standing === 'voter').length === 3)
    for (const { network } of lost) world.crash(network)
    await start('joe')
    await sleep(world.clock, 20_000)
    const [{ advice }] = await scene.mosaik('group files')
    const [command] = /group files recover[^.]*/.exec(advice.join())
    const recovered = await scene.mosaik(command.replace('TEXT', 'sesame'))
    expect(recovered).toMatchObject([{ leader: expect.any(String) }])
  }),
)

it('mosaik group upgrade ends the way back to 0.9 for SQLite without new rules', () =>
  simulate(async (_, world) => {
    let groups = { compatibleWith: '0.9' }
    const scene = createScene((name, discovery) => world.node(name, { discovery, groups }))
    const bytes = 'length(CURRENT_TIMESTAMP)'
    const ann = await member(scene, world, 'ann')
    await ann.group.execute(1)
    groups = {}
    const bob = await member(scene, world, 'bob')
    await bob.group.execute(1)
    await ann.network.close()
    await sleep(world.clock, 20_000)
    await expect(bob.group.execute(bytes)).rejects.toThrow('call group.upgrade()')
    await scene.mosaik('group files upgrade --group-secret sesame')
    await bob.group.execute(bytes)
    expect(bob.group.rulesVersion).toBe(0)
  }))

it.each([
  ['shop', (network) => network.database('shop')],
  ['events', (network) => network.collections],
])('mosaik group %s upgrade raises collections to level 7', (name, homeOf) =>
  simulate(async (_, world) => {
    let groups = { compatibleWith: '0.14' }
    const scene = createScene((network, discovery) => world.node(network, { discovery, groups }))
    const open = async (label) => {
      const network = await scene.node(label)
      const topic = homeOf(network).writer(defineTopic('events'))
      await topic.append(label)
      return { network, topic }
    }
    const ann = await open('ann')
    groups = {}
    const { topic } = await open('bob')
    await ann.network.close()
    await sleep(world.clock, 20_000)
    expect(topic.group.level).toBe(2)
    await scene.mosaik(`group ${name} upgrade`)
    expect(topic.group.level).toBe(7)
  }),
)

it('mosaik sql says how to read a group with its own machine', () =>
  simulate(async (scene, world) => {
    await (await member(scene, world, 'ann')).group.execute(1)
    await expect(scene.mosaik(['sql', 'SELECT 1', '--group-secret', 'sesame'])).rejects.toThrow(/"files".*sqliteMachine.*mosaik backup/)
  }))

it('mosaik doctor names a state that a merge has set aside', { tags: ['slow'] }, () =>
  simulate(async (scene, world) => {
    const start = (label) => member({ ...scene, resubmit: true }, world, label)
    const both = [await start('ann'), await start('bob')]
    const heal = world.partition([both[0].network], [both[1].network])
    await Promise.all(both.map(({ group }) => group.execute(1, { timeout: '2m' })))
    heal()
    const paths = () => both.flatMap(({ network }) => network.groups.describe()[0].setAside ?? [])
    await until(world, () => paths().length > 0)
    await sleep(world.clock, 10_000)
    const findings = await scene.mosaik('doctor')
    expect(JSON.stringify(findings)).toMatch(new RegExp(`files has set a state aside on [^"]*: ${paths()[0]}`))
  }),
)

it('mosaik doctor shows differing versions of SQLite', { tags: ['slow'] }, () =>
  simulate(async (scene, world) => {
    for (const label of ['ann', 'bob']) await (await member(scene, world, label)).group.execute(1)
    expect(JSON.stringify(await scene.mosaik('doctor'))).not.toContain('SQLite 3')
    await member(scene, world, 'cat', 'files', { engine: 'SQLite 3.0.0' })
    await sleep(world.clock, 10_000)
    const findings = JSON.stringify(await scene.mosaik('doctor'))
    expect(findings).toMatch(/files runs [^"]*SQLite 3.0.0 on /)
  }),
)

it('a backup removes the part of a killed one', async () => {
  const directory = temporary()
  for (const name of ['bank.db.0123abcd.part', 'bank.db.mine.part']) writeFileSync(join(directory, name), '')
  await writeOutput(['data'], join(directory, 'bank.db'), new AbortController())
  expect(readdirSync(directory).sort()).toEqual(['bank.db', 'bank.db.mine.part'])
})
