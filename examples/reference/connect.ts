import { createNetwork } from 'mosaik'

const secret = crypto.randomUUID() // in production: the same MOSAIK_NETWORK_SECRET on every node

await using server = await createNetwork('my-app', { secret, listen: ['127.0.0.1:0'] })
await using script = await createNetwork('my-app', { secret, listen: [], bootstrap: server.local.addresses }) // only dials

await script.discovery.catalog.until((peers) => peers.has(server.local.id))
console.log('connected') // connected
