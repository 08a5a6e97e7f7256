/** Whole nodes in the simulated world that give no option unless a test does. */
import { format } from 'node:util'
import { defineMap, fileLog, groupKey, networkOn, secretKey, type Network, type NetworkOptions } from '../../src/index.ts'
import { simWorld } from '../../src/testing/index.ts'

export const Orders = defineMap<string, number>('orders')

export function ledgerOf(network: Network, options: object = {}, machine: object = {}) {
  let items: string[] = []
  const ledger = {
    name: 'ledger',
    apply: (item: string) => items.push(item),
    query: (_: null) => [...items],
    snapshot: () => [...items],
    install: (saved: string[]) => void (items = [...saved]),
  }
  return network.groups.join({ key: groupKey('books'), machine: { ...ledger, ...machine }, ...options })
}

export const ordersOf = (network: Network, options: object = {}) => network.database('shop', options).writer(Orders)

/** Resolves with `ok`, or with the code of the call's error. */
export const outcome = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'ok',
    (error) => error.code,
  )

export function story(play: (pods: Pods) => Promise<void>, options: object = {}): () => Promise<void> {
  return async () => {
    await using world = simWorld({ seed: 1, traceLines: 0, ...options })
    await world.run(() => play(podsIn(world)), { within: '6h' })
  }
}

export type Pods = ReturnType<typeof podsIn>

interface PodOptions extends Pick<NetworkOptions, 'replicas' | 'quorum' | 'existing' | 'client'> {
  /** Keeps the node's key and its stores, as a data directory does. */
  readonly volume?: string
  /** Keeps only the key. */
  readonly identity?: string
  readonly network?: string
  readonly secret?: string
  readonly address?: string
  /** Replaces the addresses of the peers. */
  readonly bootstrap?: string[]
  /** The addresses of each DNS name. */
  readonly names?: Record<string, string[]>
}

function podsIn(world: ReturnType<typeof simWorld>) {
  const volumes = new Map<Network, string>()
  const warnings: string[] = []
  const warn = (...parts: unknown[]): void => void warnings.push(format(...parts))
  const logger = { debug() {}, info() {}, warn, error: warn }
  const sleep = (ms: number) => new Promise<void>((resolve) => void world.clock.after(ms, resolve))

  /** Starts a node whose `bootstrap` lists `peers`. */
  async function start(peers: readonly Network[] = [], given: PodOptions = {}): Promise<Network> {
    const { volume, identity = volume, network = 'shop', secret, address, names, bootstrap, ...options } = given
    const endpoint = await world.endpoint(network, {
      logger,
      ...(address && { address }),
      ...(secret && { secret }),
      ...(identity && { secretKey: secretKey(identity) }),
    })
    const storage = (id: string) => fileLog(`/data/${id}`, { disk: world.disk(volume as string).mount() })
    const node = await networkOn(names ? Object.assign(endpoint, { resolve: async (name: string) => names[name] ?? [] }) : endpoint, {
      discovery: { bootstrap: bootstrap ?? peers.flatMap((peer) => peer.local.addresses) },
      ...(volume && { groups: { storage } }),
      ...options,
    })
    if (volume) volumes.set(node, volume)
    return node
  }

  /** Starts `count` nodes beside `peers`, each with `open`. With `volume`, the nodes get that name with their number. */
  async function add<T>(count: number, open: (node: Network) => T, options: PodOptions = {}, peers: readonly Network[] = []) {
    const [nodes, handles]: [Network[], T[]] = [[], []]
    for (let i = 0; i < count; i++) {
      nodes[i] = await start([...peers, ...nodes], { ...options, ...(options.volume && { volume: `${options.volume}${i}` }) })
      handles[i] = open(nodes[i]!)
    }
    return { nodes, handles }
  }

  function kill(...nodes: Network[]): void {
    for (const node of nodes) {
      world.crash(node.discovery.endpoint)
      if (volumes.has(node)) world.disk(volumes.get(node)!).killAll()
    }
  }

  /** Ends nodes together with their machines, so that their peers hear nothing. */
  function vanish(...nodes: Network[]): void {
    for (const node of nodes) world.vanish(node.discovery.endpoint)
    kill(...nodes)
  }

  async function stop(...nodes: Network[]): Promise<void> {
    const endpoints = nodes.map((node) => node.discovery.endpoint)
    await Promise.all(nodes.map((node) => node.close()))
    for (const endpoint of endpoints) world.crash(endpoint)
    for (const node of nodes) if (volumes.has(node)) world.disk(volumes.get(node)!).killAll()
  }

  /** Resolves with whether the condition has held within that time. */
  async function within(ms: number, condition: () => boolean): Promise<boolean> {
    for (const end = world.now + ms; !condition(); await sleep(250)) if (world.now >= end) return false
    return true
  }

  const areReady = (nodes: readonly Network[], ms = 60_000) => within(ms, () => nodes.every(({ isReady }) => isReady))
  const cut = (side: readonly Network[], others: readonly Network[]) =>
    world.partition(...([side, others].map((nodes) => nodes.map((node) => node.discovery.endpoint)) as [never, never]))
  return { world, warnings, sleep, start, add, kill, vanish, stop, within, areReady, cut }
}
