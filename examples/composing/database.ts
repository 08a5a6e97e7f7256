import { createCollections, defineMap, openDatabase } from 'mosaik/collections'
import { createDiscovery } from 'mosaik/discovery'
import { createEndpoint } from 'mosaik/libp2p'
import { createGroups } from 'mosaik/raft'

await using endpoint = await createEndpoint('my-app', { listen: ['127.0.0.1:0'] })
await using discovery = await createDiscovery(endpoint)
await using groups = createGroups(discovery)
await using collections = createCollections(groups)

const stock = openDatabase(collections, 'shop').writer(defineMap<string, number>('stock'))
await stock.set('tea', 5)
console.log(stock.get('tea'))
