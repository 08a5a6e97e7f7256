import {
  type Database,
  defineMap,
  definePriorityQueue,
  defineTopic,
  defineVec,
  defineWorkQueue,
  type MapWriter,
  type Network,
} from '@mosaik/node'
import { pause } from '../../pause.ts'
import { CALLS, entry, fill, key, order, pick, scatter, times } from '../inputs.ts'
import type { Rig } from '../rig.ts'
import type { Baseline, Sheet, Suite } from '../sheet.ts'
import { atOnce, inFlight } from '../work.ts'

export const DATABASE_SUITES: readonly Suite[] = [
  { name: 'many collections', n: 400, of: 'collections', run: manyCollections },
  { name: 'restart and catch-up', n: 2_000, of: 'entries; figures per entry', run: restarts },
]

type Settings = Pick<MapWriter<string, unknown>, 'set'>

const IDLE_SECONDS = 1.5

const settingsOf = (i: number): ReturnType<typeof defineMap<string, unknown>> => defineMap<string, unknown>(`settings/${scatter(i)}`)

async function manyCollections(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const dataDir = rig.directory()
  const { network, db } = await rig.replica({ dataDir })
  const definitions = times(n, settingsOf)
  let maps: Settings[] = []
  await sheet.once('Map: opening and first write', n, () => {
    maps = definitions.map((each) => db.writer(each))
    return Promise.all(maps.map((map, i) => map.set('a', order(i))))
  })
  await sheet.calls('Map: set', CALLS, (i) => maps[pick(i, n)]?.set('b', i))
  await sheet.calls('Map: set with ttl', CALLS, (i) => maps[pick(i, n)]?.set('c', i, { ttl: '1h' }))
  await sheet.eachOf('list (scans)', n, () => db.list())
  await sheet.each('text of the metrics', () => network.metrics.text())
  for (const hasCopies of [true, false]) await onClient(sheet, await rig.client(network), n, hasCopies)

  const some = n / 4
  await sheet.once('N / 4 Maps: a leased entry in each', some, () => inFlight(some, (i) => maps[i]?.set('me', 1, { lease: true })))
  await sheet.once('N / 4 Maps: a second without calls after that, per lease', IDLE_SECONDS * some, () => pause(1_000 * IDLE_SECONDS))
  await sheet.once('N / 4 queues: a worker and a job', some, () =>
    atOnce(some, async (i) => {
      const queue = db.writer(defineWorkQueue<number, number>(`mails/${i}`))
      queue.work(() => 1)
      await queue.result((await queue.add(i)).id)
    }),
  )
  await sheet.once('closing the node', n, () => network.close())
  await sheet.once('restart', n, () => rig.replica({ dataDir }))
}

async function onClient(sheet: Sheet, client: Network, n: number, hasCopies: boolean): Promise<void> {
  const db = client.database('shop')
  const name = `a client ${hasCopies ? 'with' : 'without'} copies`
  const definitions = times(n, settingsOf)
  await db.ready()
  let maps: Settings[] = []
  await sheet.once(`${name}: opening`, n, async () => {
    maps = definitions.map((each) => (hasCopies ? db.writer(each) : db.writer(each, { copy: false })))
    await db.ready()
  })
  await sheet.calls(`${name}: set`, 100, (i) => maps[pick(i, n)]?.set('b', i), { width: 1 })
  await sheet.once(`${name}: closing`, n, () => client.close())
}

interface Kind {
  write(db: Database, n: number): Promise<void>
  open(db: Database): { readonly when: { current(): Promise<unknown> } }
}

const AMap = defineMap<string, unknown>('a')
const AVec = defineVec<unknown>('a')
const APriorityQueue = definePriorityQueue<number, string, unknown>('a')
const AWorkQueue = defineWorkQueue<unknown>('a', undefined, { capacity: 1e6 })
const ATopic = defineTopic<unknown>('a')

const KINDS: Readonly<Record<string, Kind>> = {
  'Map with ttl': {
    open: (db) => db.reader(AMap),
    write(db, n) {
      const map = db.writer(AMap)
      return fill(n, entry, (entries) => map.extend(entries, { ttl: '1h' }))
    },
  },
  Vec: {
    open: (db) => db.reader(AVec),
    write(db, n) {
      const vec = db.writer(AVec)
      return fill(n, order, (orders) => vec.extend(orders))
    },
  },
  PriorityQueue: {
    open: (db) => db.reader(APriorityQueue),
    write(db, n) {
      const queue = db.writer(APriorityQueue)
      const ranked = (i: number): [number, string, unknown] => [i, key(i), order(i)]
      return fill(n, ranked, (entries) => queue.extend(entries))
    },
  },
  WorkQueue: {
    open: (db) => db.reader(AWorkQueue),
    write(db, n) {
      const queue = db.writer(AWorkQueue)
      return inFlight(n, (i) => queue.add(order(i)), 1_000)
    },
  },
  Topic: {
    open: (db) => db.reader(ATopic),
    write(db, n) {
      const topic = db.writer(ATopic)
      return inFlight(n, (i) => topic.append(order(i)), 1_000)
    },
  },
}

async function restarts(sheet: Sheet, rig: Rig, n: number): Promise<void> {
  const text = JSON.stringify(times(n, order))
  const parse: Baseline = ['JSON.parse', () => JSON.parse(text)]
  for (const [name, kind] of Object.entries(KINDS)) {
    const dataDir = rig.directory()
    let replica = await rig.replica({ dataDir })
    await kind.write(replica.db, n)
    await replica.network.close()
    await sheet.once(`${name}: restart`, n, async () => (replica = await rig.replica({ dataDir })), parse)

    const newcomers = {
      'a new replica': await rig.peer(replica.network, { replicas: 1, existing: true }),
      "a client's copy": await rig.client(replica.network),
    }
    for (const [role, network] of Object.entries(newcomers)) {
      await sheet.once(`${name}: ${role}`, n, () => kind.open(network.database('shop')).when.current(), parse)
      await network.close()
    }
    await replica.network.close()
  }
}
