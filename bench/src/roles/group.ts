import { createMetrics, createNetwork, fileLog, groupKey, secretKey } from '@mosaik/node'
import type { Group, JoinOptions, Metrics, Network } from '@mosaik/node'
import type { CallOptions } from '@mosaik/raft'
import { LISTEN } from '../listen.ts'
import { collectGarbage } from './garbage.ts'
import { serveLoads } from './load.ts'
import type { Load } from './load.ts'
import { metricSum } from './metrics.ts'
import { cpuSeconds, now, readyMade, tell } from './role.ts'
import { stateMachine } from './state.ts'
import type { State } from './state.ts'

export interface GroupOptions {
  readonly bootstrap: readonly string[]
  /** Listen addresses. Default: QUIC and TLS on loopback. */
  readonly listen?: readonly string[]
  readonly secretKey?: string
  /** Directory of the log. Default: the log is in memory. */
  readonly directory?: string
  /** Default: the preset `fast`, with `minMembers: 3`. */
  readonly consensus?: JoinOptions['consensus']
  readonly retention?: JoinOptions['retention']
  /** How many groups the node is in. Default 1. */
  readonly groups?: number
  /** Whether the member writes once at its start, and reports when that write is acknowledged. */
  readonly writes?: boolean
}

type Bytes = Group<Uint8Array, null, number, number>

type Order =
  | { readonly type: 'where' }
  | { readonly type: 'reach'; readonly index: number }
  | { readonly type: 'grow'; readonly bytes: number }
  /**
   * With `collects`, a garbage collection runs first. Avoid that before a measurement, because V8 continues the work
   * for a while.
   */
  | { readonly type: 'usage'; readonly collects: boolean }
  | { readonly type: 'leave' }

const MEMBERS = 3
/** Size of a thousand instructions of the order book. */
const BATCH_BYTES = 27_000
const TIMEOUT_MS = 5_000
const SHARED_SIGNAL = new AbortController().signal

const CALL_OPTIONS: Readonly<Record<NonNullable<Load['options']> | 'none', () => CallOptions | undefined>> = {
  none: () => undefined,
  timeout: () => ({ timeout: TIMEOUT_MS }),
  'shared signal': () => ({ signal: SHARED_SIGNAL }),
  'own signal': () => ({ signal: AbortSignal.timeout(TIMEOUT_MS) }),
  // The baseline of 'own signal': it pays for creating the signal, which is Node's cost.
  'unused signal': () => void AbortSignal.timeout(TIMEOUT_MS),
}

/** Runs a member of one or more groups of three. Their state is a counter, plus bulk data on request. */
export async function run(options: GroupOptions): Promise<void> {
  const { bootstrap, listen = LISTEN } = options
  const metrics = createMetrics()
  const network = await createNetwork('bench', {
    listen,
    metrics,
    discovery: { bootstrap },
    ...(options.secretKey !== undefined && { secretKey: secretKey(options.secretKey) }),
  })
  const state: State = { count: 0, values: [] }
  const groups = Array.from({ length: options.groups ?? 1 }, (_, n) =>
    join(network, n, options, n === 0 ? state : { count: 0, values: [] }),
  )
  tell({ type: 'listening', addresses: network.local.addresses })
  serve(network, groups, metrics)
  if (options.writes === true) void groups[0]?.execute(readyMade()()).then(() => tell({ type: 'written', at: now() }))
  await Promise.all(
    groups.map(async (group) => {
      await group.members.until((members) => members.filter(({ standing }) => standing === 'voter').length >= MEMBERS)
      await group.when.leaderElected()
    }),
  )
  tell({ type: 'ready', leads: groups[0]?.isLeader === true, led: ledOf(groups).length })
}

function join(network: Network, n: number, { directory, consensus, retention }: GroupOptions, state: State): Bytes {
  return network.groups.join({
    key: groupKey(`bench ${n}`),
    consensus: consensus ?? { preset: 'fast', minMembers: MEMBERS },
    ...(retention !== undefined && { retention }),
    ...(directory !== undefined && { storage: fileLog(directory) }),
    machine: stateMachine(state),
  })
}

function serve(network: Network, groups: readonly Bytes[], metrics: Metrics): void {
  const command = readyMade()
  const batch = new Uint8Array(BATCH_BYTES)
  let driven = groups
  let turn = 0
  let options = CALL_OPTIONS.none
  const next = (): Bytes => driven[(turn = (turn + 1) % driven.length)] as Bytes
  serveLoads({
    begin: (load) => {
      options = CALL_OPTIONS[load.options ?? 'none']
      // With several groups, this process calls only those that it leads.
      driven = groups.length === 1 || ledOf(groups).length === 0 ? groups : ledOf(groups)
    },
    leads: () => groups[0]?.isLeader === true,
    write: () => next().execute(command(), options()),
    batch: () => next().execute(batch),
    read: () => next().query(null, options()),
    stale: () => next().query(null, { consistency: 'weak' }),
  })
  process.on('message', (order: Order) => void obey(order, network, groups[0] as Bytes, metrics))
}

const ledOf = (groups: readonly Bytes[]): readonly Bytes[] => groups.filter(({ isLeader }) => isLeader)

async function obey(order: Order, network: Network, group: Bytes, metrics: Metrics): Promise<void> {
  if (order.type === 'where') tell({ type: 'at', index: group.committed.value })
  else if (order.type === 'reach') {
    await group.position.until(({ index }) => index >= order.index)
    tell({ type: 'reached', at: now() })
  } else if (order.type === 'grow') {
    for (let bytes = 0; bytes < order.bytes; bytes += 1_048_576) await group.execute(Uint8Array.of(1))
    tell({ type: 'grown' })
  } else if (order.type === 'usage') {
    if (order.collects) collectGarbage()
    tell({ type: 'used', ...usage(metrics) })
  } else if (order.type === 'leave') {
    await network.close()
    tell({ type: 'left', at: now() })
  }
}

export interface Usage {
  readonly cpu: number
  readonly at: number
  /** Used JavaScript heap, in bytes. */
  readonly heap: number
  readonly rss: number
  readonly sentBytes: number
  readonly heartbeats: number
}

function usage(metrics: Metrics): Usage {
  const sum = (name: string): number => metricSum(metrics, `mosaik_groups_${name}`)
  const { heapUsed, rss } = process.memoryUsage()
  return { cpu: cpuSeconds(), at: now(), heap: heapUsed, rss, sentBytes: sum('bytes_sent'), heartbeats: sum('heartbeats_sent') }
}
