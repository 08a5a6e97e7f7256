import { defineMap, fileLog, type MapWriter, type Network } from '@mosaik/node'
import { simWorld, type SimWorld } from '@mosaik/node/testing'
import { createDraw, type Draw } from '../draw.ts'
import { describePlan } from '../operations/plan.ts'
import type { RunOptions, SeedOutcome } from '../outcome.ts'
import { RuledRun } from '../ruled-run.ts'

const STORY_LINES = 60
/** The time after which all members that should vote do so, ms. */
const SEATED_MS = 30_000
/** The longest one-way latency at which the times of a failover are checked, ms. */
const NEARBY_MS = 10
/** An overdue heartbeat and the probes, and the round trips of the probes, the election and a write. */
const FAILOVER = { ms: 1_000, roundTrips: 12 }
const Visits = defineMap<string, number>('visits')

const RULES = {
  'blocked-leaders-stay': 'a leader whose event loop is blocked for 1.5 s keeps its place (docs/protocol/groups.md, silent hosts)',
  'vanished-leaders-go': 'writes continue a second after the host of the leader has vanished (docs/protocol/groups.md, silent hosts)',
  'members-get-ready': 'members that can reach each other become ready in one lineage (docs/reference/partitions.md)',
  'no-surprises': 'no call fails, and no rejection is unhandled',
} as const

/** Whether a seed plays a database whose members are at uneven distances. Tests and mutations have recorded lower seeds without that. */
export function isOfDistances(seed: string): boolean {
  return Number(seed) > 320 && Number(seed) % 8 === 6
}

/** `nodes` is the number of members. */
export async function runDistancesSeed(seed: string, options: RunOptions = {}): Promise<SeedOutcome> {
  const run = new DistancesRun(seed, options)
  const outcome = await run.play('releases', seed, [describePlan(run.plan)], () => run.playFaults())
  // Open networks would keep the simulation in memory. The closes never finish, because virtual time has stopped.
  for (const network of run.networks) network.close().catch(() => {})
  return outcome
}

interface Site {
  readonly network: Network
  readonly visits: MapWriter<string, number>
  readonly hasDisk: boolean
}

class DistancesRun extends RuledRun<keyof typeof RULES, never> {
  readonly plan
  readonly world: SimWorld
  readonly networks: Network[] = []
  readonly #draw: Draw
  #sites: Site[] = []

  constructor(seed: string, options: RunOptions) {
    super({ rules: RULES, counts: [] }, STORY_LINES, options)
    const draw = (this.#draw = createDraw(`distances ${seed}`))
    this.plan = {
      members: options.nodes ?? draw.pick([3, 4, 5, 5, 5, 6]),
      maxLatencyMs: draw.pick([2, NEARBY_MS, 150, 300, 300, 600]),
      shareOnDisk: draw.pick([0, 0, 0.4, 1]),
      zones: draw.pick([0, 0, 2, 3]),
      isBusy: draw.chance(0.5),
      hasOutage: draw.chance(0.5),
    }
    this.world = simWorld({ seed: `distances ${seed}`, latency: { min: 1, max: this.plan.maxLatencyMs }, traceLines: 0 })
  }

  /** Returns how long the members took to become ready after the last fault, ms. */
  async playFaults(): Promise<number> {
    for (let n = 1; n <= this.plan.members; n++) await this.#start(`site${n}`)
    await this.#awaitReady()
    await this.#write(1)
    await this.pass(SEATED_MS)
    if (this.plan.maxLatencyMs <= NEARBY_MS) await this.#loseLeader()
    else if (this.plan.hasOutage) await this.#cutAll()
    const healedAt = this.now
    await this.#awaitReady()
    const healedInMs = this.now - healedAt
    await this.rest(
      this.#sites.map(({ visits }) => visits.group),
      1,
    )
    return healedInMs
  }

  async #start(name: string): Promise<void> {
    const { shareOnDisk, zones } = this.plan
    const disk = this.#draw.chance(shareOnDisk) && this.world.disk(name).mount({ clock: this.world.clock })
    const network = await this.world.node('distances', {
      bootstrap: this.networks.flatMap(({ local }) => local.addresses),
      ...(zones > 0 && { zone: `zone${this.#draw.int(1, zones)}` }),
      ...(disk && { groups: { storage: (id: string) => fileLog(`/data/${id}`, { disk }) } }),
    })
    this.log(`start ${name} (${network.local.id.slice(-6)}) ${disk ? 'on disk' : 'in memory'}`)
    this.networks.push(network)
    this.#sites.push({ network, visits: network.database('shop').writer(Visits), hasDisk: disk !== false })
  }

  #awaitReady(): Promise<void> {
    return this.reach('members-get-ready', 180_000, () => {
      if (new Set(this.#sites.map(({ visits }) => visits.group.lineage)).size > 1) return 'the members are in several lineages'
      return this.#sites.flatMap(({ network }) => network.whyNotReady())[0]
    })
  }

  async #write(times: number): Promise<void> {
    const { visits } = this.#draw.pick(this.#sites)
    for (let n = 0; n < times; n++) await Promise.all([visits.set('last', n, { timeout: '1m' }), this.pass(20)])
  }

  async #loseLeader(): Promise<void> {
    const leader = this.#sites.find(({ visits }) => visits.group.isLeader) as Site
    const { group } = leader.visits
    const { term } = group
    await this.#write(30)
    this.log('the leader is blocked')
    this.world.pause(leader.network)
    await this.pass(1_500)
    this.world.resume(leader.network)
    await this.pass(this.#draw.int(3_000, 4_000))
    if (group.term !== term) this.violate('blocked-leaders-stay', `the term has risen from ${term} to ${group.term}`)
    // The only disk of a group without `replicas` votes alone, so writes wait for it (docs/reference/partitions.md#members).
    const isOnlyDisk = this.#sites.every((site) => site.hasDisk === (site === leader))
    if (this.#sites.length < 3 || isOnlyDisk) return
    if (this.plan.isBusy) await this.#write(30)
    this.log('the leader vanishes')
    this.world.vanish(leader.network)
    this.#sites = this.#sites.filter((site) => site !== leader)
    const began = this.now
    await this.#write(1)
    if (this.now - began > FAILOVER.ms + FAILOVER.roundTrips * 2 * this.plan.maxLatencyMs)
      this.violate('vanished-leaders-go', `a write took ${Math.round(this.now - began)} ms`)
    await this.pass(SEATED_MS)
  }

  async #cutAll(): Promise<void> {
    this.log('all members lose their network')
    for (const network of this.networks) this.world.partition(network)
    await this.pass(40_000)
    this.world.heal()
  }
}
