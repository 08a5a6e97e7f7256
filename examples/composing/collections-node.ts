import { createServer } from 'node:http'
import { createCollections, defineMap, openDatabase } from 'mosaik/collections'
import { createGroups } from 'mosaik/raft'
import { createNode, healthHandler } from 'mosaik/runtime'

const layers = { groups: createGroups, collections: createCollections }
const node = await createNode('my-app', layers, { env: true, closeOnSignal: true })
createServer(healthHandler(node)).listen(Number(process.env['HEALTH_PORT'] ?? 9090))

const stock = openDatabase(node.collections, 'shop').writer(defineMap<string, number>('stock'))
await node.ready()
await stock.set('tea', 5)
console.log('ready at', node.local.addresses[0])
