import { defineMap, fileLog, groupKey, MosaikError, type Network, secretKey } from '@mosaik/node'
import { simWorld, type SimWorld } from '@mosaik/node/testing'
import { createDraw, type Draw } from '../draw.ts'
import { printingLogger } from '../operations/cluster.ts'
import { describePlan } from '../operations/plan.ts'
import type { RunOptions, SeedOutcome } from '../outcome.ts'
import { RuledRun } from '../ruled-run.ts'

const STORY_LINES = 60
/** Time for the latest start and opening, and an election, in ms. */
const READY_MS = 120_000
const Prices = defineMap<string, number>('prices')

const RULES = {
  'ready-reads-are-current': 'after ready(), a read has every write from before the start, or throws (docs/reference/nodes.md, readiness)',
  'members-get-ready': 'after a full restart, all replicas become ready and can read (docs/reference/nodes.md, readiness)',
  'no-surprises': 'reads fail only with ERR_OFFLINE, and no rejection is unhandled',
} as const

const RESTART_COUNTS = ['full restarts', 'reads after ready()', 'reads that threw'] as const

/** The service's second group. It holds one number, which only rises. */
interface Price {
  /** Reads this node's copy. */
  read(): Promise<number>
  write(price: number): Promise<unknown>
}

interface Replica {
  readonly name: string
  readonly network: Network
  price?: Price
  /** Whether it has read a price since `ready()`. */
  hasRead: boolean
  isRunning: boolean
}

/** Plays full restarts of a service on disks whose two groups open at different times. `nodes` is the number of replicas. */
export async function runRestartsSeed(seed: string, options: RunOptions = {}): Promise<SeedOutcome> {
  const run = new RestartsRun(seed, options)
  const outcome = await run.play('releases', seed, [describePlan(run.plan)], () => run.playRestarts())
  // Open networks would keep the simulation in memory. The closes never finish, because virtual time has stopped.
  for (const { network } of run.started) network.close().catch(() => {})
  return outcome
}

class RestartsRun extends RuledRun<keyof typeof RULES, (typeof RESTART_COUNTS)[number]> {
  readonly plan
  readonly world: SimWorld
  readonly started: Replica[] = []
  readonly #draw: Draw
  #acknowledged = 0

  constructor(seed: string, options: RunOptions) {
    super({ rules: RULES, counts: RESTART_COUNTS }, STORY_LINES, options)
    const draw = (this.#draw = createDraw(`restarts ${seed}`))
    this.plan = {
      replicas: options.nodes ?? draw.pick([3, 3, 3, 5]),
      setsReplicas: draw.chance(0.7),
      second: draw.pick(['database', 'standalone', 'machine'] as const),
      /** The longest time from the first group's readiness to the opening of the second. */
      openingMs: draw.pick([0, 2_000, 10_000, 40_000]),
      /** The longest time between the starts of two replicas. */
      startMs: draw.pick([0, 1_000, 8_000]),
      restarts: draw.int(1, 2),
      maxLatencyMs: draw.pick([2, 5, 20]),
    }
    this.world = simWorld({ seed: `restarts ${seed}`, latency: { min: 1, max: this.plan.maxLatencyMs }, traceLines: 0 })
  }

  get #replicas(): Replica[] {
    return this.started.filter(({ isRunning }) => isRunning)
  }

  /** Returns how long the replicas took to become ready after the last restart, in ms. */
  async playRestarts(): Promise<number> {
    let healedInMs = await this.#startAll()
    for (let n = 0; n < this.plan.restarts; n++) {
      await this.pass(this.#draw.pick([0, 20_000]))
      await this.#writeAndStop()
      this.count('full restarts')
      healedInMs = await this.#startAll()
    }
    return healedInMs
  }

  /** Sometimes one replica stops first, so that its store lacks the last writes. */
  async #writeAndStop(): Promise<void> {
    const ending = this.#draw.pick(['power', 'power', 'close'] as const)
    await this.#write()
    // Without `replicas`, the new members vote only after they have run for a while.
    if (this.plan.setsReplicas && this.#draw.chance(0.5)) await this.#stop([this.#draw.pick(this.#replicas)], ending)
    await this.#write()
    await this.pass(this.#draw.pick([0, 0, 60_000]))
    await this.#stop(this.#replicas, ending)
  }

  async #write(): Promise<void> {
    const { price } = this.#draw.pick(this.#replicas)
    for (let n = this.#draw.int(1, 20); n > 0; n--) {
      await price?.write(this.#acknowledged + 1)
      this.#acknowledged++
    }
  }

  async #stop(replicas: readonly Replica[], ending: 'power' | 'close'): Promise<void> {
    this.log(`${ending === 'power' ? 'the power fails for' : 'close'} ${replicas.map(({ name }) => name).join(', ')}`)
    for (const replica of replicas) replica.isRunning = false
    if (ending === 'close') await Promise.all(replicas.map(({ network }) => network.close()))
    for (const { name, network } of replicas) {
      if (ending === 'power') this.world.vanish(network)
      this.world.disk(name).cutPower()
    }
  }

  async #startAll(): Promise<number> {
    const began = this.now
    const names = Array.from({ length: this.plan.replicas }, (_, i) => `r${i + 1}`)
    for (const name of this.#draw.some(names, Infinity)) {
      const network = await this.world.node('restarts', {
        logger: this.detail === undefined ? false : printingLogger(name, this.detail),
        bootstrap: this.#replicas.flatMap(({ network: { local } }) => local.addresses),
        secretKey: secretKey(`${this.world.seed} ${name}`),
        groups: { storage: (id: string) => fileLog(`/data/${id}`, { disk: this.world.disk(name).mount({ clock: this.world.clock }) }) },
        ...(this.plan.setsReplicas && { replicas: this.plan.replicas }),
      })
      const replica: Replica = { name, network, hasRead: false, isRunning: true }
      this.started.push(replica)
      this.log(`start ${name}`)
      this.#runProgram(replica).catch((error: unknown) => replica.isRunning && this.surprise(error))
      await this.pass(this.#draw.int(0, this.plan.startMs))
    }
    await this.reach('members-get-ready', READY_MS, () => {
      const late = this.#replicas.find(({ hasRead, network }) => !hasRead || network.groups.unready().length > 0)
      return late && `${late.name} cannot read: ${late.network.groups.unready()[0]?.reason}`
    })
    return this.now - began
  }

  /** Opens the two groups, awaits `ready()`, and then reads for as long as the replica runs. */
  async #runProgram(replica: Replica): Promise<void> {
    const { name, network } = replica
    const atStart = this.#acknowledged
    await network.database('settings').ready()
    await this.pass(this.#draw.int(0, this.plan.openingMs))
    const price = (replica.price = openPrice(network, this.plan.second))
    this.log(`${name} opens its second group`)
    await network.ready()
    this.log(`${name} is ready`)
    while (replica.isRunning) {
      const seen = await price.read().catch((error: unknown) => (MosaikError.is(error, 'ERR_OFFLINE') ? undefined : Promise.reject(error)))
      this.count(seen === undefined ? 'reads that threw' : 'reads after ready()')
      if (seen !== undefined && seen < atStart) this.violate('ready-reads-are-current', `${name} reads ${seen} instead of ${atStart}`)
      replica.hasRead ||= seen !== undefined
      await this.pass(replica.hasRead ? 1_000 : 5)
    }
  }
}

function openPrice(network: Network, form: 'database' | 'standalone' | 'machine'): Price {
  const timeout = '1m'
  if (form !== 'machine') {
    const prices = form === 'database' ? network.database('shop').writer(Prices) : network.collections.writer(Prices)
    return { read: () => Promise.try(() => prices.get('tea') ?? 0), write: (price) => prices.set('tea', price, { timeout }) }
  }
  let current = 0
  const machine = {
    name: 'price',
    apply: (price: number): number => (current = price),
    query: (_: null): number => current,
    snapshot: (): number => current,
    install: (saved: number): void => void (current = saved),
  }
  const group = network.groups.join({ key: groupKey('price'), machine })
  return {
    read: async () => (await group.query(null, { consistency: 'weak' })).result,
    write: (price) => group.execute(price, { timeout }),
  }
}
