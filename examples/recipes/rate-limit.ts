import { createNetwork, defineMap } from 'mosaik'

await using network = await createNetwork('tutorial', { listen: [] })
const db = network.database('shop')
// The limit on entries keeps a flood of new keys from filling the memory.
const requests = db.writer(defineMap<string, number>('requests', undefined, { maxEntries: 50_000 }))
await network.ready()

const LIMIT = 2

async function isAllowed(customer: string): Promise<boolean> {
  // Counters do not expire on a replica that is cut off, so only one that is online trusts its own.
  if (requests.isOnline && (requests.get(customer) ?? 0) >= LIMIT) return false // a flood costs no writes
  try {
    const { result: count } = await requests.increment(customer, 1, { ttl: '1m', timeout: '1s' })
    return count <= LIMIT
  } catch (error) {
    console.warn('the rate limit is unavailable, so this request passes', error)
    return true
  }
}

for (const customer of ['ann', 'ann', 'ann', 'bob']) console.log(customer, await isAllowed(customer))

// Prints:
// ann true
// ann true
// ann false
// bob true
