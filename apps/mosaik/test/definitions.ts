import { defineCell, defineMap, defineOnce, definePriorityQueue, defineSet, defineStream, defineVec } from '@mosaik/node'
import type { MapWriter, Network } from '@mosaik/node'

/**
 * The group bootstraps as soon as three members are present. Timeouts keep their long defaults, so that a busy machine
 * causes no elections.
 */
const consensus = { bootstrapDelay: '200ms', minMembers: 3 } as const

export const Prices = defineMap<string, number>('prices', undefined, { consensus, version: 2 })
export const Log = defineVec<string>('log', undefined, { consensus })
export const Tags = defineSet<string>('tags', undefined, { consensus })
export const Limits = defineCell<object>('limits', undefined, { consensus })
export const Genesis = defineOnce<string>('genesis', undefined, { consensus })
export const Jobs = definePriorityQueue<number, string, string>('jobs', undefined, { consensus, capacity: 100 })
export const Hidden = defineMap<string, string>('hidden', undefined, { consensus, secret: 'sesame' })
export const Ticks = defineStream<{ symbol: string; n: number }>('ticks', undefined, { version: 3 })

/** Opens one collection of every kind, each with different options. */
export function openShop({ collections }: Network) {
  return {
    prices: collections.writer(Prices),
    log: collections.writer(Log),
    tags: collections.writer(Tags),
    limits: collections.writer(Limits),
    genesis: collections.writer(Genesis),
    jobs: collections.writer(Jobs),
    hidden: collections.writer(Hidden),
  }
}

export async function fill({ prices, log, tags, limits, genesis, jobs, hidden }: ReturnType<typeof openShop>): Promise<void> {
  await prices.extend([['ETH', 3_200], ['BTC', 61_000], ['USD', 1]]) // prettier-ignore
  await log.extend(['started', 'configured'])
  await tags.extend(['fast', 'blue', '日本語'])
  await limits.write({ perDay: 5, since: new Date(0) })
  await genesis.write('block 0')
  await jobs.extend([[7, 'job-1', 'sweep'], [2, 'job-2', 'cook']]) // prettier-ignore
  await hidden.insert('door', 'open')
}

/** Opens the Map of docs/troubleshooting.md. */
export function pricesInDatabase(network: Network): MapWriter<string, number> {
  return network.database('shop', { consensus }).writer(defineMap<string, number>('prices'))
}
