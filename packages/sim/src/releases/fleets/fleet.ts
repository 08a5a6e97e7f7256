import type { Endpoint } from '@mosaik/core'
import { fileLog, networkOn, secretKey, type Network, defineMap, groupKey, type MapWriter } from '@mosaik/node'
import { hearsKills, openerOf } from '../../form.ts'
import { printingLogger } from '../../operations/cluster.ts'
import { MIB, type FleetSlot, type FleetPlan } from './plan.ts'
import type { FleetRun } from './run.ts'

const Orders = defineMap<string, string>('orders')

/** One process's copy of the service's keys and values. */
interface FleetStore {
  readonly group: Pick<MapWriter<string, string>['group'], 'lineage' | 'isLeader' | 'leader' | 'members' | 'status' | 'recover'>
  get(key: string): string | undefined
  set(key: string, value: string): Promise<unknown>
}

/** Opens the store as a Map in a database, as a standalone Map, or as a group with its own state machine. */
function openStore(network: Network, { form, hasShortLogs }: FleetPlan['service'], resubmit: boolean): FleetStore {
  const options = hasShortLogs ? { retention: { entries: 8, resubmitBytes: 0 } } : {}
  if (form !== 'group') {
    const orders = openerOf(network, form === 'database' && 'shop', options)(Orders)
    return { group: orders.group, get: (key) => orders.get(key), set: (key, value) => orders.insert(key, value) }
  }
  let values = new Map<string, string>()
  const machine = {
    name: 'orders',
    apply: ([key, value]: [string, string]) => void values.set(key, value),
    query: (key: string) => values.get(key),
    snapshot: () => [...values],
    install: (entries: [string, string][]) => void (values = new Map(entries)),
  }
  const group = network.groups.join({ key: groupKey('the secret of the fleet'), machine, resubmit, ...options })
  return { group, get: (key) => values.get(key), set: (key, value) => group.execute([key, value]) }
}

export interface FleetProcess {
  readonly endpoint: Endpoint
  readonly network: Network
  readonly store: FleetStore
  isClosing: boolean
}

/** A volume with the processes that use it one after another, or a single process in memory. */
export interface FleetReplica {
  readonly name: string
  readonly slot: FleetSlot
  readonly createdAt: number
  process: FleetProcess | undefined
}

export const replicaNames = (replicas: readonly FleetReplica[]): string => replicas.map(({ name }) => name).join(', ')

/** Starts and ends the processes of a fleet. */
export class Fleet {
  /** The replicas that the platform wants, the oldest first. Those that are down have no process. */
  replicas: readonly FleetReplica[] = []
  /** Every node that has run. */
  readonly networks: Network[] = []
  /** For each peer id, the name of its replica. */
  readonly names: Map<string, string> = new Map()
  readonly #run: FleetRun
  #created = 0

  constructor(run: FleetRun) {
    this.#run = run
  }

  get running(): FleetReplica[] {
    return this.replicas.filter(({ process }) => process?.isClosing === false)
  }

  get disks(): FleetReplica[] {
    return this.replicas.filter(({ slot }) => slot.hasDisk)
  }

  get pods(): FleetReplica[] {
    return this.replicas.filter(({ slot }) => !slot.hasDisk)
  }

  async add(slot: FleetSlot): Promise<FleetReplica> {
    const name = `${slot.hasDisk ? 'disk' : 'pod'}${++this.#created}${slot.zone ?? ''}`
    const replica: FleetReplica = { name, slot, createdAt: this.#run.now, process: undefined }
    this.replicas = [...this.replicas, replica]
    await this.#start(replica)
    return replica
  }

  remove(replicas: readonly FleetReplica[]): void {
    this.replicas = this.replicas.filter((replica) => !replicas.includes(replica))
  }

  /** Restarts a replica on its volume, or replaces one in memory. */
  async revive(replica: FleetReplica): Promise<void> {
    if (replica.slot.hasDisk) return this.#start(replica)
    this.remove([replica])
    await this.add(replica.slot)
  }

  kill(replica: FleetReplica, how: 'exits' | 'loses power'): void {
    if (replica.process === undefined) return
    const { world } = this.#run
    this.#run.log(`${replica.name} ${how}`)
    if (how === 'exits' && hearsKills(this.#run.plan.seed)) world.crash(replica.process.endpoint)
    else world.vanish(replica.process.endpoint)
    if (how === 'exits') world.disk(replica.name).killAll()
    else world.disk(replica.name).cutPower()
    replica.process = undefined
  }

  /** Ends a process as `closeOnSignal` does. */
  async close(replica: FleetReplica): Promise<void> {
    if (replica.process === undefined) return
    this.#run.log(`${replica.name} closes`)
    replica.process.isClosing = true
    await replica.process.network.close({ timeout: '10s' })
    this.kill(replica, 'exits')
  }

  /** The process knows the addresses of all others, as from DNS. */
  async #start(replica: FleetReplica): Promise<void> {
    const run = this.#run
    const { name, slot } = replica
    const { hasDisk, zone, memoryLimit } = slot
    const endpoint = await run.world.endpoint('fleet', {
      logger: run.detail === undefined ? false : printingLogger(name, run.detail),
      ...(hasDisk && { secretKey: secretKey(`fleet ${run.plan.seed} ${name}`) }),
    })
    const disk = hasDisk ? run.world.disk(name).mount({ clock: endpoint.clock }) : undefined
    const network = await networkOn(endpoint, {
      discovery: { bootstrap: this.running.flatMap(({ process }) => process?.network.local.addresses ?? []) },
      replicas: run.plan.service.replicas,
      memoryLimit,
      ...(zone !== undefined && { zone }),
      ...(disk && { groups: { storage: (id: string) => fileLog(`/data/${id}`, { disk }) } }),
    })
    // A group in memory may fork, and then keeps its writes only by `resubmit`. On disks, that would replay a stranger's.
    replica.process = { endpoint, network, store: openStore(network, run.plan.service, !run.isOnDisks), isClosing: false }
    this.networks.push(network)
    this.names.set(network.local.id, name)
    run.log(`start ${name} (${network.local.id.slice(-6)}) with ${memoryLimit / MIB} MiB`)
  }
}
