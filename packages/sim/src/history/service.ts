import { format } from 'node:util'
import type { Logger } from '@mosaik/core'
import { fileLog, type Network, networkOn, secretKey } from '@mosaik/node'
import { VISITOR } from '../../../../apps/mosaik/src/monitor/index.ts'
import { openShop, type ShopProgram, ShopWriters, type WriteRecords } from './program.ts'
import { STORES, WriteRecord } from './record.ts'
import type { HistoryPlan, HistoryRun } from './run.ts'

export const SHOP_REPLICAS = ['a', 'b', 'c'] as const
const READY_MS = 120_000

export interface ShopReplica extends ShopProgram {
  readonly network: Network
}

/** Three replicas on disks, with the default timings. */
export class ShopService {
  readonly records: WriteRecords = {
    database: new WriteRecord(),
    collection: new WriteRecord(),
    sql: new WriteRecord(),
    ledger: new WriteRecord(),
  }
  /** The `compatibleWith` of the replicas that start from now on. */
  release: HistoryPlan['release']
  /** The replica whose disk is full. It may log errors. */
  full: string | undefined
  readonly #run: HistoryRun
  readonly #writers: ShopWriters
  /** The last process of each replica. */
  readonly #replicas = new Map<string, ShopReplica>()
  readonly #running = new Set<ShopReplica>()
  readonly #addresses = new Map<string, string>()
  #isWriting = false

  constructor(run: HistoryRun) {
    this.#run = run
    this.#writers = new ShopWriters(run, this.records)
    this.release = run.plan.release
  }

  replica(name: string): ShopReplica {
    return this.#replicas.get(name) as ShopReplica
  }

  async open(): Promise<void> {
    for (const name of SHOP_REPLICAS) await this.start(name)
    await this.ready()
    // A replay that drew other random numbers than the replicas would differ from their roots.
    await this.replica('a').sql.execute('CREATE TABLE sales (key INTEGER PRIMARY KEY, value, luck DEFAULT (random()))')
    this.#isWriting = true
    for (const replica of this.#running) this.#work(replica)
  }

  async start(name: string): Promise<void> {
    const { world, plan } = this.#run
    this.#run.log(`start ${name}`)
    // A replica keeps its address, so that the archiver finds it again.
    const address = `/ip4/127.0.0.1/udp/${3_000 + name.charCodeAt(0)}/quic-v1`
    const endpoint = await world.endpoint('shop', { label: name, address, logger: this.#logger(name), secretKey: secretKey(name) })
    const disk = world.disk(name).mount({ clock: endpoint.clock, latency: { min: 0, max: 2 } })
    const network = await networkOn(endpoint, {
      discovery: { bootstrap: [...this.#addresses.values()] },
      groups: { replicas: 3, storage: (id) => fileLog(`/data/${id}`, { disk }), ...(this.release && { compatibleWith: this.release }) },
    })
    const replica = { network, ...openShop(network, plan.logEntries) }
    this.#addresses.set(name, network.local.addresses[0] as string)
    this.#replicas.set(name, replica)
    this.#running.add(replica)
    this.#work(replica)
  }

  /** Starts the node of a `mosaik` command. */
  visitor(name: string, clockSkew: number = 0): Promise<Network> {
    const options = { label: name, logger: this.#logger(name), clockSkew, discovery: { tags: [VISITOR] } }
    return this.#run.world.node('shop', { ...options, bootstrap: [...this.#addresses.values()] })
  }

  async stop(name: string, how: 'close' | 'kill' | 'power cut'): Promise<void> {
    const { world } = this.#run
    const replica = this.replica(name)
    this.#run.log(`stop ${name}: ${how}`)
    this.#running.delete(replica)
    if (how === 'close') return await replica.network.close()
    if (how === 'kill') {
      world.crash(replica.network)
      world.disk(name).killAll()
    } else {
      world.vanish(replica.network)
      world.disk(name).cutPower()
    }
  }

  stopWriting(): void {
    this.#isWriting = false
  }

  /** Waits until all replicas are ready, and vote in every group. */
  ready(): Promise<void> {
    return this.#run.reach('service-returns', READY_MS, () => {
      const unready = SHOP_REPLICAS.find((name) => !this.replica(name).network.isReady)
      if (unready !== undefined) return `${unready} is not ready`
      for (const store of STORES) {
        const { members } = this.replica('a').stores[store].group.status()
        const voters = members.filter(({ standing, isReachable }) => standing === 'voter' && isReachable).length
        if (voters !== SHOP_REPLICAS.length) return `the ${store} has ${voters} reachable voters`
      }
      return undefined
    })
  }

  #logger(name: string): Logger {
    const run = this.#run
    const show = (...words: unknown[]): void => run.detail?.(`${name}: ${format(...words)}`)
    const error = (...words: unknown[]): void => (name === this.full ? show(...words) : run.surprise(`${name} logged: ${format(...words)}`))
    return { debug() {}, info: show, warn: show, error }
  }

  #work(replica: ShopReplica): void {
    const isRunning = (): boolean => this.#isWriting && this.#running.has(replica)
    for (const name of STORES) this.#writers.work(name, replica.stores[name], isRunning).catch(this.#run.surprise)
  }
}
