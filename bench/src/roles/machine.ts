import { createNetwork, type Network, type Metrics } from '@mosaik/node'
import { cpuSeconds, tell, told } from './role.ts'

/** Returns the sum of all series of a metric, or of those that have `label`, such as `reason="crossed"`. */
function metricSum(metrics: Metrics, name: string, label = ''): number {
  const series = metrics.text().matchAll(new RegExp(`^${name}(\\{.*\\})? (\\S+)$`, 'gm'))
  return series.reduce((sum, [, labels = '', value]) => sum + (labels.includes(label) ? Number(value) : 0), 0)
}

/** Returns the bytes that the node's catalog syncs have sent. */
const syncBytes = ({ discovery }: Network): number => metricSum(discovery.endpoint.metrics, 'mosaik_discovery_sync_bytes_sent')

export interface Machine {
  readonly nodes: number
  /** Number of nodes in the whole network. */
  readonly total: number
  readonly ip: string
  readonly bootstrap: readonly string[]
}

/** The usage of all nodes in the process. `cpu` is in seconds since the start, or a share of a core while idle. */
export interface Used {
  readonly cpu: number
  readonly rss: number
  /** Bytes that catalog syncs have sent. */
  readonly bytes: number
  /** Total size of these nodes' own catalog entries, in bytes. */
  readonly entries: number
}

/** Counts of handshakes, summed over all nodes in the process. */
export interface Handshakes {
  /** Handshakes that failed, were given up or refused, or whose connection was lost. Both ends may count the same one. */
  readonly repeated: number
  /** Dials that lost to a simultaneous dial by the peer. They do not count as repeated. */
  readonly crossed: number
}

/** Runs one machine's nodes of a network that spans several machines. They start at once. */
export async function run({ nodes, total, ip, bootstrap }: Machine): Promise<void> {
  const listen = [`/ip4/${ip}/tcp/0/tls`, `/ip4/${ip}/udp/0/quic-v1`]
  const start = (known: readonly string[]): Promise<Network> =>
    createNetwork('bench', { listen, secret: false, discovery: { bootstrap: known } })
  const first = await start(bootstrap)
  const known = bootstrap.length > 0 ? bootstrap : first.local.addresses
  const networks = [first, ...(await Promise.all(Array.from({ length: nodes - 1 }, () => start(known))))]
  tell({ type: 'listening', addresses: first.local.addresses })
  await Promise.all(networks.map(({ discovery }) => discovery.catalog.until((catalog) => catalog.size === total - 1)))
  const used = (cpu: number): Used => ({
    cpu,
    rss: process.memoryUsage.rss(),
    bytes: networks.reduce((sum, node) => sum + syncBytes(node), 0),
    entries: networks.reduce((sum, { discovery }) => sum + discovery.exportMe().length, 0),
  })
  tell({ type: 'full', ...used(cpuSeconds()) })
  await told('count')
  tell({ type: 'counted', ...handshakes(networks) })
  for (;;) {
    const { ms } = await told<{ ms: number }>('idle')
    const before = cpuSeconds()
    await new Promise((resolve) => setTimeout(resolve, ms))
    tell({ type: 'idled', ...used((cpuSeconds() - before) / (ms / 1_000)) })
  }
}

function handshakes(networks: readonly Network[]): Handshakes {
  const sum = (name: string, label?: string): number =>
    networks.reduce((total, { discovery }) => total + metricSum(discovery.endpoint.metrics, `mosaik_network_${name}`, label), 0)
  const crossed = sum('dials_abandoned', 'reason="crossed"')
  return {
    repeated: sum('dials_failed') + sum('dials_abandoned') - crossed + sum('connections_refused') + sum('connections_lost'),
    crossed,
  }
}
