import {
  defineLocks,
  defineMap,
  fileLog,
  type Group,
  groupKey,
  type LocksWriter,
  type MapWriter,
  MosaikError,
  type Network,
  networkOn,
  secretKey,
} from '@mosaik/node'
import { allowEarlyReads, openerOf } from '../../form.ts'
import { printingLogger } from '../cluster.ts'
import type { BootstrapNode } from './bootstrap-node.ts'
import type { DefaultsRun } from './run.ts'

const Orders = defineMap<string, true>('orders')
const Turns = defineLocks('turns')
const CALL_MS = 10_000

/** What a pod's program reports to the oracle. */
export interface PodListener {
  acknowledged(place: 'map' | 'ledger', value: string): void
  /** Returns the function that ends the hold. */
  holds(pod: ServicePod, signal: AbortSignal): () => void
}

/** A process that gives no option besides its bootstrap addresses and its data directory. */
export class ServicePod {
  readonly name: string
  readonly volume: string | undefined
  readonly network: Network
  /** Virtual time of the first start with this pod's volume, or of its own start. */
  readonly joinedAt: number
  side = 0
  isRunning = true
  readonly #run: DefaultsRun
  readonly #orders: MapWriter<string, true>
  readonly #ledger: Group<string, null, readonly string[], null>
  readonly #turns: LocksWriter
  readonly #entries = new Set<string>()
  #writes = 0

  /** `contacts` is the bootstrap node, or else the pods whose addresses this one is given. */
  static async start(
    run: DefaultsRun,
    name: string,
    contacts: BootstrapNode | ServicePod[],
    former: ServicePod | undefined,
  ): Promise<ServicePod> {
    const volume = former?.volume ?? (run.plan.service.hasDisks ? `volume of ${name}` : undefined)
    const endpoint = await run.world.endpoint('defaults', {
      logger: run.detail === undefined ? false : printingLogger(name, run.detail),
      ...(volume !== undefined && { secretKey: secretKey(`${run.world.seed} ${volume}`) }),
    })
    if (!Array.isArray(contacts)) endpoint.resolve = contacts.resolve
    const network = await networkOn(endpoint, {
      discovery: { bootstrap: Array.isArray(contacts) ? contacts.flatMap((peer) => peer.network.local.addresses) : [contacts.target] },
      ...(volume !== undefined && {
        groups: { storage: (id: string) => fileLog(`/data/${id}`, { disk: run.world.disk(volume).mount({ clock: run.world.clock }) }) },
      }),
    })
    return new ServicePod(run, name, network, volume, former?.volume === undefined ? run.now : former.joinedAt)
  }

  private constructor(run: DefaultsRun, name: string, network: Network, volume: string | undefined, joinedAt: number) {
    this.#run = run
    this.name = name
    this.network = network
    this.volume = volume
    this.joinedAt = joinedAt
    const open = openerOf(network, run.plan.service.inDatabase && 'shop', {})
    this.#orders = allowEarlyReads(open(Orders))
    this.#turns = open(Turns)
    this.#ledger = network.groups.join({ key: groupKey('books'), machine: ledgerOn(this.#entries) })
  }

  get groups(): Pick<Group<never, never, never, never>, 'lineage' | 'leader' | 'recover' | 'status'>[] {
    return [this.#orders.group, this.#turns.group, this.#ledger]
  }

  has(place: 'map' | 'ledger', value: string): boolean {
    return place === 'map' ? this.#orders.has(value) : this.#entries.has(value)
  }

  /** Writes and takes the lock until the pod ends. */
  work(listener: PodListener): void {
    this.#repeat(4_000, () => this.write(listener))
    this.#repeat(6_000, async () => {
      await using lock = await this.#turns.acquire('turn', { timeout: CALL_MS })
      if (!this.isRunning) return
      const release = listener.holds(this, lock.signal)
      await this.#run.pass(this.#run.draw.int(100, 3_000))
      release()
    })
  }

  /** Writes a new value to the Map and to the ledger. */
  async write(listener: PodListener): Promise<void> {
    const value = `${this.name}-${++this.#writes}`
    const report = (place: 'map' | 'ledger'): void => void (this.isRunning && listener.acknowledged(place, value))
    await Promise.all([
      this.#orders.set(value, true, { timeout: CALL_MS }).then(() => report('map')),
      this.#ledger.execute(value, { timeout: CALL_MS }).then(() => report('ledger')),
    ])
  }

  #repeat(pauseMs: number, work: () => Promise<void>): void {
    const run = this.#run
    const loop = async (): Promise<void> => {
      while (this.isRunning) {
        await work().catch((error: unknown) => MosaikError.is(error) || run.surprise(error))
        await run.pass(run.draw.int(0, pauseMs))
      }
    }
    void loop()
  }
}

/** A machine that cannot be merged, so a fork drops one side's commands. */
function ledgerOn(entries: Set<string>) {
  return {
    name: 'ledger',
    apply: (entry: string): null => (entries.add(entry), null),
    query: (_: null): readonly string[] => [...entries],
    snapshot: (): string[] => [...entries],
    install(saved: string[]): void {
      entries.clear()
      for (const entry of saved) entries.add(entry)
    },
  }
}
