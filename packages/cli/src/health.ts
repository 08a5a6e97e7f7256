import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { healthHandler } from '@mosaik/node'
import type { Metrics, Network } from '@mosaik/node'
import type { HostAndPort } from './values.ts'

/** A running server for `/metrics`, `/healthz` and `/readyz`. */
export interface HealthServer {
  readonly url: string
  close(): Promise<void>
}

/**
 * Serves `/metrics`, `/healthz` and `/readyz` as `healthHandler` does, but never in the OpenMetrics format. That format
 * names counters differently, which would break dashboards made for earlier releases. Prometheus asks for it by
 * default, so the server ignores the `Accept` header. `metrics` is the registry to serve, by default the network's.
 */
export async function serveHealth(at: HostAndPort, network: Network, metrics: Metrics = network.metrics): Promise<HealthServer> {
  const handle = healthHandler({ ...network, metrics })
  const server = createServer({ requestTimeout: 5_000, headersTimeout: 5_000 }, ({ method, url }, response) =>
    handle({ method, url, headers: {} }, response),
  )
  server.maxConnections = 64
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    server.listen(at.port, at.host === '' ? undefined : at.host, resolve)
  })
  const { address, port, family } = server.address() as AddressInfo
  return {
    url: `http://${family === 'IPv6' ? `[${address}]` : address}:${port}`,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  }
}
