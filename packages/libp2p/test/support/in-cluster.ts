/** Opens TCP, TLS, Unix, mDNS and SSDP sockets in a worker of node:cluster, and prints what the worker has asked of the primary. Run it in a network namespace. */
import { silentLogger } from '@mosaik/core'
import { systemClock } from '@mosaik/core/system'
import cluster from 'node:cluster'
import { once } from 'node:events'

if (cluster.isPrimary) {
  const worker = cluster.fork()
  const requests: unknown[] = []
  worker.process.on('internalMessage', (message: { act?: string }) => message.act === 'queryServer' && requests.push(message))
  await once(worker, 'message')
  worker.process.kill()
  console.log(JSON.stringify(requests))
} else {
  const { createEndpoint } = await import('../../src/index.ts')
  const { searchGateways } = await import('../../src/nat/upnp.ts')
  const unix = `/unix/${encodeURIComponent(process.argv[2] as string)}`
  await createEndpoint('cluster', { secret: false, listen: [0, '/ip4/127.0.0.1/tcp/0/tls', unix], mdns: true, logger: false })
  await searchGateways({ clock: systemClock, logger: silentLogger, signal: AbortSignal.timeout(100) })
  process.send?.('listening')
}
