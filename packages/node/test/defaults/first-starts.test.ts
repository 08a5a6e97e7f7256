// @module-tag slow
import { describe, expect, it } from 'vitest'
import { defineLocks, defineMap, groupKey } from '../../src/index.ts'
import { ledgerOf, ordersOf, outcome, story } from './pods.ts'

const NOBODY = '/ip4/10.0.0.9/udp/4000/quic-v1'
const OWN = '/ip4/127.0.0.1/udp/4001/quic-v1'
const SECRET = 'a long secret that only the replicas have'

describe('a node whose bootstrap nodes do not answer', () => {
  it.each([ordersOf, ledgerOf])('starts no unsized group until it has had a peer: %#', (open) =>
    story(async ({ start, areReady }) => {
      const node = await start([], { bootstrap: [NOBODY] })
      open(node)
      expect(await areReady([node])).toBe(false)
      expect(node.whyNotReady().join()).toMatch(
        /no replica has answered at the bootstrap address \/ip4\/10\.0\.0\.9.*replicas: 1.*existing: false/,
      )
      await start([], { address: NOBODY })
      expect(await areReady([node])).toBe(true)
    })(),
  )

  it.each([{ replicas: 1 }, { quorum: 1 }, { existing: false }])('starts with %j, on the node or on the group', (options) =>
    story(async ({ start, areReady }) => {
      const nodes = [await start([], { bootstrap: [NOBODY], ...options }), await start([], { bootstrap: [NOBODY] })]
      ordersOf(nodes[0])
      ordersOf(nodes[1], options)
      expect(await areReady(nodes)).toBe(true)
    })(),
  )

  it(
    'starts a group without a machine',
    story(async ({ start, areReady }) => {
      const node = await start([], { bootstrap: [NOBODY] })
      node.groups.join({ key: groupKey('election') })
      expect(await areReady([node])).toBe(true)
    }),
  )

  it(
    'does not count a client, nor the replicas that it knows only through one',
    story(async ({ add, start, areReady, cut, within }) => {
      const { nodes } = await add(2, ordersOf)
      await areReady(nodes)
      const fresh = await start(nodes)
      cut([fresh], nodes)
      const client = await start([fresh, ...nodes], { client: true })
      ordersOf(client)
      const { group } = ordersOf(fresh)
      expect(await within(120_000, () => group.lineage !== undefined)).toBe(false)
      expect(fresh.discovery.catalog.value.get(nodes[0].local.id)).toBeDefined()
    }),
  )

  it.each([false, true])('starts beside a client that is its only bootstrap node, unless that knows of replicas (%s)', (hasReplicas) =>
    story(async ({ add, start, areReady, cut, within }) => {
      const { nodes } = await add(hasReplicas ? 2 : 0, ordersOf)
      await areReady(nodes)
      const client = await start(nodes, { client: true })
      ordersOf(client)
      const fresh = await start([client])
      if (hasReplicas) cut([fresh], nodes)
      const { group } = ordersOf(fresh)
      expect(await within(60_000, () => group.lineage !== undefined)).toBe(!hasReplicas)
    })(),
  )

  it.each([
    [true, [OWN]],
    [true, [OWN, '/ip6/::1/udp/4001/quic-v1']],
    [false, [OWN, NOBODY]],
    [false, []],
  ])('starts (%s) if its bootstrap name lists %j', (starts, listed) =>
    story(async ({ start, areReady }) => {
      const name = '/dns/pods/udp/4001/quic-v1'
      const node = await start([], { address: OWN, bootstrap: [name], names: { [name]: listed } })
      ordersOf(node)
      expect(await areReady([node])).toBe(starts)
    })(),
  )
})

describe('nodes that a running service refuses', () => {
  it.each([{ secret: `${SECRET}!` }, { secret: SECRET, network: 'shops' }])('start no group with %j, even with replicas', (mistake) =>
    story(async ({ add, areReady, stop }) => {
      const blue = await add(1, ordersOf, { secret: SECRET })
      const green = await add(3, ordersOf, { replicas: 3, ...mistake }, blue.nodes)
      expect(await areReady(green.nodes)).toBe(false)
      for (const node of green.nodes) expect(node.whyNotReady().join()).toMatch(/has another network name or secret.*existing: false/)
      const meant = await add(1, ordersOf, { existing: false, ...mistake }, blue.nodes)
      expect(await areReady(meant.nodes)).toBe(true)
      await stop(...blue.nodes)
      expect(await areReady(green.nodes)).toBe(true)
    })(),
  )

  it(
    'do not help another to start it, which says so',
    story(async ({ add, areReady }) => {
      const blue = await add(1, ordersOf, { secret: SECRET })
      const warned = await add(1, ordersOf, { replicas: 2 }, blue.nodes)
      const other = await add(1, ordersOf, { replicas: 2 }, warned.nodes)
      expect(await areReady(other.nodes)).toBe(false)
      expect(other.nodes[0].whyNotReady().join()).toContain('another member has not agreed to start the group')
    }),
  )

  it(
    'include those behind a bootstrap name',
    story(async ({ start, areReady }) => {
      await start([], { secret: SECRET, address: NOBODY })
      const name = '/dns/pods/udp/4000/quic-v1'
      const node = await start([], { replicas: 1, bootstrap: [name], names: { [name]: [NOBODY] } })
      ordersOf(node)
      expect(await areReady([node])).toBe(false)
    }),
  )

  it(
    'include those that a search has found, until they are gone',
    story(
      async ({ start, areReady, stop }) => {
        const blue = await start([], { secret: SECRET })
        const node = await start([], { secret: `${SECRET}!` })
        ordersOf(node)
        expect(await areReady([node])).toBe(false)
        expect(node.whyNotReady().join()).toContain(blue.local.id)
        await stop(blue)
        expect(await areReady([node])).toBe(true)
      },
      { lan: true },
    ),
  )

  it(
    'start a further group once they have a ready one',
    story(async ({ start, areReady }) => {
      const stranger = await start([], { secret: SECRET })
      const node = await start([stranger], { replicas: 1 })
      ordersOf(node, { existing: false })
      await areReady([node])
      expect(await outcome(ledgerOf(node).execute('paid'))).toBe('ok')
    }),
  )
})

const wages = (secret, version?) => (node) => node.collections.writer(defineMap('wages', undefined, { secret, version }))
const payroll = (secret) => (node) => node.database('payroll', secret === undefined ? {} : { secret }).writer(defineMap('wages'))
const turns = (secret) => (node) => node.collections.writer(defineLocks('turns', { secret }))
const books = (key, options?, machine?) => (node) => ledgerOf(node, { key: groupKey(key), ...options }, machine)
const write = (handle) => (handle.execute ? handle.execute('paid') : handle.set('ann', 100))

describe('beside a store with another key', () => {
  /** Runs each program on the same volume, and returns for each why it is not ready. One that is ready writes, unless it `isIdle`. */
  async function runs({ start, areReady, stop }, programs, options = { replicas: 1 }) {
    const reasons = []
    for (const program of programs) {
      const node = await start([], { volume: 'a', ...options })
      const handle = await program(node)
      if ((await areReady([node], 40_000)) && !program.isIdle) await write(handle)
      reasons.push(node.whyNotReady().join())
      await stop(node)
    }
    return reasons
  }
  const REFUSED = expect.stringMatching(/\/data\/\w+ has the data of a group with the same name.*another name.*existing: false/)

  it.each([wages, payroll, books])('a group does not start, again and again, and the right key still works: %#', (open) =>
    story(async (pods) => {
      expect(
        await runs(
          pods,
          ['key', 'key\n', 'key\n', 'key'].map((key) => open(key)),
          {},
        ),
      ).toEqual(['', REFUSED, REFUSED, ''])
    })(),
  )

  it.each([
    ['a version of a collection', wages('key'), wages('key', 2)],
    ['a version of a machine', books('key'), books('new key', {}, { version: 2 })],
    ['another name', books('key'), books('new key', { name: 'journal' })],
    ['existing: false', books('key'), books('new key', { existing: false })],
    ['a first start without a write', Object.assign(books('kye'), { isIdle: true }), books('key')],
    ['a database without a write', Object.assign(payroll('kye'), { isIdle: true }), payroll('key')],
    ['Locks without a write', Object.assign(turns('kye'), { isIdle: true }), Object.assign(turns('key'), { isIdle: true })],
    ['a first start that has failed', books('kye', { replicas: 3 }), books('key')],
    ['a store that is opened earlier', books('key'), async (node) => (await opened(books('key')(node)).close(), books('new key')(node))],
    ['a store that is opened later', books('key'), async (node) => [books('new key')(node), await pause(node), books('key')(node)][0]],
  ])('a group starts: %s', (_, first, second) => story(async (pods) => expect((await runs(pods, [first, second]))[1]).toBe(''))())

  const opened = (group) => ({ close: () => group.when.online().then(() => group.close()) })
  const pause = (node) => new Promise((resolve) => node.discovery.endpoint.clock.after(10_000, resolve))

  it(
    'a group starts from a backup',
    story(async ({ start, stop, areReady }) => {
      const before = await start([], { volume: 'a', replicas: 1 })
      const group = books('key')(before)
      await group.execute('paid')
      const from = await group.backup()
      await stop(before)
      const node = await start([], { volume: 'a', replicas: 1 })
      const restored = books('new key', { restore: from })(node)
      expect(await areReady([node])).toBe(true)
      expect((await restored.query(null)).result).toEqual(['paid'])
    }),
  )

  it(
    'a member does not help a replica without that store to start the group',
    story(async ({ start, stop, areReady }) => {
      const before = await start([], { volume: 'a', replicas: 1 })
      await books('key')(before).execute('paid')
      await stop(before)
      const nodes = [await start([], { volume: 'a', replicas: 2 })]
      nodes.push(await start(nodes, { volume: 'b', replicas: 2 }))
      nodes.forEach(books('key\n'))
      expect(await areReady(nodes.slice(1))).toBe(false)
    }),
  )

  it(
    'a group is not excused, even if the other replicas have dropped it',
    story(async ({ add, start, stop, areReady }) => {
      const { nodes } = await add(3, (node) => ordersOf(node), { volume: 'v', replicas: 3 })
      const groups = nodes.map(books('key'))
      await groups[0].execute('paid')
      await Promise.all(groups.map((group) => group.close()))
      await stop(nodes.pop())
      const node = await start(nodes, { volume: 'v2', replicas: 3 })
      ordersOf(node)
      books('key\n')(node)
      expect(await areReady([node])).toBe(false)
    }),
  )
})

describe('beside replicas in memory with another key', () => {
  const rollOut =
    (before, after, options = { replicas: 3 }) =>
    async ({ add, areReady }) => {
      const { nodes } = await add(3, (node) => [ordersOf(node), before(node)], options)
      await areReady(nodes)
      const fresh = await add(1, (node) => [ordersOf(node), after(node)], options, nodes)
      await areReady(fresh.nodes)
      return fresh.nodes[0].whyNotReady().join()
    }

  it.each([
    [wages('key'), wages('key\n')],
    [wages('key', 3), wages('key\n', 3)],
    [payroll('key'), payroll('key\n')],
    [payroll(undefined), payroll('key')],
    [books('key'), books('key\n')],
  ])('a rollout stops at its first replica: %#', (before, after) =>
    story(async (pods) => expect(await rollOut(before, after)(pods)).toMatch(/another key or secret.*another name.*existing: false/))(),
  )

  it.each([
    ['a new version', wages('key'), wages('key', 2)],
    ['an earlier version', wages('key', 2), wages('key')],
    ['a date as a version', wages('key', 20260101), wages('key', 20270101)],
    ['a second group', books('key'), (node) => [books('key')(node), books('new key')(node)]],
    ['another name', books('key'), books('new key', { name: 'journal' })],
    ['existing: false', books('key'), books('new key', { existing: false })],
  ])('a rollout continues: %s', (_, before, after) => story(async (pods) => expect(await rollOut(before, after)(pods)).toBe(''))())

  it(
    'an unsized shard starts',
    story(async (pods) => expect(await rollOut(books('shard 1'), books('shard 2'), {})(pods)).toBe('')),
  )
})
