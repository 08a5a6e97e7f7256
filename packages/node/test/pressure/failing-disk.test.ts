import type { Disk, MosaikError } from '@mosaik/core'
import { expect, it } from 'vitest'
import { defineLocks, defineMap, defineWorkQueue, fileLog, healthFetchHandler, type Network } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

type World = ReturnType<typeof simWorld>
const Orders = defineMap<string, string>('orders')
const STORAGE = { code: 'ERR_STORAGE' }
const liveness = (node: Network): number => healthFetchHandler(node)(new Request('http://localhost/healthz')).status
const sample = (node: Network, name: string): string | undefined =>
  new RegExp(`^mosaik_${name}\\{.* (\\d+)$`, 'm').exec(node.metrics.text())?.[1]

/** Starts a node. A call to its disk fails if `fault.of` returns a code for it. */
async function start(world: World) {
  const node = await world.node('shop', { logger: false })
  const mounted = world.disk('disk').mount({ clock: world.clock })
  const fault = { of: (_call: string): string | undefined => undefined }
  const guarded = async <T>(call: string, work: () => Promise<T>): Promise<T> => {
    const code = fault.of(call)
    if (code !== undefined) throw Object.assign(new Error(code), { code })
    return work()
  }
  const disk: Disk = {
    ...mounted,
    space: async () => ({ device: 'disk', free: 500_000, size: 1_000_000 }),
    remove: (path) => guarded('remove', () => mounted.remove(path)),
    rename: (from, to) => guarded('rename', () => mounted.rename(from, to)),
    open: async (path, mode) => {
      const file = await guarded('open', () => mounted.open(path, mode))
      return { ...file, writeDurably: (at, bytes) => guarded('write', () => file.writeDurably(at, bytes)) }
    },
  }
  const options = () => ({ storage: fileLog('/log', { disk, segmentBytes: 4096 }), retention: { entries: 4, resubmitBytes: 0 } })
  return { node, fault, options }
}

/** Starts a node with one order, and fails its next write with `code`. */
async function failed(world: World, code: string) {
  const started = await start(world)
  const orders = started.node.collections.writer(Orders, started.options())
  await world.run(orders.insert('1', 'tea'))
  await world.run(started.node.ready())
  started.fault.of = (call) => (call === 'write' ? code : undefined)
  await expect(world.run(orders.insert('2', 'rice'))).rejects.toMatchObject(STORAGE)
  return { ...started, orders }
}

it.each([
  ['ENOSPC', 200],
  ['EIO', 503],
])('a lasting %s is reported, /healthz gives %d, and the handle works afterwards', async (code, status) => {
  await using world = simWorld({ seed: code })
  const { node, fault, orders } = await failed(world, code)
  const health = (): unknown[] => [liveness(node), sample(node, 'network_ready'), sample(node, 'groups_failed')]
  expect(health()).toEqual([200, '0', '1'])
  await world.run('100s')
  expect(health()).toEqual([status, '0', '1'])
  expect(['store_failures', 'disk_free_bytes', 'raft_online'].map((name) => sample(node, `groups_${name}`))).toEqual(['8', '500000', '0'])
  expect(node.whyNotReady().join()).toContain(code)
  await expect(orders.insert('2', 'rice')).rejects.toThrow(code)
  fault.of = () => undefined
  await world.run(node.ready())
  await world.run(orders.insert('3', 'salt'))
  expect([...orders.values()].sort()).toEqual(['salt', 'tea'])
  expect(health()).toEqual([200, '1', undefined])
})

it.each(['the same', 'a new'])('a failed collection that is opened again with %s store works at once', async (which) => {
  await using world = simWorld({ seed: which })
  const { node, fault, orders, options } = await failed(world, 'ENOSPC')
  fault.of = () => undefined
  const again = node.collections.writer(Orders, which === 'a new' ? options() : {})
  await world.run(again.insert('3', 'salt'))
  expect([again.size, orders.size]).toEqual([2, which === 'a new' ? 1 : 2])
})

it('a store that has lost its files is not reopened as an empty one', async () => {
  await using world = simWorld({ seed: 'emptied' })
  const { node, fault } = await failed(world, 'EIO')
  fault.of = () => undefined
  for (const path of world.disk('disk').paths()) world.disk('disk').put(path, undefined)
  await expect(world.run(node.ready())).rejects.toThrow('was empty')
})

it('/healthz fails for a store that has ended while it ran, but not for that of another owner', async () => {
  await using world = simWorld({ seed: 'ended' })
  const { node, options } = await failed(world, 'ENOENT')
  const other = await world.node('other', { logger: false })
  await world.run('1s')
  await expect(world.run(other.collections.writer(Orders, options()).when.online())).rejects.toThrow('belongs to')
  expect([node, other].flatMap((each) => [liveness(each), sample(each, 'groups_failed')])).toEqual([503, '1', 200, '1'])
})

it('a worker continues after a full disk, at the start and during a job', { tags: ['slow'] }, async () => {
  await using world = simWorld({ seed: 'worker' })
  const { node, fault, options } = await start(world)
  fault.of = () => 'ENOSPC'
  const queue = node.collections.writer(defineWorkQueue<string>('mail'), options())
  const done: string[] = []
  queue.work(({ data }) => {
    if (done.push(data) === 2) fault.of = () => 'ENOSPC'
  })
  for (const jobs of [['a', 'b'], ['c']]) {
    await world.run('20s')
    expect(node.isReady).toBe(false)
    fault.of = () => undefined
    await world.run(node.ready())
    for (const job of jobs) await world.run(queue.add(job))
  }
  await world.run('40s')
  expect(done.filter((job) => job !== 'b')).toEqual(['a', 'c'])
})

it.each([
  ['open', 3],
  ['rename', 3],
  ['remove', Infinity],
])('no write fails if %s finds a file busy %d times', async (busy, times) => {
  await using world = simWorld({ seed: busy })
  const { node, fault, options } = await start(world)
  let count = 0
  fault.of = (call) => (call === busy && count++ < times ? 'EPERM' : undefined)
  const orders = node.collections.writer(Orders, options())
  for (let i = 0; i < 40; i++) {
    await world.run(orders.insert('1', 'x'.repeat(1000)))
    await world.run('500ms')
  }
  expect(count).toBeGreaterThan(3)
  expect(sample(node, 'groups_store_failures')).toBeUndefined()
})

it('a request for a lock outlasts a disk error', async () => {
  await using world = simWorld({ seed: 'lock' })
  const { node, options } = await start(world)
  const locks = node.collections.writer(defineLocks('locks'), options())
  await world.run(node.ready())
  world.disk('disk').plan({ call: 1, error: 'EIO' })
  await world.run(locks.acquire('report', { timeout: '1m' }))
  expect(sample(node, 'groups_store_failures')).toBe('1')
})

it('a request for a lock reports no lost lease while the disk is full', async () => {
  await using world = simWorld({ seed: 'waiting' })
  const { node, fault, options } = await start(world)
  const locks = node.collections.writer(defineLocks('locks'), options())
  await world.run(node.ready())
  fault.of = () => 'ENOSPC'
  const granted = locks.acquire('report')
  await world.run('5s')
  fault.of = () => undefined
  await world.run(granted)
  expect(sample(node, 'collections_leases_lost')).toBeUndefined()
})

it.each(['job', 'lock'])('a %s that is newer than the snapshot ends with its lease when the store is reopened', async (kind) => {
  await using world = simWorld({ seed: 'rewound' })
  const { node, options } = await start(world)
  const definition = kind === 'job' ? defineWorkQueue('mail') : defineLocks('locks')
  const handle = node.collections.writer(definition, { ...options(), retention: { entries: 16 } })
  const signals: AbortSignal[] = []
  if (kind === 'job') handle.work(({ signal }) => new Promise(() => signals.push(signal)), { concurrency: 40 })
  const take = (name: string) => (kind === 'job' ? handle.add(name) : handle.acquire(name).then(({ signal }) => signals.push(signal)))
  for (let i = 0; i < 40; i++) {
    if (i === 39) await world.run('2s') // for the snapshot
    await world.run(take(String(i)))
  }
  await world.run('100ms')
  world.disk('disk').plan({ call: 1, error: 'EIO' })
  await world.run('4s')
  expect(signals[39]?.reason).toMatchObject({ code: 'ERR_LEASE_LOST', message: expect.stringContaining('disk error') })
})

it.each(['database', 'standalone'])('a %s Map shows no earlier state while its store is reopened', async (form) => {
  await using world = simWorld({ seed: form })
  const { node, options } = await start(world)
  const orders = form === 'database' ? node.database('shop', options()).writer(Orders) : node.collections.writer(Orders, options())
  for (let i = 0; i < 3; i++) await world.run(orders.insert(String(i), 'tea'))
  const [read, heard, watched] = [new Set<unknown>(), new Set<number>(), [] as unknown[]]
  orders.group.position.listen(() => {
    try {
      read.add(orders.size)
    } catch (error) {
      read.add((error as MosaikError).code)
    }
  })
  orders.listen(() => heard.add(orders.size))
  void (async () => {
    for await (const { type, entries } of orders.watch()) watched.push([type, entries.length])
  })()
  world.disk('disk').plan({ call: 1, error: 'EIO' })
  await expect(world.run(orders.insert('0', 'rice'))).rejects.toMatchObject(STORAGE)
  await world.run('10s')
  expect([...read]).toEqual(['ERR_OFFLINE', 3])
  expect([...heard]).toEqual([3])
  expect(watched).toEqual([
    ['reset', 3],
    ['reset', 3],
  ])
})
