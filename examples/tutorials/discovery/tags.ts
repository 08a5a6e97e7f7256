import { createNetwork } from 'mosaik'
import type { Catalog } from 'mosaik'

const listen = ['127.0.0.1:0']
await using ann = await createNetwork('tutorial', { listen })

// Bob and Eve get only Ann's address.
await using bob = await createNetwork('tutorial', { listen, bootstrap: ann.local.addresses })
await using eve = await createNetwork('tutorial', { listen, bootstrap: ann.local.addresses, discovery: { tags: 'gpu' } })

const withGpu = (catalog: Catalog) => [...catalog].filter((peer) => peer.hasTag('gpu'))
const { catalog } = bob.discovery

await catalog.until((peers) => peers.size === 2)
console.log('Bob has found Eve:', withGpu(catalog.value)[0]?.peerId === eve.local.id)

ann.discovery.addTags('gpu')
await catalog.until((peers) => withGpu(peers).length === 2)
console.log('Ann has a GPU too')

await eve.close()
await catalog.until((peers) => !peers.has(eve.local.id))
console.log('peers of Bob:', catalog.value.size)
