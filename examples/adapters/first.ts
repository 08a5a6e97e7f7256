import { Keyv } from 'keyv'
import { createNetwork } from 'mosaik'
import { keyvStore } from 'mosaik/adapters/keyv'

await using network = await createNetwork('adapters', { zeroConfig: 'machine' })
const db = network.database('shop')
const cache = new Keyv({ store: keyvStore(db) })
await network.ready() // create the adapters before this line, and serve requests after it

await cache.set('greeting', 'hello', 60_000)
console.log(await cache.get('greeting')) // hello
