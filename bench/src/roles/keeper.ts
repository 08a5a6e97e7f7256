import {
  createNetwork,
  defineMap,
  type Group,
  type Network,
  defineLocks,
  defineTopic,
  defineWorkQueue,
  type CollectionOptions,
  type Committed,
} from '@mosaik/node'
import { LISTEN } from '../listen.ts'
import { entryOf, jobOf, KEPT_BYTES, KEPT_JOBS, numberOf, serveDeliveries, WORKER_CONCURRENCY, type Job } from './deliveries.ts'
import { keyOf, rounds, valueOf } from './entries.ts'
import { serveHolders } from './holders.ts'
import { type Calls, serveLoads } from './load.ts'
import { tell } from './role.ts'

const OPTIONS = { consensus: { preset: 'fast', minMembers: 3 } } as const

const KEY = keyOf(0)

/** Mosaik's sides of the table "Coordination". Each function opens a collection on one of three members. */
const coordinated = {
  WorkQueue(network: Network, options: CollectionOptions) {
    const queue = network.collections.writer(
      defineWorkQueue<Job>('bench.jobs', undefined, { ...options, retention: { entries: KEPT_JOBS } }),
    )
    const calls = serveDeliveries({
      send: (n) => queue.add(jobOf(n)),
      receive: (handle) => queue.work(async ({ data }) => handle(data.n, data.sentAt), { concurrency: WORKER_CONCURRENCY }),
      unfinished() {
        const { waiting, delayed, active, failed } = queue.counts
        return waiting + delayed + active + failed
      },
    })
    return { group: queue.group, calls }
  },
  Topic(network: Network, options: CollectionOptions) {
    const topic = network.collections.writer(
      defineTopic<Uint8Array>('bench.topic', undefined, { ...options, retention: { bytes: KEPT_BYTES } }),
    )
    const calls = serveDeliveries({
      send: (n) => topic.append(entryOf(n)),
      receive: (handle) => topic.consume('bench', ({ value }) => handle(numberOf(value))),
    })
    return { group: topic.group, calls }
  },
  Locks(network: Network, options: CollectionOptions) {
    const locks = network.collections.writer(defineLocks('bench.locks', options))
    serveHolders((lock) => locks.acquire(lock))
    return { group: locks.group, calls: { write: async () => await (await locks.acquire(KEY)).release() } }
  },
  increments(network: Network, options: CollectionOptions) {
    const map = network.collections.writer(defineMap<string, number>('bench.counter', undefined, options))
    return { group: map.group, calls: counting(() => map.increment(KEY), 0) }
  },
  /** Writes the same numbers to the same key as `increments`. */
  inserts(network: Network, options: CollectionOptions) {
    const map = network.collections.writer(defineMap<string, number>('bench.numbers', undefined, options))
    return { group: map.group, calls: counting((n) => map.insert(KEY, n), 1) }
  },
}

/** Checks the result of every write: the `n`th write must return `n - lag`. */
function counting(write: (n: number) => Promise<Committed<number | undefined>>, lag: number): Calls {
  let written = 0
  return {
    async write() {
      const n = (written += 1)
      const { result = 0 } = await write(n)
      if (result !== n - lag) throw new Error(`write number ${n} returned ${result} instead of ${n - lag}`)
    },
  }
}

export type StoreName = 'Map' | keyof typeof coordinated

/** One of three nodes that keep a collection. */
export async function run({ bootstrap, store }: { bootstrap: readonly string[]; store: StoreName }): Promise<void> {
  const network = await createNetwork('bench', { listen: LISTEN, discovery: { bootstrap } })
  const { group, calls } = store === 'Map' ? mapStore(network) : coordinated[store](network, OPTIONS)
  tell({ type: 'listening', addresses: network.local.addresses })
  serveLoads({ leads: () => group.isLeader, write: () => calls.write() })
  await group.members.until((members) => members.filter(({ standing }) => standing === 'voter').length >= OPTIONS.consensus.minMembers)
  await group.when.leaderElected()
  tell({ type: 'ready', leads: group.isLeader })
}

function mapStore({ collections }: Network): {
  group: Pick<Group<never, never, never, never>, 'members' | 'when' | 'isLeader'>
  calls: Calls
} {
  const map = collections.writer(defineMap<string, string>('bench', undefined, OPTIONS))
  const next = rounds((n) => [keyOf(n), valueOf(n)] as const)
  return { group: map.group, calls: { write: () => map.insert(...next()) } }
}
