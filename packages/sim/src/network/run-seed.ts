import type { SeedOutcome, RunOptions } from '../outcome.ts'
import { undoCatalogFaults } from './actors/catalog-faults.ts'
import { closeProducer } from './actors/producer.ts'
import { playDeliveries } from './deliveries/play.ts'
import { NETWORK_INVARIANTS } from './invariants/index.ts'
import {
  catalogsConverge,
  entriesRenewed,
  type NetworkGoal,
  isOnlineAsItShould,
  itemsFlow,
  pairsConnect,
  partingsEnd,
} from './invariants/liveness.ts'
import { drawNetworkPlan } from './plan/plan.ts'
import type { NetworkPlan } from './plan/types.ts'
import { seeAll } from './world/channels.ts'
import { describeError, leaveNodeProcess, startNodeProcess } from './world/lifecycle.ts'
import { NetworkNemesis } from './world/nemesis.ts'
import { type NetworkInvariant, elapseNetwork, NetworkSim } from './world/network-sim.ts'
import { playSuccessions } from './world/successions.ts'

const TICK_MS = 500
/**
 * Time allowed for nodes to reconnect and sync their catalogs after the faults end, in ms. On top of this time, the
 * simulation waits for old or wrongly dated catalog entries to expire.
 */
const SETTLE_MS = 60_000
/**
 * Time allowed for items to flow again after the faults end, in ms. It exceeds the time for which a producer waits for
 * a disconnected consumer to return.
 */
const FLOW_MS = 35_000
/** How long the network must stay unchanged once all goals hold. */
const STABLE_MS = 3_000
/** Time within which the remaining nodes must have removed a departed node from their catalogs. */
const GOODBYE_MS = 1_500
const WITHIN_MS = 7_200_000

export interface NetworkRunOptions extends RunOptions {
  /** The invariants to check. Default: all. */
  readonly invariants?: readonly NetworkInvariant[]
}

/** Runs the simulation of discovery and streams for one seed, from start to finish. */
export async function runNetworkSeed(seed: string, options: NetworkRunOptions = {}): Promise<SeedOutcome> {
  const sim = new NetworkSim(drawNetworkPlan(seed, options), options.onLine)
  const onRejection = (error: unknown): void =>
    sim.fail('no-unhandled-rejection', 'an unhandled rejection is a bug of the library', describeError(error))
  process.on('unhandledRejection', onRejection)
  let healedInMs: number | undefined
  try {
    sim.watchWith(options.invariants ?? NETWORK_INVARIANTS)
    await sim.world.run(() => Promise.race([play(sim).then((ms) => (healedInMs = ms)), sim.failed]), { within: WITHIN_MS })
  } catch (error) {
    sim.fail('no-surprises', 'calls fail only as their documentation says', describeError(error))
  } finally {
    process.off('unhandledRejection', onRejection)
  }
  const { violation, story, wire, world } = sim
  const items = sim.producerRuns.reduce((sum, run) => sum + run.sendings.length, 0)
  const arrivals = sim.consumerRuns.reduce(
    (sum, run) => sum + [...run.channels.values()].reduce((all, channel) => all + channel.arrived, 0),
    0,
  )
  const outcome: SeedOutcome = {
    world: 'network',
    seed,
    violation,
    story,
    wire,
    healedInMs,
    counts: { machines: sim.machines.length, 'items sent': items, arrivals },
    virtualMs: sim.now,
    hash: world.trace.hash,
    events: world.trace.events,
  }
  await world.close()
  return outcome
}

/** Runs the fault phase and then the healing phase. Returns how long healing took, in ms. */
async function play(sim: NetworkSim): Promise<number> {
  const nemesis = new NetworkNemesis(sim)
  void tick(sim)
  await assemble(sim)
  await nemesis.injectUntil(sim.now + sim.plan.safetyMs)
  sim.phase = 'healing'
  const healedAt = sim.now
  await nemesis.heal()
  for (const proc of sim.open) undoCatalogFaults(proc)
  const { purgeAfter, maxTimeDrift } = sim.plan.discovery
  const within = purgeAfter + 2 * maxTimeDrift + nemesis.leapMs + SETTLE_MS
  const renewed = entriesRenewed(sim)
  await reach(sim, [catalogsConverge, pairsConnect], within)
  const took = sim.now - healedAt
  await reach(sim, [renewed, catalogsConverge, pairsConnect], within)
  await flow(sim)
  await stay(sim)
  await leaveAll(sim)
  sim.phase = 'epilogue'
  await playSuccessions(sim)
  await playDeliveries(sim)
  return took
}

async function assemble(sim: NetworkSim): Promise<void> {
  for (const machine of sim.machines) {
    const { joinAtMs } = machine.plan
    if (joinAtMs === 0) await startNodeProcess(sim, machine)
    else void elapseNetwork(sim, joinAtMs).then(() => startNodeProcess(sim, machine))
  }
}

async function tick(sim: NetworkSim): Promise<void> {
  while (sim.violation === undefined && sim.phase !== 'epilogue') {
    await elapseNetwork(sim, TICK_MS)
    seeAll(sim)
    await elapseNetwork(sim, 0) // lets the event listeners catch up first
    sim.notify((probe) => probe.tick?.())
  }
}

/** Waits until all goals hold, and reports a violation if that takes longer than `within` ms. */
async function reach(sim: NetworkSim, goals: readonly NetworkGoal[], within: number): Promise<void> {
  const until = sim.now + within
  for (;;) {
    const goal = goals.find((one) => one.missing(sim) !== undefined)
    if (goal === undefined || sim.violation !== undefined) return
    if (sim.now >= until)
      return sim.fail(goal.name, goal.rule, `the goal was not reached within ${within} ms after all faults ended: ${goal.missing(sim)}`)
    await elapseNetwork(sim, 250)
  }
}

async function flow(sim: NetworkSim): Promise<void> {
  const since = new Map(sim.producerRuns.map((run) => [run, run.sendings.length]))
  await reach(sim, [itemsFlow(since), pairsConnect, partingsEnd], FLOW_MS + drainMs(sim.plan))
}

/**
 * Returns the longest time that emptying a producer's queue can take, in ms. In each round trip, a consumer requests as
 * many items as its buffer holds. The worst case is therefore the largest producer queue together with the smallest
 * consumer buffer.
 */
function drainMs({ nodes, world }: NetworkPlan): number {
  const queue = Math.max(0, ...nodes.flatMap(({ producers }) => producers.map(({ bufferSize }) => bufferSize)))
  const room = Math.min(queue, ...nodes.flatMap(({ consumers }) => consumers.map(({ bufferSize }) => bufferSize)))
  const { latency, jitter, loss } = world
  return room === 0 ? 0 : (queue / room) * 2 * latency.max * (1 + jitter + 2 * loss)
}

/** Checks that the healed network stays stable. */
async function stay(sim: NetworkSim): Promise<void> {
  const ends = (): number =>
    [...sim.producerRuns, ...sim.consumerRuns].reduce(
      (sum, run) => sum + [...run.channels.values()].filter(({ ended }) => ended !== undefined).length,
      0,
    )
  const before = ends()
  await elapseNetwork(sim, STABLE_MS)
  const rule = 'without faults no connection ends and nobody disappears'
  const problem = catalogsConverge.missing(sim) ?? pairsConnect.missing(sim) ?? isOnlineAsItShould(sim)
  if (problem !== undefined) sim.fail('stays-well', rule, problem)
  if (ends() > before) sim.fail('stays-well', rule, `${ends() - before} channels ended in ${STABLE_MS} ms without faults`)
  sim.notify((probe) => probe.quiet?.())
}

/** Makes half of the nodes leave, checks the remaining catalogs, then makes the rest leave. */
async function leaveAll(sim: NetworkSim): Promise<void> {
  sim.phase = 'farewell'
  const half = sim.open.slice(Math.ceil(sim.open.length / 2))
  for (const proc of half) for (const run of proc.producers) if (sim.draw.chance(0.5)) void closeProducer(sim, run)
  await elapseNetwork(sim, sim.draw.pick([0, 1_000]))
  await Promise.all(half.map((proc) => leaveNodeProcess(sim, proc)))
  await elapseNetwork(sim, GOODBYE_MS)
  const problem = catalogsConverge.missing(sim)
  if (problem !== undefined) sim.fail('goodbyes-are-heard', 'a graceful departure is seen at once (Discovery.close)', problem)
  await Promise.all(sim.open.map((proc) => leaveNodeProcess(sim, proc)))
  await elapseNetwork(sim, GOODBYE_MS)
  sim.notify((probe) => probe.tick?.())
  sim.notify((probe) => probe.end?.())
}
