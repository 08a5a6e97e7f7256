import type { Network, NetworkOptions } from '@mosaik/node'
import { injectCatalogFaults, runPass } from '../actors/catalog-faults.ts'
import { runConsumer } from '../actors/consumer.ts'
import { runProducer } from '../actors/producer.ts'
import type { NodePlan } from '../plan/types.ts'
import type { NetworkSim } from './network-sim.ts'
import { NodeProcess, type NodeMachine } from './records.ts'

/** The timeout for `Network.close`, which must finish within it. */
const CLOSE_MS = 5_000

/** Starts a process on a machine, for the first time or again. */
export async function startNodeProcess(sim: NetworkSim, machine: NodeMachine): Promise<void> {
  const { plan, proc: before } = machine
  if (before?.isOpen === true) return
  const network = before === undefined ? await firstNode(sim, machine) : await sim.world.restart(before.network)
  machine.peerId = network.local.id
  const proc = new NodeProcess(machine, network, (before?.number ?? 0) + 1, sim.now)
  machine.proc = proc
  sim.log(`start ${proc.name} of network ${plan.network}, clock ${machine.skewMs} ms`)
  sim.notify((probe) => probe.onStart?.(proc))
  observe(sim, proc)
  setToWork(sim, proc)
}

export function crashNodeProcess(sim: NetworkSim, proc: NodeProcess): void {
  sim.log(`crash ${proc.name}`)
  proc.state = 'crashed'
  proc.endedAt = sim.now
  sim.world.vanish(proc.network)
}

/** Makes a process leave gracefully, and resolves when it has left. */
export async function leaveNodeProcess(sim: NetworkSim, proc: NodeProcess): Promise<void> {
  sim.log(`leave ${proc.name}`)
  sim.notify((probe) => probe.onLeaving?.(proc))
  proc.state = 'leaving'
  for (const run of [...proc.producers, ...proc.consumers]) run.closingAt ??= sim.now
  await proc.expect(proc.network.close({ timeout: CLOSE_MS }), 'close() of the network', sim.now, CLOSE_MS + 100)
  for (const run of [...proc.producers, ...proc.consumers]) run.closedAt ??= sim.now
  proc.state = 'left'
  proc.endedAt = sim.now
}

function firstNode(sim: NetworkSim, { plan, skewMs }: NodeMachine): Promise<Network> {
  const { discovery, backoff } = sim.plan
  const options: NetworkOptions = {
    discovery: { ...discovery, bootstrap: bootstrapOf(sim, plan), tags: plan.tags },
    streams: { backoff },
  }
  return sim.world.node(`sim-${plan.network}`, { ...options, clockSkew: skewMs, label: plan.label })
}

function bootstrapOf(sim: NetworkSim, plan: NodePlan): string[] {
  return plan.bootstrap.flatMap((index) => sim.machines[index]?.proc?.network.local.addresses.slice(0, 1) ?? [])
}

/** Passes a node's discovery events and catalog changes to the invariants. */
function observe(sim: NetworkSim, proc: NodeProcess): void {
  const { discovery } = proc.network
  const events = discovery.events()
  guard(sim, proc, async () => {
    for await (const event of events) sim.notify((probe) => probe.onEvent?.(proc, event))
  })
  guard(sim, proc, async () => {
    for await (const catalog of discovery.catalog) sim.notify((probe) => probe.onCatalog?.(proc, catalog))
  })
}

function setToWork(sim: NetworkSim, proc: NodeProcess): void {
  const { plan } = proc.machine
  const draw = sim.draw.under(`work of ${proc.name}`)
  plan.producers.forEach((producer, i) => guard(sim, proc, () => runProducer(sim, proc, producer, draw.under(`producer ${i}`))))
  plan.consumers.forEach((consumer, i) => guard(sim, proc, () => runConsumer(sim, proc, consumer, draw.under(`consumer ${i}`))))
  guard(sim, proc, () => runPass(proc))
  guard(sim, proc, () => injectCatalogFaults(sim, proc, draw.under('mischief')))
}

/**
 * Runs a background task of a simulated process, and fails the simulation if the task throws. The only tolerated error
 * is `ERR_CLOSED`, once the process is no longer open.
 */
function guard(sim: NetworkSim, proc: NodeProcess, work: () => Promise<void>): void {
  work().catch((error: unknown) => {
    if (proc.isOpen || !isEnding(error))
      sim.fail('no-surprises', 'calls fail only as their documentation says', `on ${proc.name}: ${describeError(error)}`)
  })
}

function isEnding(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'ERR_CLOSED'
}

export function describeError(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error)
}
