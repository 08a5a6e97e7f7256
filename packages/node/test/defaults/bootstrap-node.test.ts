// @module-tag slow
import { describe, expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { ordersOf, story } from './pods.ts'

const ADDRESS = '/ip4/10.0.0.1/udp/4000/quic-v1'
const MOVED = '/ip4/10.0.0.2/udp/4000/quic-v1'
const SYNC = '/mosaik/discovery/sync/1.0'
const NAME = '/dns/bootstrap/udp/4000/quic-v1'

describe('beside a bootstrap node that has restarted', () => {
  const CASES = [
    ['stop', 'an address', 2_000],
    ['kill', 'a name', 0],
    ['vanish', 'an address', 0],
  ]
  const ALL = ['stop', 'kill', 'vanish'].flatMap((ending) =>
    ['an address', 'a name'].flatMap((form) => [0, 2_000, 20_000].map((ms) => [ending, form, ms])),
  )

  it.each(sized(CASES, ALL))('new pods join the running group: %s, behind %s, down for %d ms', (ending, form, downMs) =>
    story(async (pods) => {
      const names = { [NAME]: [ADDRESS] }
      const options = form === 'a name' ? { bootstrap: [NAME], names } : { bootstrap: [ADDRESS] }
      const before = await pods.start([], { address: ADDRESS })
      const old = await pods.add(2, ordersOf, options)
      await old.handles[0].set('hat', 1)
      await pods.sleep(33_000)

      await pods[ending](before)
      names[NAME] = []
      const fresh = await pods.add(2, ordersOf, options)
      await pods.sleep(downMs)
      names[NAME] = [MOVED]
      await pods.start([], { address: form === 'a name' ? MOVED : ADDRESS })
      await pods.areReady(fresh.nodes)
      expect(fresh.handles.map((orders) => orders.get('hat'))).toEqual([1, 1])
    })(),
  )
})

describe('a first start', () => {
  it(
    'succeeds after a bootstrap node has answered for 6 s, and has left',
    story(async (pods) => {
      const beacon = await pods.start([])
      const node = await pods.start([beacon])
      await pods.sleep(6_000)
      await pods.stop(beacon)
      await pods.sleep(20_000)
      await ordersOf(node).set('hat', 1)
    }),
  )

  it.each([
    ['a node', {}],
    ['a client', { client: true }],
    ['a node whose clock is ahead', { clockSkew: 20_000 }],
  ])('waits 5 s beside %s without a group, and says so', (_, options) =>
    story(async ({ world, start, sleep, areReady }) => {
      const node = await start([await world.node('shop', options)])
      ordersOf(node)
      await sleep(4_500)
      expect(node.whyNotReady().join()).toMatch(/the bootstrap node \w+ may have just restarted.*5 s.*existing: false/)
      expect(await areReady([node], 1_500)).toBe(true)
    })(),
  )

  it(
    'does not wait beside a bootstrap node that has a group',
    story(async ({ add, areReady }) => {
      const first = await add(1, (node) => node.database('other'))
      await areReady(first.nodes)
      expect(await areReady((await add(1, ordersOf, {}, first.nodes)).nodes, 4_000)).toBe(true)
    }),
  )

  it(
    'waits for distant members once a silent bootstrap node has named them',
    story(async ({ world, add, start, sleep, cut, within }) => {
      const near = await add(1, (node) => node.database('other'))
      const far = await add(1, ordersOf, {}, near.nodes)
      await far.handles[0].set('hat', 1)
      const node = await start(near.nodes)
      const heal = cut([node], near.nodes)
      world.shapePath(node, far.nodes[0], { latency: 400 })
      const orders = ordersOf(node)
      await sleep(20_000)
      heal()
      await within(30_000, () => orders.group.lineage !== undefined)
      expect(orders.group.lineage).toBe(far.handles[0].group.lineage)
    }),
  )

  it(
    'does not count a bootstrap node of which only its own entry has arrived',
    story(async ({ start, areReady }) => {
      const mute = await start()
      const { endpoint } = mute.discovery
      const open = endpoint.open.bind(endpoint)
      endpoint.unhandle(SYNC)
      endpoint.open = (to, protocol, options) => (protocol === SYNC ? Promise.reject(new Error('no sync')) : open(to, protocol, options))
      const node = await start([mute])
      ordersOf(node)
      expect(await areReady([node], 40_000)).toBe(false)
      expect(node.discovery.catalog.value.has(mute.local.id)).toBe(true)
    }),
  )

  it(
    'does not count a bootstrap node that has answered the dial, but sends no catalog',
    story(async ({ world, start, areReady }) => {
      const mute = await world.endpoint('shop')
      const node = await start([], { bootstrap: [...mute.addresses] })
      ordersOf(node)
      expect(await areReady([node], 30_000)).toBe(false)
      expect(node.whyNotReady().join()).toContain('no replica has answered')
    }),
  )
})

describe('the dials of a lost bootstrap address', () => {
  /** Returns how often all nodes together dial that address in 10 s. */
  async function countDials({ start, add, sleep, stop }, count, open, others = []) {
    const lost = await start([], { address: ADDRESS })
    const { nodes } = await add(count, open, { bootstrap: [ADDRESS, ...others] })
    await sleep(8_000)
    await stop(lost)
    let dials = 0
    for (const { endpoint } of nodes.map(({ discovery }) => discovery)) {
      const connect = endpoint.connect.bind(endpoint)
      endpoint.connect = (to, options) => ((dials += Number(to === ADDRESS)), connect(to, options))
    }
    await sleep(10_000)
    return dials
  }

  it(
    'come every second from a member',
    story(async (pods) => expect(await countDials(pods, 2, ordersOf)).toBeGreaterThanOrEqual(18)),
  )

  it(
    'are rarer in a large network',
    story(async (pods) => expect(await countDials(pods, 10, ordersOf)).toBeLessThan(70)),
  )

  it(
    'stay rare from nodes without a group',
    story(async (pods) => expect(await countDials(pods, 2, () => {})).toBeLessThan(5)),
  )

  it(
    'stay rare while another address answers',
    story(async (pods) => {
      await pods.start([], { address: MOVED })
      expect(await countDials(pods, 2, ordersOf, [MOVED])).toBeLessThan(5)
    }),
  )
})
