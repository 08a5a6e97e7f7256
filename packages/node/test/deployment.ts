/** The deployment that the manual recommends, in the simulated world. It is the default fixture for tests of databases. */
import type { Endpoint } from '@mosaik/core'
import type { SimDisk } from '@mosaik/core/testing'
import { strictLogger } from '../../../tools/test/strict-logger.ts'
import { CONTAINERS, type Role } from '../../../examples/service/test/manifests.ts'
import * as mosaik from '../src/index.ts'
import type { Database, DatabaseOptions, Network } from '../src/index.ts'
import { memoryLimits } from '../../collections/src/host/memory-limits.ts'
import { memoryLimitOf } from '../../runtime/src/memory-size.ts'
import { type SimWorld, simWorld } from '../src/testing/index.ts'

/** What a pod uses of a release. */
export type Library = Pick<typeof mosaik, 'networkOn' | 'fileLog' | 'defineMap' | 'defineTopic' | 'defineWorkQueue'>

export interface DeploymentOptions {
  /** The release that the pods start with. Default: this one. */
  readonly library?: Library
  /** Size of each replica's volume in bytes, as in the StatefulSet. Without it, the replicas keep the data in memory. */
  readonly volume?: number
  /** The replicas' limit in bytes, in place of the manifests' 96 MiB. Filling those takes 10 s, which is for the campaign. */
  readonly memoryLimit?: number | undefined
  /** The replicas' options for the database. */
  readonly database?: DatabaseOptions
}

export interface Pod {
  readonly role: Role
  /** A replica with a volume keeps its name in a release. */
  readonly name: string
  readonly network: Network
  readonly endpoint: Endpoint
  readonly db: Database
  readonly volume: SimDisk | undefined
}

/** Plays a story once three replicas, two web pods and two workers are ready. */
export async function inDeployment<T>(story: (shop: Deployment) => Promise<T>, options: DeploymentOptions = {}): Promise<T> {
  await using world = simWorld({ seed: 1 })
  const shop = new Deployment(world, options)
  const play = async (): Promise<T> => {
    for (const role of ['replica', 'replica', 'replica', 'web', 'web', 'worker', 'worker'] as const) await shop.start(role)
    await shop.ready()
    return await story(shop)
  }
  return await world.run(play, { within: '1h' })
}

/**
 * The replicas open no collection, like `mosaik serve shop`. All clients copy the Map `orders`, and use the queue `mails`
 * without a copy. The workers run its jobs, and consume the Topic `events`. Each pod has the memory of the example's manifests.
 */
export class Deployment {
  readonly world: SimWorld
  readonly pods: Set<Pod> = new Set()
  /** The order of each run of a job, and of each delivered event, or `missing ID` if the worker's copy lacked it. */
  readonly handled: { readonly mails: string[]; readonly events: string[] } = { mails: [], events: [] }
  /** The release of the pods that start from now on. */
  library: Library
  readonly #options: DeploymentOptions
  readonly #stores = new Map<Pod, (id: string) => Promise<unknown>>()
  #started = 0
  #orders = 0

  constructor(world: SimWorld, options: DeploymentOptions) {
    this.world = world
    this.#options = options
    this.library = options.library ?? mosaik
  }

  /** The replicas, with the leader first. */
  get replicas(): Pod[] {
    return this.#podsOf('replica').sort((a, b) => Number(b.db.group.isLeader) - Number(a.db.group.isLeader))
  }
  get web(): Pod[] {
    return this.#podsOf('web')
  }
  get workers(): Pod[] {
    return this.#podsOf('worker')
  }

  async start(role: Role, name: string = `${role}-${++this.#started}`): Promise<Pod> {
    const { world, library } = this
    const { volume: size, database, memoryLimit = memoryLimitFor(role) } = role === 'replica' ? this.#options : {}
    const volume = size === undefined ? undefined : world.disk(name)
    if (size !== undefined) volume?.shape({ size })
    const disk = volume?.mount({ clock: world.clock })
    const endpoint = await world.endpoint('shop', { logger: strictLogger, secretKey: mosaik.secretKey(`key of ${name}`) })
    const options: Parameters<Library['networkOn']>[1] = {
      discovery: { bootstrap: this.replicas.flatMap(({ endpoint }) => endpoint.addresses) },
      groups: {
        ...(role === 'replica' ? { replicas: 3 } : { client: true }),
        ...(disk && { storage: (id) => library.fileLog(`/${id}`, { disk, segmentBytes: 65_536 }) }),
      },
      memoryLimit,
    }
    const network = await library.networkOn(endpoint, options)
    const pod = { role, name, network, endpoint, db: network.database('shop', database), volume }
    this.pods.add(pod)
    if (role !== 'replica') this.#runApplication(pod)
    return pod
  }

  /** Resolves when all pods are ready, and the replicas vote. */
  async ready(): Promise<void> {
    for (const { db } of this.pods) await db.ready()
    for (const { db } of this.replicas)
      await db.group.members.until((all) => all.filter(({ standing }) => standing === 'voter').length >= 3)
  }

  async stop(pod: Pod): Promise<void> {
    this.pods.delete(pod)
    await pod.network.close()
  }

  kill(pod: Pod): void {
    this.pods.delete(pod)
    this.world.vanish(pod.endpoint)
    pod.volume?.killAll()
  }

  /** Replaces pods one by one, as Kubernetes does. */
  async roll(pods: readonly Pod[]): Promise<void> {
    for (const pod of pods) {
      if (pod.volume !== undefined) await this.stop(pod)
      await this.start(pod.role, pod.volume && pod.name)
      await this.ready()
      if (pod.volume === undefined) await this.stop(pod)
    }
  }

  /** Stores an order with its mail and its event in one transaction, through the newest web pod. Returns the order's id. */
  async order(): Promise<string> {
    const id = `order ${++this.#orders}`
    await (this.#stores.get(this.web.at(-1) as Pod) as (id: string) => Promise<unknown>)(id)
    return id
  }

  /** Fills the replicas' memory with the Map `ballast`, until about `room` bytes are left. */
  async leaveRoom(room: number): Promise<void> {
    await using ballast = (this.web[0] as Pod).db.writer(this.library.defineMap<number, Uint8Array>('ballast'), { copy: false })
    const used = (): number => this.replicas[0]?.network.collections.describeDatabases?.()[0]?.bytes ?? NaN
    const excess = (): number => (this.#options.memoryLimit ?? memoryLimitFor('replica')) - room - used()
    while (excess() > 0) await ballast.insert(used(), new Uint8Array(Math.min(excess(), 1_000_000)))
  }

  #podsOf(role: Role): Pod[] {
    return [...this.pods].filter((pod) => pod.role === role)
  }

  #runApplication(pod: Pod): void {
    const { db } = pod
    const { defineMap, defineTopic, defineWorkQueue } = this.library
    const orders = db.writer(defineMap<string, string>('orders'))
    const mails = db.writer(defineWorkQueue<string>('mails'), { copy: false })
    const Events = defineTopic<string>('events')
    if (pod.role === 'worker') {
      const find = (id: string): string => orders.get(id) ?? `missing ${id}`
      mails.work(({ data }) => void this.handled.mails.push(find(data)))
      db.writer(Events).consume('billing', ({ value }) => void this.handled.events.push(find(value)))
      return
    }
    const events = db.writer(Events, { copy: false })
    this.#stores.set(pod, (id) =>
      db.transaction((tx) => {
        tx.in(orders).insert(id, id)
        tx.in(mails).add(id)
        tx.in(events).append(id)
      }),
    )
  }
}

function memoryLimitFor(role: Role): number {
  const total = memoryLimitOf('memory', CONTAINERS[role].resources.limits.memory) as number
  return memoryLimits({}, { total, heap: Infinity }).total
}
