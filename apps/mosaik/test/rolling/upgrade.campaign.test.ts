import { existsSync, globSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { pathToFileURL } from 'node:url'
import { createNetwork, defineMap } from '@mosaik/node'
import bullmq from 'bullmq/package.json' with { type: 'json' }
import { expect, it, onTestFinished } from 'vitest'
import { PREVIOUS_RELEASE } from '../../../../packages/raft/src/logic/level.ts'
import { createProjects } from '../../../../tools/projects.ts'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { root } from '../../../../tools/test/workspace.ts'
import { ENTRIES_PER_ROUND, ledgerOptions } from './ledger.ts'
import { PLACES, Shop } from './shop.ts'

/** The commit of the previous release. */
const PREVIOUS = '9bb599c4'
const CLIENT = 'upgraded-client.ts'
const STEPS = ['order', 'job', 'delayed', 'child', 'parent']
const SETUP = 'ledger-setup.ts'
const NEEDS_LEVEL = 'CREATE TABLE stamps AS SELECT CURRENT_TIMESTAMP AS at'

/** Has a replica call `upgrade()` and take a backup. The members compare their digests at its checkpoint. */
async function upgradeAndBackUp(shop) {
  const backup = `${shop.dataDir(0)}.db`
  shop.replicas.get(0).child.kill('SIGUSR2')
  await shop.until('the backup', () => existsSync(backup))
  rmSync(backup)
  rmSync(`${shop.dataDir(0)}.payments.db`)
}

/** Reads a table from a stopped replica's files with plain SQLite. */
function entriesIn(dataDir, table) {
  const rows = globSync(join(dataDir, '**/state/*.db')).flatMap((file) => {
    using db = new DatabaseSync(file, { readOnly: true })
    const hasTable = db.prepare('SELECT 1 FROM sqlite_schema WHERE name = ?').get(table) !== undefined
    return hasTable ? db.prepare(`SELECT client, number FROM ${table}`).all() : []
  })
  return rows.map(({ client, number }) => `${client} ${number}`).sort()
}

it.each([PREVIOUS_RELEASE, undefined, '0.9'])(
  'a service of the previous release with clients, BullMQ and SQLite is upgraded, rolled back and upgraded again, and applies each write once, with compatibleWith %s',
  async (compatibleWith) => {
    const wayBack = compatibleWith === undefined ? {} : { MOSAIK_COMPATIBLE_WITH: compatibleWith }
    using projects = createProjects()
    const project = projects.create('previous')
    await project.run(
      'npm',
      'install',
      '--no-audit',
      '--allow-git=root',
      `git+${pathToFileURL(root)}#${PREVIOUS}`,
      `bullmq@${bullmq.version}`,
    )
    for (const file of [CLIENT, SETUP, 'ledger.ts']) project.copyProgram(join(import.meta.dirname, file))
    const [previous, current] = [project.path, undefined]

    const shop = new Shop()
    onTestFinished(() => shop.close())
    const start = (release) => shop.startClient(`client-${shop.clients.length}`, shop.clients.length % 2 === 0, CLIENT, release)
    const stop = async (client) => {
      client.process.say('stop')
      await shop.until(`${client.process.name} to stop`, () => client.lastReport === 'stopped')
      await client.process.kill()
    }
    const replace = async (clients, release) => {
      for (const client of clients) {
        await stop(client)
        await start(release)
        await shop.works()
      }
    }
    const startReplica = (place, release, variables) =>
      shop.startReplica(place, release, { MOSAIK_CLI_SETUP: join(release ?? import.meta.dirname, SETUP), ...variables })
    const roll = async (release, variables) => {
      for (const place of PLACES) {
        await shop.stopReplica(place)
        await startReplica(place, release, variables)
        await shop.ready()
        await shop.works()
      }
    }
    for (const place of PLACES) await startReplica(place, previous, wayBack)
    await shop.ready()
    for (let n = 0; n < 4; n++) await start(previous)
    await shop.works()
    for (const release of [current, previous, current]) {
      // Before a rollback, only the variable keeps `upgrade()` from raising the groups to a level that the previous release lacks.
      if (release === current || compatibleWith !== undefined) await upgradeAndBackUp(shop)
      const clients = shop.living
      // Two clients roll back first, as the manual advises. The other two meet replicas that are older than they are.
      if (release === previous) await replace(clients.splice(0, 2), release)
      await roll(release, wayBack)
      await replace(clients, release)
    }
    await roll(current)

    await using judge = await createNetwork(shop.env.MOSAIK_NETWORK_ID, { env: shop.env, client: true })
    const counts = judge.database('shop').reader(defineMap('counts'))
    const ledger = judge.groups.join({ ...ledgerOptions(), copy: false })
    await judge.ready()
    if (compatibleWith === '0.9') await expect(ledger.execute(NEEDS_LEVEL)).rejects.toThrow('is refused')
    await upgradeAndBackUp(shop)
    await ledger.execute(NEEDS_LEVEL)
    await shop.works()

    const keys = shop.clients.flatMap(({ process, rounds }) =>
      STEPS.flatMap((step) => Array.from({ length: rounds }, (_, n) => `${step} ${process.name} ${n + 1}`)),
    )
    await shop.until('the acknowledged jobs', () => keys.every((key) => counts.has(key)))
    expect([...counts.entries()].filter(([, count]) => count !== 1)).toEqual([])

    for (const client of shop.living) await stop(client)
    for (const place of PLACES) await shop.stopReplica(place)
    const entries = shop.clients.flatMap(({ process, rounds }) =>
      Array.from({ length: rounds * ENTRIES_PER_ROUND }, (_, n) => `${process.name} ${n + 1}`),
    )
    for (const place of PLACES)
      for (const table of ['entries', 'payments']) expect(entriesIn(shop.dataDir(place), table)).toEqual(entries.toSorted())
  },
  400_000 * TIME_FACTOR,
)
