import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { createNetwork, defineMap } from '@mosaik/node'
import bullmq from 'bullmq/package.json' with { type: 'json' }
import { expect, it, onTestFinished } from 'vitest'
import { createProjects } from '../../../../tools/projects.ts'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { root } from '../../../../tools/test/workspace.ts'
import { PLACES, Shop } from './shop.ts'

/** The commit of the previous release. */
const PREVIOUS = '344bdd8f'
const CLIENT = 'upgraded-client.ts'
const STEPS = ['order', 'job', 'delayed', 'child', 'parent']

it(
  'a service of the previous release with clients and BullMQ is upgraded, rolled back and upgraded again, and runs each job once',
  async () => {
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
    project.copyProgram(join(import.meta.dirname, CLIENT))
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
    for (const place of PLACES) await shop.startReplica(place, previous)
    await shop.ready()
    for (let n = 0; n < 4; n++) await start(previous)
    await shop.works()
    for (const release of [current, previous, current]) {
      const clients = shop.living
      // Two clients roll back first, as the manual advises. The other two meet replicas that are older than they are.
      if (release === previous) await replace(clients.splice(0, 2), release)
      for (const place of PLACES) {
        await shop.stopReplica(place)
        await shop.startReplica(place, release)
        await shop.ready()
        await shop.works()
      }
      await replace(clients, release)
    }

    await using judge = await createNetwork(shop.env.MOSAIK_NETWORK_ID, { env: shop.env, client: true })
    const counts = judge.database('shop').reader(defineMap('counts'))
    await judge.ready()
    const keys = shop.clients.flatMap(({ process, rounds }) =>
      STEPS.flatMap((step) => Array.from({ length: rounds }, (_, n) => `${step} ${process.name} ${n + 1}`)),
    )
    await shop.until('the acknowledged jobs', () => keys.every((key) => counts.has(key)))
    expect([...counts.entries()].filter(([, count]) => count !== 1)).toEqual([])
  },
  400_000 * TIME_FACTOR,
)
