// @module-tag slow
import { inspect } from 'node:util'
import { expect, it } from 'vitest'
import { ledgerOf, ordersOf, outcome, story } from './pods.ts'

const weakly = (group) => group.query(null, { consistency: 'weak' }).then(({ result }) => result)

it(
  'a new member is online when it has caught up, and knows its leader before that',
  story(async ({ world, add }) => {
    const first = await add(1, ledgerOf)
    for (let i = 0; i < 50; i++) await first.handles[0].execute('x'.repeat(10_000))
    const second = await add(1, ledgerOf, {}, first.nodes)
    world.shapePath(first.nodes[0].discovery.endpoint, second.nodes[0].discovery.endpoint, { bandwidth: 1_000_000 })
    const [group] = second.handles
    await group.when.leaderElected()
    expect(group.isOnline).toBe(false)
    await group.when.online()
    expect([group.isOnline, (await weakly(group)).length]).toEqual([true, 50])
  }),
)

const OPTIONS = { volume: 'v', replicas: 3 }
const settingsOf = (node) => node.database('settings')

/** Stores a write in two groups, and restarts all replicas with a third group only. */
async function restart({ add, kill, areReady }) {
  const before = await add(3, (node) => [settingsOf(node), ordersOf(node), ledgerOf(node)], OPTIONS)
  await Promise.all([before.handles[0][1].set('price', 10), before.handles[0][2].execute('paid')])
  kill(...before.nodes)
  const { nodes } = await add(3, settingsOf, OPTIONS)
  await areReady(nodes)
  return nodes
}

it(
  'ready() waits for a group that the other replicas open a little later, but the node stays in service',
  story(async (pods) => {
    const [first, ...others] = await restart(pods)
    const orders = ordersOf(first)
    const read = first.ready().then(() => orders.get('price'))
    await pods.sleep(10_000)
    expect(first.isReady).toBe(true)
    others.forEach((node) => ordersOf(node))
    expect(await read).toBe(10)
  }),
)

it(
  'reads of an excused group throw until it has caught up, also while the ready group has no leader',
  story(async (pods) => {
    const [first, ...others] = await restart(pods)
    const [orders, ledger] = [ordersOf(first), ledgerOf(first)]
    await first.ready()
    const expectOffline = async () => {
      expect(() => orders.get('price')).toThrow(expect.objectContaining({ code: 'ERR_OFFLINE' }))
      expect(() => first.database('shop').list()).toThrow(expect.objectContaining({ code: 'ERR_OFFLINE' }))
      expect(inspect(first.database('shop'))).toContain('has not caught up')
      expect(await outcome(weakly(ledger))).toBe('ERR_OFFLINE')
    }
    await expectOffline()
    const heal = pods.cut([first], others)
    await pods.sleep(10_000)
    await expectOffline()
    heal()
    others.forEach((node) => [ordersOf(node), ledgerOf(node)])
    const timeout = '1m'
    const reads = [
      orders.set('hat', 1, { timeout }).then(() => orders.get('price')),
      ledger.query(null, { timeout }).then(() => weakly(ledger)),
    ]
    expect(await Promise.all(reads)).toEqual([10, ['paid']])
    await pods.stop(...others)
    expect(orders.get('price')).toBe(10)
  }),
)

it(
  'a group that a rollout adds is excused after memberGrace, and its reads throw',
  story(async ({ world, add, areReady }) => {
    const { nodes } = await add(3, settingsOf, OPTIONS)
    await areReady(nodes)
    const fresh = await add(1, (node) => [settingsOf(node), ordersOf(node)], { ...OPTIONS, volume: 'new' }, nodes)
    const began = world.now
    await areReady(fresh.nodes)
    expect(Math.floor((world.now - began) / 5_000)).toBe(3)
    expect(() => fresh.handles[0][1].size).toThrow(/one rollout to open it, and the next to read it/)
  }),
)
