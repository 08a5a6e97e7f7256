import { createCollections } from '@mosaik/collections'
import { createDiscovery } from '@mosaik/discovery'
import { createFunctions } from '@mosaik/functions'
import { createEndpoint } from '@mosaik/libp2p'
import { createGroups } from '@mosaik/raft'
import { createStreams } from '@mosaik/streams'

await using endpoint = await createEndpoint('my-app', { listen: ['127.0.0.1:0'] }) // an identity, connections, gossip
await using discovery = await createDiscovery(endpoint, { bootstrap: process.argv.slice(2) }) // finds the other nodes
await using streams = createStreams(discovery) // typed data from producers to consumers
await using groups = createGroups(discovery) // replicated state machines
await using collections = createCollections(groups) // Map, Locks, WorkQueue and the other kinds
await using functions = createFunctions(discovery) // calls; closes first, because implementations may use the others

console.log(discovery.me.peerId === endpoint.id)
