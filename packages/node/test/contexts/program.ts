/**
 * Registers every kind of callback in the context `owner`, and triggers each from other requests, on real sockets and timers.
 * Prints the contexts that each callback has seen, and the requests whose store is still in memory.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { setImmediate as turn } from 'node:timers/promises'

const storage = new AsyncLocalStorage<{ name: string }>()
const stores: WeakRef<{ name: string }>[] = []
function request<T>(name: string, work: () => T): T {
  const store = { name }
  stores.push(new WeakRef(store))
  return storage.run(store, work)
}

const mosaik = await request('import', () => import('@mosaik/node'))
const { createTicket, mapWatch, uniqueId } = await import('@mosaik/core')
const seen: Record<string, string[]> = {}
function note<T>(callback: string, result?: T): T {
  const isInCall = mosaik.currentCall() !== undefined
  seen[callback] = [...new Set([...(seen[callback] ?? []), (storage.getStore()?.name ?? 'none') + (isInCall ? ' in a call' : '')])]
  return result as T
}

const log = (): void => note('logger')
const options = { listen: process.argv.slice(2), logger: { debug: log, info: log, warn: log, error: log } }
const nodes = await request('start', () => Promise.all([0, 1].map(() => mosaik.createNetwork('contexts', options))))
const [here, there] = nodes as [(typeof nodes)[0], (typeof nodes)[0]]
const FAST = { consensus: 'fast' } as const
const Task = mosaik.defineFunction<number, unknown>('task')
const Items = mosaik.defineStream<number>('items')
const [map, locks, jobs, topic] = request('open', () => {
  const { collections } = here
  return [
    collections.writer(mosaik.defineMap<string, number>('map', {}, FAST)),
    collections.writer(mosaik.defineLocks('locks', FAST)),
    collections.writer(mosaik.defineWorkQueue<null>('jobs', {}, FAST)),
    collections.writer(mosaik.defineTopic<null>('topic', undefined, FAST)),
  ] as const
})
const [local, remote] = request('caller', () => nodes.map((node) => node.functions.caller(Task)))
const consumer = request('consume', () => there.streams.consume(Items))
await request('first lease', async () => {
  await map.insert('leased', 1, { lease: true })
  await locks.acquire('first')
})

const { group, producer, lock, consumed } = await request('owner', async () => {
  const requireTicket = { class: uniqueId('pass'), signature: uniqueId('pass'), validate: () => note('validator', 'never' as const) }
  const machine = {
    name: 'machine',
    apply: (_: null) => note('apply', null),
    query: (_: null) => note('query', null),
    snapshot: () => null,
    install: () => {},
  }
  const joined = here.groups.join({ key: mosaik.groupKey('contexts'), machine, ...FAST })
  const implementation = async (): Promise<void> => {
    note('implementation')
    await Promise.all([joined.execute(null), jobs.add(null).then(({ id }) => jobs.result(id)), topic.append(null)])
  }
  here.functions.serve(Task, implementation, { requireTicket, require: () => note('require', true) })
  jobs.work(() => note('job'))
  mapWatch(here.discovery.catalog, ({ me }) => me).listen(() => note('watch listener'))
  const held = await locks.acquire('held')
  held.signal.addEventListener('abort', () => note('abort listener'))
  return {
    group: joined,
    producer: here.streams.produce(Items, { onlineWhen: { where: () => note('where', true) } }),
    lock: held,
    consumed: new Promise((resolve) => topic.consume('cursor', () => resolve(note('entry')))),
  }
})

await request('dial', async () => {
  for (const { discovery } of nodes) discovery.addTicket(createTicket('pass', Uint8Array.of(1)))
  await there.discovery.syncWith(here.local.addresses[0]!)
})
const tenants = ['a', 'b', 'c'].map((name) =>
  request(name, async () => {
    await Promise.all([local!.call(1), remote!.call(1), group.execute(null), group.query(null), producer.send(1), consumer.receive()])
    await map.update('count', (count = 0) => note(`update of ${name}`, count + 1))
    await jobs.result((await jobs.add(null)).id)
    await lock.release()
  }),
)
await Promise.all([...tenants, consumed])
await turn()
globalThis.gc!()
const kept = stores.flatMap((store) => store.deref()?.name ?? [])
await request('close', () => Promise.all(nodes.map((node) => node.close())))
console.log(JSON.stringify({ seen, kept }))
