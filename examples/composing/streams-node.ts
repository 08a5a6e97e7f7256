import { createServer } from 'node:http'
import { createNode, healthHandler } from 'mosaik/runtime'
import { createStreams, defineStream } from 'mosaik/streams'

const node = await createNode('my-app', { streams: createStreams }, { env: true, closeOnSignal: true })
createServer(healthHandler(node)).listen(Number(process.env['HEALTH_PORT'] ?? 9090)) // /healthz, /readyz and /metrics

node.streams.produce(defineStream<number>('temperatures'))
await node.ready()
console.log('ready at', node.local.addresses[0])
