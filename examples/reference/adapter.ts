import { Keyv } from 'keyv'
import { createNetwork } from 'mosaik'
import { keyvStore } from 'mosaik/adapters/keyv'

await using network = await createNetwork('my-app', { listen: [] })
const cache = new Keyv({ store: keyvStore(network.database('shop'), { maxEntries: 2 }) })
await network.ready()

for (const key of ['a', 'b', 'c']) await cache.set(key, `value of ${key}`)
console.log(await cache.get('a'), await cache.get('c')) // undefined value of c: the oldest write was evicted
