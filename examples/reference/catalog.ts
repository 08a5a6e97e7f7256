import { createNetwork } from 'mosaik'

const listen = ['127.0.0.1:0']
await using web = await createNetwork('my-app', { listen })
await using worker = await createNetwork('my-app', { listen, bootstrap: web.local.addresses, discovery: { tags: 'gpu' } })

const { catalog } = web.discovery
await catalog.until((peers) => peers.has(worker.local.id))
console.log([...catalog.value].map((peer) => peer.hasTag('gpu'))) // [ true ]
