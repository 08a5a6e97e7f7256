import { type Endpoint, sleep } from '@mosaik/core'
import { defineMap, defineWorkQueue, fileLog, networkOn, secretKey } from '@mosaik/node'
import type { Database, MapWriter, Network, WriterOf } from '@mosaik/node'
import { printingLogger } from '../operations/cluster.ts'
import type { PressureRun } from './run.ts'

/** A job sleeps for `ms`, or kills the process that runs it. */
export interface Task {
  readonly ms: number
  readonly crashes?: boolean
  readonly payload?: Uint8Array
}

const Files = defineMap<string, Uint8Array>('files')
const Counters = defineMap<string, number>('counters')
const Tasks = defineWorkQueue<Task>('tasks', {}, { retention: { entries: 8 } })
/** The jobs that each replica runs at once. */
export const PLACES = 6
/** The size of a volume that no episode fills. */
export const AMPLE_BYTES: number = 2 ** 30

export interface PressureProcess {
  readonly endpoint: Endpoint
  readonly network: Network
  readonly db: Database | undefined
  /** The large values. */
  readonly files: MapWriter<string, Uint8Array>
  /** The steady writes, and in a database the number of times that each job was completed. */
  readonly counters: MapWriter<string, number>
  readonly tasks: WriterOf<typeof Tasks>
}

/** A volume with the processes that use it one after another, or a series of processes in memory. */
export interface ServiceReplica {
  readonly name: string
  process: PressureProcess | undefined
}

export type RunningReplica = ServiceReplica & { process: PressureProcess }

/** Starts and kills the processes of the service. Each replica has a worker. */
export class PressureService {
  readonly replicas: readonly ServiceReplica[]
  /** Every node that has run. */
  readonly networks: Network[] = []
  /** For each job, the replicas on which it has started, in order. */
  readonly starts: Map<string, string[]> = new Map()
  /** Called when a job has killed a replica. */
  onCrash: (replica: ServiceReplica) => void = () => {}
  readonly #run: PressureRun

  constructor(run: PressureRun) {
    this.#run = run
    this.replicas = Array.from({ length: run.plan.service.replicas }, (_, i) => ({ name: `r${i + 1}`, process: undefined }))
    for (const { name } of this.replicas) run.world.disk(name).shape({ size: AMPLE_BYTES })
  }

  get running(): RunningReplica[] {
    return this.replicas.filter((replica): replica is RunningReplica => replica.process !== undefined)
  }

  /** Returns the leader of the large values, one of its followers, or all replicas. */
  choose(which: 'leader' | 'follower' | 'all'): RunningReplica[] {
    const { running } = this
    if (which === 'all') return running
    const fitting = running.filter(({ process }) => process.files.group.isLeader === (which === 'leader'))
    return [this.#run.draw.pick(fitting.length > 0 ? fitting : running)]
  }

  async start(replica: ServiceReplica): Promise<void> {
    const process = await this.#open(replica.name, this.#run.plan.service.hasDisks, false)
    const { endpoint, db, counters, tasks } = process
    replica.process = process
    tasks.work(
      async (job) => {
        this.starts.set(job.id, [...(this.starts.get(job.id) ?? []), replica.name])
        if (job.data.crashes === true) endpoint.clock.after(1, () => (this.kill(replica), this.onCrash(replica)))
        await sleep(endpoint.clock, job.data.ms, { signal: job.signal })
        await db?.transaction((tx) => {
          tx.in(counters).increment(`job ${job.id}`)
          tx.complete(job)
        })
        this.#run.count('completed jobs')
      },
      { concurrency: PLACES },
    )
  }

  /** Starts an observer, as a script would, and waits until it has caught up. */
  async startScript(): Promise<PressureProcess> {
    const process = await this.#open(`script${this.networks.length}`, false, true)
    await process.files.when.current({ timeout: '1m' })
    return process
  }

  kill(replica: ServiceReplica): void {
    if (replica.process === undefined) return
    this.#run.log(`${replica.name} is killed`)
    this.#run.count('restarts')
    this.#run.world.vanish(replica.process.endpoint)
    this.#run.world.disk(replica.name).killAll()
    replica.process = undefined
  }

  async #open(name: string, hasDisk: boolean, isScript: boolean): Promise<PressureProcess> {
    const run = this.#run
    const { replicas, isDatabase, memoryLimit, retentionBytes, segmentBytes } = run.plan.service
    const endpoint = await run.world.endpoint('pressure', {
      logger: run.detail === undefined ? false : printingLogger(name, run.detail),
      ...(hasDisk && { secretKey: secretKey(`pressure ${run.plan.seed} ${name}`) }),
    })
    const disk = hasDisk ? run.world.disk(name).mount({ clock: endpoint.clock }) : undefined
    const network = await networkOn(endpoint, {
      discovery: { bootstrap: this.running.flatMap(({ process }) => process.network.local.addresses) },
      replicas,
      ...(!isScript && { memoryLimit }),
      ...(disk && { groups: { storage: (id: string) => fileLog(`/data/${id}`, { disk, segmentBytes }) } }),
    })
    this.networks.push(network)
    run.log(`start ${name} (${network.local.id.slice(-6)})`)
    const options = { retention: { bytes: retentionBytes }, ...(isScript && { preference: 'observer' as const }) }
    const db = isDatabase ? network.database('shop', options) : undefined
    const { collections } = network
    return {
      endpoint,
      network,
      db,
      files: db?.writer(Files) ?? collections.writer(Files, options),
      counters: db?.writer(Counters) ?? collections.writer(Counters, options),
      tasks: db?.writer(Tasks) ?? collections.writer(Tasks, options),
    }
  }
}
