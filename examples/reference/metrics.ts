import { createNetwork, defineMap, healthFetchHandler } from 'mosaik'

await using network = await createNetwork('my-app', { listen: [] })
await network.database('shop').writer(defineMap<string, number>('stock')).set('tea', 5)

const response = healthFetchHandler(network)(new Request('http://localhost/metrics'))
const lines = (await response.text()).split('\n')
console.log(lines.find((line) => line.startsWith('mosaik_collections_map_size')))
