import type { Endpoint } from '@mosaik/core'
import { defineMap, fileLog, healthFetchHandler, networkOn, secretKey, type MapWriter, type Network } from '@mosaik/node'
import { CopyOracle } from '../copies.ts'
import { hearsKills, openerOf, usesDatabase } from '../form.ts'
import { printingLogger } from '../operations/cluster.ts'
import type { ServiceRelease } from './plan.ts'
import type { ReleasesRun } from './run.ts'
import { StateCopy, Volume } from './volume.ts'

/** The defaults of Kubernetes. */
const LIVENESS = { periodMs: 10_000, failures: 3 }
const BACKOFF_MS = [0, 10_000, 20_000, 40_000, 80_000, 160_000]
const MAX_BACKOFF_MS = 300_000

const SLEEP_MS = 20_000

/** A client of the service's database. It runs through all releases, and reaches both sides of a partition. */
interface ServiceClient {
  readonly name: string
  readonly network: Network
  readonly orders: MapWriter<string, number>
  /** Undefined if the client holds no copy. */
  readonly copies: CopyOracle | undefined
}

async function startClient(run: ReleasesRun, copy: boolean): Promise<ServiceClient> {
  const name = copy ? 'the client with a copy' : 'the client without a copy'
  const endpoint = await run.world.endpoint('releases', { logger: run.detail === undefined ? false : printingLogger(name, run.detail) })
  const network = await networkOn(endpoint, {})
  const database = network.database('shop', { client: true })
  const orders = database.writer(defineMap<string, number>('orders'), { copy }) as MapWriter<string, number>
  const copies = copy ? new CopyOracle(run, name, database) : undefined
  copies?.handles.set('orders', orders)
  run.related?.watch(database)
  run.related?.join({ name, db: database, isClient: true, hasCopy: copy, isRunning: () => true })
  const draw = run.draw.under('sleep')
  if (copy && draw.chance(0.3))
    void run.pass(draw.int(5_000, 20_000)).then(async () => {
      run.log(`${name} sleeps for ${SLEEP_MS} ms`)
      run.world.pause(endpoint)
      await run.pass(SLEEP_MS)
      run.world.resume(endpoint)
    })
  run.count(copy ? 'clients with copies' : 'clients without copies')
  return { name, network, orders, copies }
}

/** One process of a pod. */
export interface PodProcess {
  readonly endpoint: Endpoint
  readonly network: Network
  readonly maps: ReadonlyMap<string, MapWriter<string, number>>
  readonly copy: StateCopy
  isClosing: boolean
  failedProbes: number
}

export interface Pod {
  readonly name: string
  readonly release: ServiceRelease
  /** A release without a data directory leaves it untouched. */
  volume: Volume
  /** Whether its next process starts with `existing`. */
  isJoinOnly: boolean
  isCutOff: boolean
  isTerminating: boolean
  restarts: number
  process: PodProcess | undefined
}

/** Runs pods as Kubernetes does: it starts, probes, restarts and terminates their processes. */
export class PodPlatform {
  /** Includes the pods that are terminating or down. */
  pods: readonly Pod[] = []
  readonly clients: ServiceClient[] = []
  /** Every node that has run. */
  readonly networks: Network[] = []
  /** For each peer id, the latest pod that has had it. */
  readonly names: Map<string, string> = new Map()
  /** The pods that have terminated, and whether a partition or their disk hindered their handover. */
  readonly ended: { readonly pod: Pod; readonly wasHindered: boolean }[] = []
  readonly #run: ReleasesRun
  #isNewPodCutOff = (): boolean => false
  #created = 0
  #volumes = 0

  constructor(run: ReleasesRun) {
    this.#run = run
    run.every(LIVENESS.periodMs, () => this.pods.forEach((pod) => this.#probe(pod)))
  }

  /** The pods that are not terminating. */
  get wanted(): Pod[] {
    return this.pods.filter((pod) => !pod.isTerminating)
  }

  get processes(): PodProcess[] {
    return this.pods.flatMap((pod) => pod.process ?? [])
  }

  /** Starts a client with a copy and one without. The pods that start later know their addresses. */
  async startClients(): Promise<void> {
    for (const copy of [true, false]) this.clients.push(await startClient(this.#run, copy))
    this.networks.push(...this.clients.map(({ network }) => network))
  }

  createVolume(): Volume {
    return new Volume(this.#run, `v${++this.#volumes}`)
  }

  async create(release: ServiceRelease, options: { readonly volume?: Volume; readonly isJoinOnly?: boolean } = {}): Promise<void> {
    const pod: Pod = {
      name: `p${++this.#created}`,
      release,
      volume: options.volume ?? this.createVolume(),
      isJoinOnly: options.isJoinOnly ?? false,
      isCutOff: this.#isNewPodCutOff(),
      isTerminating: false,
      restarts: 0,
      process: undefined,
    }
    this.pods = [...this.pods, pod]
    await this.start(pod)
  }

  /** Starts the pod's process, if it needs one. The process knows the addresses of all others, as from DNS. */
  async start(pod: Pod): Promise<void> {
    if (pod.isTerminating || pod.process !== undefined) return
    const run = this.#run
    const { hasCoupons, hasDataDir, hasReplicas } = pod.release
    const { hasScanner } = run.plan.service
    const endpoint = await run.world.endpoint('releases', {
      logger: run.detail === undefined ? false : printingLogger(pod.name, run.detail),
      ...(hasDataDir && { secretKey: secretKey(`releases ${run.plan.seed} ${pod.volume.name}`) }),
    })
    this.#separate(pod, endpoint)
    const disk = hasDataDir ? pod.volume.mount(endpoint.clock) : undefined
    const network = await networkOn(endpoint, {
      discovery: { bootstrap: [...this.processes, ...this.clients].flatMap((other) => other.network.local.addresses) },
      ...(pod.isJoinOnly && { existing: true }),
      ...(hasReplicas ? { replicas: run.plan.service.replicas } : { quorum: run.majority }),
      ...(disk && { groups: { storage: (id: string) => fileLog(`/data/${id}`, { disk, ...(hasScanner && { segmentBytes: 4_096 }) }) } }),
    })
    const names = hasCoupons ? ['orders', 'coupons'] : ['orders']
    const options = hasScanner ? { retention: { entries: 8, resubmitBytes: 0 } } : {}
    const open = openerOf(network, usesDatabase(run.plan.seed) && 'shop', options)
    run.related?.watch(network.database('shop'))
    const maps = new Map(names.map((name) => [name, open(defineMap<string, number>(name))]))
    pod.process = { endpoint, network, maps, copy: hasDataDir ? pod.volume : new StateCopy(), isClosing: false, failedProbes: 0 }
    this.networks.push(network)
    this.names.set(network.local.id, pod.name)
    const place = `${hasDataDir ? `on ${pod.volume.name}` : 'in memory'}${pod.isCutOff ? ', cut off' : ''}`
    run.log(`start ${pod.name} (${network.local.id.slice(-6)}) with ${names.join(' and ')} ${place}`)
  }

  kill(pod: Pod): void {
    if (pod.process === undefined) return
    this.#run.log(`${pod.name} ${pod.process.isClosing ? 'exits' : 'is killed'}`)
    if (hearsKills(this.#run.plan.seed)) this.#run.world.crash(pod.process.endpoint)
    else this.#run.world.vanish(pod.process.endpoint)
    this.#run.world.disk(pod.volume.name).killAll()
    pod.process = undefined
  }

  /** Ends the pod's process as `closeOnSignal` does. */
  async stop(pod: Pod): Promise<void> {
    const { process } = pod
    if (process === undefined) return
    this.#run.log(`${pod.name} closes`)
    process.isClosing = true
    const exit = (): void => {
      if (pod.process === process) this.kill(pod)
    }
    process.network.close().then(exit, this.#run.surprise)
    await this.#run.reach('rollouts-finish', 30_000, () => (pod.process === process ? `${pod.name} has not closed` : undefined))
  }

  async terminate(pod: Pod): Promise<void> {
    pod.isTerminating = true
    await this.#run.pass(this.#run.plan.service.preStopMs)
    const isHindered = (): boolean => pod.volume.trouble !== undefined || this.pods.some(({ isCutOff }) => isCutOff)
    const wasHindered = isHindered()
    await this.stop(pod)
    this.ended.push({ pod, wasHindered: wasHindered || isHindered() })
    this.pods = this.pods.filter((other) => other !== pod)
  }

  /** Separates `pods` from the others. `isNewPodCutOff` chooses the side of each pod that is created before `heal`. */
  cutOff(pods: readonly Pod[], isNewPodCutOff: () => boolean): void {
    this.#isNewPodCutOff = isNewPodCutOff
    for (const pod of pods) pod.isCutOff = true
    for (const pod of pods) if (pod.process !== undefined) this.#separate(pod, pod.process.endpoint)
  }

  heal(): void {
    this.#isNewPodCutOff = () => false
    for (const pod of this.pods) pod.isCutOff = false
    this.#run.world.heal()
  }

  #separate(pod: Pod, endpoint: Endpoint): void {
    const others = this.pods.filter((other) => other.isCutOff !== pod.isCutOff).flatMap((other) => other.process?.endpoint ?? [])
    if (others.length > 0) this.#run.world.partition(endpoint, others)
  }

  #probe(pod: Pod): void {
    const { process } = pod
    if (process === undefined || process.isClosing) return
    const isLive = healthFetchHandler(process.network)(new Request('http://localhost/healthz')).ok
    process.failedProbes = isLive ? 0 : process.failedProbes + 1
    if (process.failedProbes === LIVENESS.failures) this.#restart(pod).catch(this.#run.surprise)
  }

  async #restart(pod: Pod): Promise<void> {
    this.#run.log(`${pod.name} fails its liveness probe`)
    this.#run.count('restarts by the liveness probe')
    await this.stop(pod)
    await this.backOff(pod)
  }

  /** Starts the pod's process again, after a pause that grows with each restart. */
  async backOff(pod: Pod): Promise<void> {
    await this.#run.pass(BACKOFF_MS[pod.restarts++] ?? MAX_BACKOFF_MS)
    await this.start(pod)
  }
}
