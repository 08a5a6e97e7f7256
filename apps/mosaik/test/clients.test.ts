import { sleep } from '@mosaik/core'
import { inspect, withRates } from '@mosaik/inspect'
import { defineMap, defineWorkQueue } from '@mosaik/node'
import { simWorld } from '@mosaik/node/testing'
import { expect, it } from 'vitest'
import { familiesOf } from '../page/map/families.ts'
import { headline, nodeRows } from '../src/commands/tables.ts'
import { listAlerts } from '../src/monitor/alerts.ts'
import { diagnose } from '../src/monitor/diagnose.ts'
import { createMonitor, VISITOR } from '../src/monitor/index.ts'

const Flags = defineMap('flags')

/** Runs `body` beside one replica of the database `shop`. */
function withReplica(body) {
  return async () => {
    await using world = simWorld({ seed: 1, lan: true })
    const me = await world.node('net', { discovery: { tags: VISITOR }, logger: false })
    const join = (label, options, about) =>
      world.node('net', { logger: false, ...options, discovery: { bootstrap: me.local.addresses, about: { label, ...about } } })
    using monitor = createMonitor(me, { ask: inspect, compare: withRates })
    const look = async (after = 1_000) => {
      await sleep(world.clock, after)
      const overview = await monitor.refresh()
      return { overview, finding: (name) => diagnose(overview, overview.at).find(({ check }) => check === name) }
    }
    const replica = await join('app-0')
    await world.run(replica.database('shop').writer(Flags).insert('beta', true))
    await world.run(body({ world, join, look, replica }))
  }
}

it(
  'shows clients with their replica, apart from the replicas',
  withReplica(async ({ join, look, replica }) => {
    const [web, worker] = [await join('app-1', { client: true }), await join('app-2')]
    web.database('shop').reader(Flags)
    const Mails = defineWorkQueue('mails', undefined, { attempts: 9 })
    await worker.database('shop', { client: true }).writer(Mails, { copy: false }).add('hello')
    const { overview, finding } = await look()
    expect(finding('clients')).toMatchObject({ verdict: 'ok', text: '2 clients through app-0; lag up to 0' })
    expect(headline(overview, (_, text) => text)).toMatch(/^1 node · 2 clients/)
    expect(nodeRows(overview)[1].at(-1)).toBe('client of shop through app-0, lag 0')
    expect(familiesOf(overview.nodes, []).map(({ members }) => members.length)).toEqual([1, 2])
    expect([...overview.databases, ...overview.collections].map(({ replicas }) => replicas.length)).toEqual([1, 1, 1])
    expect(overview.collections[1].definition.options.attempts, 'which only the client knows').toBe(9)
    expect((await inspect(web, web.local.id)).databases, 'which release 0.6 takes for replicas').toBeUndefined()
    expect(replica.metrics.text()).toMatch(/^mosaik_groups_clients\{.*\} 2$/m)
    expect(web.metrics.text()).toMatch(new RegExp(`^mosaik_groups_client_online\\{.*${replica.local.id}.*\\} 1$`, 'm'))
  }),
)

it(
  'warns about a client that is slow, and one that has no replica',
  { tags: ['slow'] },
  withReplica(async ({ world, join, look, replica }) => {
    const web = await join('web', { client: true })
    await web.database('shop').reader(Flags).when.online()
    world.shapePath(web, replica, { bandwidth: 500_000 })
    for (let i = 0; i < 16; i++) await replica.database('shop').writer(Flags).insert('big', 'x'.repeat(500_000))
    expect((await look(100)).finding('clients')).toMatchObject({ verdict: 'warning', text: expect.stringContaining('wait at its replica') })
    expect(replica.metrics.text()).toMatch(/^mosaik_groups_clients_queued_bytes\{.*\} \d{7}$/m)
    await web.close()
    ;(await join('lost', { client: true })).database('shoq')
    expect((await look()).finding('clients').text).toContain('lost: no replica is known')
  }),
)

it(
  'does not name a dropped copy in the report of a client that withholds names',
  withReplica(async ({ join, replica }) => {
    for (let i = 0; i < 4; i++) await replica.database('shop').writer(Flags).insert(i, 'x'.repeat(400_000))
    const web = await join('web', { client: true, memoryLimit: '1MiB' }, { names: false })
    web.database('shop').reader(Flags)
    await expect(web.ready()).rejects.toThrow('flags')
    const { clientOf, warnings } = await inspect(replica, web.local.id)
    expect(clientOf[0].missing).toBeDefined()
    expect(JSON.stringify([clientOf, warnings])).not.toMatch(/flags|shop/)
  }),
)

it(
  'misses no client or observer that has exited, but a node that may vote',
  { tags: ['slow'] },
  withReplica(async ({ world, join, look }) => {
    const nodes = [await join('a', { client: true }), await join('b'), await join('c'), await join('member')]
    const options = [{}, { client: true }, { preference: 'observer' }, { client: true }]
    for (const [i, node] of nodes.entries()) await node.database('shop', options[i]).writer(Flags).insert(i, true)
    await nodes[3].collections.writer(defineMap('own')).insert(0, 0)
    await sleep(world.clock, 1_000)
    for (const node of nodes) world.crash(node)
    const { overview, finding } = await look(20_000)
    expect(finding('nodes').text).toMatch(/^unreachable: member for [^,]*$/)
    expect(overview.nodes.map(({ name }) => name)).toEqual(['app-0', 'member'])
    expect(overview.clients).toEqual([])
    expect(overview.groups.find(({ name }) => name === 'shop').members).toHaveLength(1)
    expect(listAlerts(overview, overview.at).filter(({ title }) => /^[abc] |nodes are/.test(title))).toEqual([])
    expect(overview.timeline.filter(({ type }) => type === 'lost').flatMap((event) => event.nodes)).toMatchObject([{ name: 'member' }])
  }),
)
