import { format } from 'node:util'
import type { Logger } from '@mosaik/core'
import { type Database, fileLog, type Network, networkOn, secretKey } from '@mosaik/node'
import { reportsContradiction } from '../contradictions.ts'
import type { RestoreRun } from './run.ts'

export const REPLICAS = ['a', 'b', 'c'] as const
const READY_MS = 120_000
/** Time for which a message must ask for `recover()` before the operator calls it, ms. */
const PATIENCE_MS = 30_000

export interface ServiceNode {
  readonly network: Network
  readonly db: Database
  /** The warnings that the group contradicts this node. */
  readonly contradictions: readonly string[]
}

/** Three replicas of a database on volumes, and its client. All have the default timings. */
export class RestoredService {
  readonly running: Map<string, ServiceNode> = new Map()
  /** Whether a majority of the volumes has been restored, so that a node may find itself contradicted. */
  isRewritten = false
  readonly #run: RestoreRun
  /** The nodes that reach no other. */
  readonly #cutOff = new Map<string, () => void>()

  constructor(run: RestoreRun) {
    this.#run = run
  }

  /** A replica that runs, and is not cut off. */
  get reachable(): ServiceNode {
    return this.running.get(REPLICAS.find((name) => this.running.has(name) && !this.#cutOff.has(name)) as string) as ServiceNode
  }

  /** Starts a replica, or the client if `name` is not that of a replica. */
  async start(name: string): Promise<ServiceNode> {
    const { world, plan } = this.#run
    const contradictions: string[] = []
    this.#run.log(`start ${name}`)
    const isReplica = REPLICAS.some((each) => each === name)
    const endpoint = await world.endpoint('shop', { label: name, logger: this.#logger(name, contradictions), secretKey: secretKey(name) })
    const disk = world.disk(name).mount({ clock: endpoint.clock, latency: { min: 0, max: 2 } })
    const network = await networkOn(endpoint, {
      discovery: { bootstrap: [...this.running.values()].flatMap((other) => other.network.local.addresses) },
      groups: isReplica ? { replicas: 3, storage: (id) => fileLog(`/data/${id}`, { disk }) } : { client: true },
    })
    const node = { network, db: network.database('shop', isReplica ? { retention: { entries: plan.logEntries } } : {}), contradictions }
    this.running.set(name, node)
    return node
  }

  async stop(name: string, how: 'close' | 'kill' | 'power cut'): Promise<void> {
    const { world } = this.#run
    const { network } = this.running.get(name) as ServiceNode
    this.#run.log(`stop ${name}: ${how}`)
    if (how === 'close') await network.close()
    this.running.delete(name)
    world.vanish(network)
    if (how === 'power cut') world.disk(name).cutPower()
    else world.disk(name).killAll()
  }

  /** Separates a node from all others, also from those that start later. */
  cutOff(name: string): void {
    this.#run.log(`cut off ${name}`)
    this.#cutOff.set(name, this.#run.world.partition((this.running.get(name) as ServiceNode).network))
  }

  /** Starts a replica, or ends its separation. */
  async bringBack(name: string): Promise<void> {
    const heal = this.#cutOff.get(name)
    if (heal === undefined) return void (await this.start(name))
    this.#run.log(`connect ${name}`)
    this.#cutOff.delete(name)
    heal()
  }

  /** Copies a volume at one instant. Returns the function that returns it to that copy. */
  copy(name: string): () => void {
    const disk = this.#run.world.disk(name)
    const copy = disk.copy()
    return () => {
      this.#run.log(`restore the volume of ${name}`)
      for (const path of disk.paths()) disk.put(path, undefined)
      for (const path of copy.paths()) disk.put(path, copy.read(path))
    }
  }

  /** Waits until all nodes that are not cut off are ready. */
  async ready(): Promise<void> {
    const run = this.#run
    const nodes = [...this.running].filter(([name]) => !this.#cutOff.has(name))
    const missing = (): string | undefined => {
      const [name, node] = nodes.find(([, { network, db }]) => !network.isReady || !db.isOnline) ?? []
      return node && `${name} is not ready: ${node.db.group.status().missing}`
    }
    await run.until(() => missing() === undefined, PATIENCE_MS)
    // Restored voters that rejoin as new members can take the majority with them.
    const stopped = nodes.find(([name, { db }]) => name !== 'client' && db.group.status().missing?.includes('recover()'))
    if (stopped !== undefined && this.isRewritten) {
      run.log(`recover() at ${stopped[0]}`)
      run.count('recoveries that a message has asked for')
      await stopped[1].db.group.recover()
    }
    await run.reach('service-returns', READY_MS, missing)
  }

  #logger(name: string, contradictions: string[]): Logger {
    const run = this.#run
    const show = (...words: unknown[]): void => run.detail?.(`${name}: ${format(...words)}`)
    const warn = (...words: unknown[]): void => {
      const text = format(...words)
      show(text)
      if (!reportsContradiction(text)) return
      contradictions.push(text)
      if (!this.isRewritten) run.violate('clients-start-again', `${name} warns, although the group has lost nothing: ${text}`)
    }
    return { debug() {}, info: show, warn, error: (...words) => run.surprise(`${name} logged: ${format(...words)}`) }
  }
}
