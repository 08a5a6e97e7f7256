import { simWorld } from '@mosaik/node/testing'
import { simGroup } from '@mosaik/raft/testing'
import { describe, expect, it } from 'vitest'
import { LIMITS } from '../src/market/limits.ts'
import { createOrderBook } from '../src/market/order-book.ts'
import { runMatcher } from '../src/roles/matcher.ts'

const current = () => createOrderBook({ ...LIMITS, openOrders: 2 })
/** The order book of release 0.6, which has only the first rules. */
function previous() {
  const { rulesVersion: _, ...book } = current()
  return { ...book, apply: (command) => book.apply(command, {}) }
}
const order = (trader, sequence, side, price, quantity) => ({ type: 'order', pair: 'A/B', trader, sequence, side, price, quantity })
const FULL = [order('ann', 1, 'sell', 10, 1_000), order('ann', 2, 'sell', 11, 1_000)]

it('under the rules of version 1, a full book takes an order that trades, and does not grow', () => {
  const book = current()
  const orders = [order('bob', 1, 'buy', 9, 1), order('bob', 2, 'sell', 10, 1), order('bob', 3, 'buy', 10, 1_001)]
  const { exceptions, fills } = book.apply([...FULL, ...orders], { rulesVersion: 1 })
  expect(exceptions).toEqual([2, 3].map((at) => ({ at, outcome: 'rejected', why: 'open-limit' })))
  expect([fills, book.read({ type: 'totals' }).ordersOpen, book.brokenSums()]).toEqual([[1, 1], 2, []])
})

it.each([true, false])('a matcher with upgrades: %s reports the switch only if it asks for it, and keeps running', async (upgrades) => {
  await using world = simWorld({ seed: 1 })
  const control = new AbortController()
  const events = []
  const emit = (event, fields) => event === 'upgraded' && events.push(fields)
  const network = await world.node('market')
  const running = Promise.all(
    [0, 1, 2].map(async (n) => {
      const node = n === 0 ? network : await world.node('market', { discovery: { bootstrap: network.local.addresses } })
      return runMatcher({ network: node, signal: control.signal, emit, upgrades: upgrades && n === 0 }).catch((error) => error)
    }),
  )
  await world.run('5s')
  control.abort('stop')
  expect(await world.run(running)).toEqual(['stop', 'stop', 'stop'])
  expect(events).toEqual(upgrades ? [{ rulesVersion: 2 }] : [])
})

describe.each([
  ['the log', {}],
  ['a snapshot', { retention: { entries: 2 } }],
])('with members that start from %s', (_, options) => {
  /** Starts three matchers of the previous release with a full book, where only the new rules let a purchase trade. */
  async function market() {
    const cluster = await simGroup({ machine: previous, seed: 1, storage: 'durable', ...options })
    await cluster.run((await cluster.settled()).group.execute(FULL))
    let sequence = 0
    /** Sends ten purchases, and returns the number of all fills so far, on which the members must agree. */
    const buy = async () => {
      const { group } = await cluster.leader()
      for (let i = 0; i < 10; i++) await cluster.run(group.execute([order('bob', ++sequence, 'buy', 10, 1)]))
      await cluster.pass('1s')
      const { machine } = await cluster.converged()
      expect(machine.read({ type: 'totals' }).instructions).toBe(FULL.length + sequence)
      expect(cluster.running.flatMap(({ events }) => events).filter(({ type }) => type === 'diverged')).toEqual([])
      return machine.read({ type: 'totals' }).fills
    }
    const replace = async (member, machine, { upgrades = false } = {}) => {
      await cluster.leave(member)
      await cluster.restart(member, { machine })
      await cluster.settled()
      if (upgrades) member.group.upgrade().catch(() => {})
    }
    return { cluster, buy, replace, [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose]() }
  }

  it('a rolling release keeps the book, and the new rules apply once the last matcher has them', { tags: ['slow'] }, async () => {
    await using started = await market()
    const { cluster, buy, replace } = started
    const fills = []
    for (const member of cluster.members) {
      await replace(member, current, { upgrades: true })
      await cluster.pass('1s')
      fills.push(await buy())
    }
    expect(fills).toEqual([0, 0, 10])
    for (const member of cluster.members) cluster.cutPower(member)
    for (const member of cluster.members) await cluster.restart(member)
    await cluster.add({ machine: current })
    await cluster.settled()
    expect(await buy()).toBe(20)
  })

  it('a rollback works until the upgrade, even after all matchers have run the new release', { tags: ['slow'] }, async () => {
    await using started = await market()
    const { cluster, buy, replace } = started
    for (const machine of [current, previous]) {
      for (const member of cluster.members) await replace(member, machine)
      expect(await buy()).toBe(0)
    }
  })

  it('after the upgrade, a matcher of the previous release stops, and its store stays usable', { tags: ['slow'] }, async () => {
    await using started = await market()
    const { cluster, buy, replace } = started
    for (const member of cluster.members) await replace(member, current)
    const [first] = cluster.members
    await cluster.run(first.group.upgrade())
    expect(await buy()).toBe(10)
    await cluster.restart(first, { machine: previous })
    for (const member of [first, await cluster.add()]) {
      await expect(cluster.run(member.group.query({ type: 'totals' }))).rejects.toMatchObject({
        code: 'ERR_GROUP_FAILED',
        message: expect.stringContaining('has rulesVersion 0, but the group has been upgraded to 2; run a release with'),
      })
      cluster.crash(member)
    }
    await cluster.restart(first, { machine: current })
    await cluster.settled()
    expect(await buy()).toBe(20)
  })
})
