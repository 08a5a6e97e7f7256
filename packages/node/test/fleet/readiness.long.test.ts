import { Hono } from 'hono'
import { expect, it } from 'vitest'
import { createMetrics, createTicket, defineMap, groupKey, healthFetchHandler, uniqueId } from '../../src/index.ts'
import type { Network } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

const Orders = defineMap<number, string>('orders')
const beside = (node: Network) => ({ discovery: { bootstrap: node.local.addresses } })

function list(failAt?: number) {
  let items: number[] = []
  const apply = (item: number) => {
    if (item === failAt) throw new Error('bad item')
    items.push(item)
  }
  return { name: 'list', apply, query: () => items.length, snapshot: () => [...items], install: (state: number[]) => void (items = state) }
}

it('a node without groups is ready while it is alone, but not before its first dial has ended', async () => {
  await using world = simWorld({ seed: 1 })
  const first = await world.node('shop')
  expect(first.isReady).toBe(true)
  const second = await world.node('shop', beside(first))
  expect(second.whyNotReady()).toEqual(['no bootstrap node has responded yet'])
  await world.run(second.ready())
  expect(second.discovery.catalog.value.size).toBe(1)
})

it('the only other replica may be killed the moment that a new one is ready', async () => {
  await using world = simWorld({ seed: 1 })
  const old = await world.node('shop')
  const group = old.groups.join({ key: groupKey('k'), machine: list() })
  const orders = old.collections.writer(Orders)
  await world.run(orders.extend(Array.from({ length: 300 }, (_, i) => [i, 'x'.repeat(1_000)] as const)))
  await world.run(group.executeMany(Array.from({ length: 50_000 }, (_, i) => i)))

  const fresh = await world.node('shop', beside(old))
  world.shapePath(old, fresh, { bandwidth: 100_000 })
  const machine = list()
  fresh.groups.join({ key: groupKey('k'), machine })
  await world.run(fresh.ready())
  expect(machine.query()).toBe(50_000)

  const copy = fresh.collections.writer(Orders)
  expect(fresh.whyNotReady()).toEqual([expect.stringMatching(/^collection orders: /)])
  await world.run(fresh.ready())
  world.crash(old)
  expect([copy.size, copy.isOnline]).toEqual([300, true])
})

it('stays ready under constant writes, and is not ready while it is cut off from the majority', async () => {
  await using world = simWorld({ seed: 1 })
  const a = await world.node('shop', { quorum: 2 })
  const [b, c] = [await world.node('shop', { quorum: 2, ...beside(a) }), await world.node('shop', { quorum: 2, ...beside(a) })]
  const [orders, , copy] = [a, b, c].map((node) => node.collections.writer(Orders))
  await world.run('15s')
  for (let i = 0; i < 50; i++) {
    await world.run(orders!.insert(i, 'x'))
    expect([a, b, c].map((node) => node.isReady)).toEqual([true, true, true])
  }

  const heal = world.partition(c)
  await world.run('10s')
  expect([a.isReady, c.isReady]).toEqual([true, false])
  await world.run(orders!.insert(-1, 'missed'))
  heal()
  await world.run(c.ready())
  expect(copy!.get(-1)).toBe('missed')
})

it('a replica that has founded a lineage is not ready while it knows of a member that it cannot reach', async () => {
  await using world = simWorld({ seed: 1 })
  const hub = await world.node('shop')
  const old = await world.node('shop', beside(hub))
  await world.run(old.collections.writer(Orders).insert(1, 'kept'))
  const fresh = await world.node('shop', beside(hub))
  const heal = world.partition(old, fresh)
  const copy = fresh.collections.writer(Orders)
  await world.run(copy.when.online())
  expect(fresh.whyNotReady()).toEqual([`collection orders: this member is waiting to connect or merge with ${old.local.id}`])
  heal()
  await world.run(fresh.ready())
  expect(copy.get(1)).toBe('kept')
})

it("a replica whose own lineage continues is ready only with the other one's state", async () => {
  await using world = simWorld({ seed: 1 })
  const hub = await world.node('shop')
  const old = await world.node('shop', beside(hub))
  await world.run(old.collections.writer(Orders).extend(Array.from({ length: 100 }, (_, i) => [i, 'x'.repeat(5_000)] as const)))
  const fresh = await world.node('shop', beside(hub))
  const heal = world.partition(old, fresh)
  world.shapePath(old, fresh, { bandwidth: 200_000 })
  const copy = fresh.collections.writer(Orders)
  await world.run(copy.when.online())
  for (let i = 0; i < 150; i++) await world.run(copy.insert(-1, 'own'))
  heal()
  await world.run(fresh.ready())
  expect(copy.size).toBe(101)
})

it('two replicas that have founded a lineage together are not ready while they know of a member that they cannot reach', async () => {
  await using world = simWorld({ seed: 1 })
  const hub = await world.node('shop')
  const old = await world.node('shop', beside(hub))
  await world.run(old.collections.writer(Orders).insert(1, 'kept'))
  const fresh = [await world.node('shop', beside(hub)), await world.node('shop', beside(hub))]
  const heal = world.partition(old, fresh)
  const copies = fresh.map((node) => node.collections.writer(Orders))
  const seen = Promise.all(fresh.map((node, i) => node.ready().then(() => copies[i]!.get(1))))
  await world.run('20s')
  heal()
  expect(await world.run(seen)).toEqual(['kept', 'kept'])
})

it.each([1, 2, 3, 4])('two founders stay unready from their first bond with the old replica until the merge (seed %d)', async (seed) => {
  await using world = simWorld({ seed, latency: { min: 1, max: 5 } })
  const hub = await world.node('shop')
  const old = await world.node('shop', beside(hub))
  await world.run(old.collections.writer(Orders).extend(Array.from({ length: 100 }, (_, i) => [i, 'x'.repeat(5_000)] as const)))
  const fresh = [await world.node('shop', beside(hub)), await world.node('shop', beside(hub))]
  const heal = world.partition(old, fresh)
  for (const node of fresh) world.shapePath(old, node, { bandwidth: 200_000 })
  const copies = fresh.map((node) => node.collections.writer(Orders))
  const seen = Promise.all(fresh.map((node, i) => node.ready().then(() => copies[i]!.size)))
  await world.run('20s')
  heal()
  expect(await world.run(seen)).toEqual([100, 100])
})

it('a node without a ticket does not keep the founders unready', async () => {
  await using world = simWorld({ seed: 1 })
  const ticket = createTicket('club', Uint8Array.of(1))
  const requireTicket = { class: ticket.class, signature: uniqueId('club'), validate: () => 'never' as const }
  const Guarded = defineMap<number, string>('guarded', undefined, { requireTicket })
  const outsider = await world.node('shop')
  outsider.collections.reader(Guarded)
  const fresh = [await world.node('shop', beside(outsider)), await world.node('shop', beside(outsider))]
  for (const node of fresh) node.discovery.addTicket(ticket)
  for (const node of fresh) node.collections.writer(Guarded)
  await world.run('30s')
  expect(fresh.map((node) => node.whyNotReady())).toEqual([[], []])
})

it.each(['closed', 'killed'])('new replicas stay unready beside a member that they cannot reach when their founder is %s', async (how) => {
  await using world = simWorld({ seed: 1 })
  const hub = await world.node('shop')
  const old = await world.node('shop', beside(hub))
  await world.run(old.collections.writer(Orders).insert(1, 'kept'))
  const fresh = [await world.node('shop', beside(hub)), await world.node('shop', beside(hub)), await world.node('shop', beside(hub))]
  const heal = world.partition(old, fresh)
  const copies = new Map(fresh.map((node) => [node, node.collections.writer(Orders)]))
  await world.run('20s')
  const founder = fresh.find((node) => node.groups.describe()[0]?.role === 'leader')!
  const seen = Promise.all(fresh.filter((node) => node !== founder).map((node) => node.ready().then(() => copies.get(node)!.get(1))))
  if (how === 'closed') await world.run(founder.close())
  else world.crash(founder)
  await world.run('15s')
  heal()
  expect(await world.run(seen)).toEqual(['kept', 'kept'])
})

it.each([
  ['is elected again', 2],
  ['hands over', 3],
])('new replicas stay unready beside a member that they cannot reach when their founder %s', async (how, count) => {
  for (const seed of [1, 2, 3]) {
    await using world = simWorld({ seed, latency: { min: 1, max: 10 } })
    const hub = await world.node('shop')
    const old = await world.node('shop', beside(hub))
    await world.run(old.collections.writer(Orders).insert(1, 'kept'))
    const fresh: Network[] = []
    while (fresh.length < count) fresh.push(await world.node('shop', beside(hub)))
    const heal = world.partition(old, fresh)
    const copies = fresh.map((node) => node.collections.writer(Orders))
    await world.run('20s')
    const founder = copies[fresh.findIndex((node) => node.groups.describe()[0]?.role === 'leader')]!
    const seen = Promise.all(fresh.map((node, i) => node.ready().then(() => copies[i]!.get(1))))
    if (how === 'hands over') await world.run(founder.group.transferLeadership())
    else {
      const mend = world.partition(fresh[0]!, fresh[1]!)
      founder.insert(2, 'gives it the longer log').catch(() => {})
      await world.run('5s')
      mend()
    }
    await world.run('15s')
    heal()
    expect(await world.run(seen)).toEqual(fresh.map(() => 'kept'))
  }
})

it('a group that has failed keeps the node unready until its handle is closed, and ends the wait with its error', async () => {
  await using world = simWorld({ seed: 1 })
  const node = await world.node('shop')
  const group = node.groups.join({ key: groupKey('k'), machine: list(13) })
  await expect(world.run(group.execute(13))).rejects.toMatchObject({ code: 'ERR_GROUP_FAILED' })
  expect(node.whyNotReady()).toEqual([expect.stringContaining('has failed on this node')])
  await expect(world.run(node.ready())).rejects.toMatchObject({ code: 'ERR_GROUP_FAILED' })
  await world.run(group.close())
  expect(node.isReady).toBe(true)
})

it('the wait ends with its signal, and with the network', async () => {
  await using world = simWorld({ seed: 1 })
  const node = await world.node('shop', { quorum: 2 })
  node.collections.writer(Orders)
  await world.run('5s')
  const controller = new AbortController()
  const aborted = node.ready({ signal: controller.signal })
  controller.abort(new DOMException('timed out', 'TimeoutError'))
  await expect(aborted).rejects.toThrow(/^timed out: collection orders: .*quorum/)
  const [closed] = await world.run(Promise.allSettled([node.ready(), node.close()]))
  expect(closed).toMatchObject({ reason: { code: 'ERR_CLOSED' } })
  expect(node.whyNotReady()).toEqual(['the node is stopping'])
})

it('Hono serves health, readiness and metrics through the Fetch handler', async () => {
  await using world = simWorld({ seed: 1 })
  const node = await world.node('shop', { metrics: createMetrics() })
  node.collections.writer(Orders)
  node.collections.writer(defineMap('payroll', undefined, { secret: 'hidden' }))
  const health = healthFetchHandler(node)
  const app = new Hono().all('*', (c) => health(c.req.raw))
  const get = async (path: string, init?: RequestInit) => {
    const response = await app.request(path, init)
    return { status: response.status, type: response.headers.get('content-type'), text: await response.text() }
  }

  expect(await get('/healthz')).toMatchObject({ status: 200, text: 'ok\n' })
  const waiting = await get('/readyz')
  expect(waiting).toMatchObject({ status: 503, text: expect.stringMatching(/^peers 0\ncollection orders: /) })
  expect(waiting.text).not.toContain('payroll')
  await world.run(node.ready())
  expect(await get('/readyz?probe')).toMatchObject({ status: 200, text: 'peers 0\n' })
  expect(await get('/readyz', { method: 'HEAD' })).toMatchObject({ status: 200, text: '' })
  expect(await get('/readyz', { method: 'POST' })).toMatchObject({ status: 405 })
  expect(await get('/other')).toMatchObject({ status: 404 })
  expect(await get('/metrics?format=xml')).toMatchObject({ status: 400 })

  for (const [path, accept, isOpenMetrics] of [
    ['/metrics', '*/*', false],
    ['/metrics', 'application/openmetrics-text;version=1.0.0;q=0.5,text/plain;version=0.0.4;q=0.3,*/*;q=0.2', true],
    ['/metrics', 'text/plain;q=0.6, application/openmetrics-text;q=0.4', false],
    ['/metrics?format=prometheus', 'application/openmetrics-text', false],
    ['/metrics?format=openmetrics', '*/*', true],
  ] as const) {
    const { type, text } = await get(path, { headers: { accept } })
    expect(text).toContain('mosaik_groups_raft_online')
    expect([type?.startsWith('application/openmetrics-text'), text.endsWith('# EOF\n')], accept).toEqual([isOpenMetrics, isOpenMetrics])
  }
})
