import { sleep } from '@mosaik/core'
import { type Consumer, defineStream, type Network } from '@mosaik/node'
import type { Draw } from '../../draw.ts'
import { FILTERS } from '../actors/filters.ts'
import type { StreamItem } from '../actors/item.ts'
import { describeError } from '../world/lifecycle.ts'
import { elapseNetwork, type NetworkSim } from '../world/network-sim.ts'
import { type DeliveryPlan, drawDeliveryPlan, type JumpKind, type ReaderPlan, type ScriptPlan } from './plan.ts'

const RULE =
  'with default options, a consumer that stays connected and keeps reading gets every item of an awaited `send` (docs/reference/streams.md)'
const ENDING_RULE = 'a consumer that has read nothing for 60 s delays neither sends to others nor a close (docs/reference/streams.md)'
/** Time in which the scripts must end after the last read of any consumer, ms. Two stuck consumers can each take their minute. */
const STANDSTILL_MS = 200_000
/** Length of a sleep, ms. It outlasts every entry in the catalogs. */
const SLEEP_MS = 330_000
const HOUR_MS = 3_600_000
const MAX_PAUSES = 2
const NO_PAD = new Uint8Array(0)

const Items = defineStream<StreamItem>('deliveries')

interface Reader {
  readonly name: string
  readonly plan: ReaderPlan
  /** The `seq` of each item that the reader has read, for each script. */
  readonly read: readonly number[][]
}

/**
 * Checks the basic promise of streams. It uses a network of its own with the default timings and without lost connections, so
 * that the only excuse for a missing item is a consumer that does not read.
 */
export async function playDeliveries(sim: NetworkSim): Promise<void> {
  const draw = sim.draw.under('deliveries')
  await new Deliveries(sim, drawDeliveryPlan(draw), draw).play()
}

class Deliveries {
  readonly #sim: NetworkSim
  readonly #plan: DeliveryPlan
  readonly #draw: Draw
  readonly #options: { readonly bufferSize?: number }
  readonly #nodes: Network[] = []
  readonly #readers: Reader[] = []
  /** The items whose `send` has resolved, for each script. */
  readonly #sent: StreamItem[][]
  #lastReadAt = 0

  constructor(sim: NetworkSim, plan: DeliveryPlan, draw: Draw) {
    this.#sim = sim
    this.#plan = plan
    this.#draw = draw
    this.#options = plan.bufferSize === undefined ? {} : { bufferSize: plan.bufferSize }
    this.#sent = plan.scripts.map(() => [])
  }

  async play(): Promise<void> {
    const sim = this.#sim
    sim.log(`deliveries: ${JSON.stringify(this.#plan)}`)
    for (const [index, readers] of this.#plan.nodes.entries()) {
      const node = await this.#start()
      for (const plan of readers) this.#consume(node, `the ${plan.pace} consumer of "${plan.where}" on node ${index}`, plan)
    }
    await elapseNetwork(sim, 5_000)
    let running = this.#plan.scripts.length
    for (const [run, script] of this.#plan.scripts.entries()) {
      this.#runScript(await this.#start(), run, script).then(
        () => running--,
        (error: unknown) => sim.fail('no-surprises', 'calls fail only as their documentation says', describeError(error)),
      )
      // A script must have found the consumers before a clock jumps, because it cannot wait for nodes that it does not know.
      await this.#until(() => this.#sent[run]?.length !== 0)
    }
    for (const { afterMs, kind } of this.#plan.jumps) {
      await elapseNetwork(sim, afterMs)
      await this.#jump(kind)
    }
    await this.#until(() => running === 0 && this.#firstLoss() === undefined)
    const loss = this.#firstLoss()
    if (loss !== undefined) sim.fail('readers-get-every-item', RULE, loss)
    else if (running > 0) sim.fail('scripts-end', ENDING_RULE, `${running} scripts still run ${STANDSTILL_MS} ms after the last read`)
    await Promise.all(this.#nodes.map((node) => node.close()))
  }

  async #start(): Promise<Network> {
    const [first] = this.#nodes
    const node = await this.#sim.world.node('sim-deliveries', { bootstrap: first?.local.addresses ?? [] })
    this.#nodes.push(node)
    return node
  }

  #consume(node: Network, name: string, plan: ReaderPlan): void {
    const { criteria } = FILTERS[plan.where]
    const consumer = node.streams.consume(Items, { ...this.#options, ...(criteria !== undefined && { where: criteria }) })
    const reader: Reader = { name, plan, read: this.#plan.scripts.map(() => []) }
    this.#readers.push(reader)
    if (plan.pace !== 'stuck') void this.#read(consumer, reader, this.#draw.under(`reader ${this.#readers.length}`))
  }

  async #read(consumer: Consumer<StreamItem>, { plan, read }: Reader, draw: Draw): Promise<void> {
    const { clock } = this.#sim.world
    let pauses = 0
    for await (const { run, seq } of consumer) {
      read[run]?.push(seq)
      this.#lastReadAt = this.#sim.now
      if (plan.pace === 'slow') await sleep(clock, plan.itemMs)
      else if (plan.pace === 'fitful' && draw.chance(0.05) && pauses++ < MAX_PAUSES) await sleep(clock, draw.int(30_000, 59_000))
    }
  }

  async #runScript(node: Network, run: number, { items, closes }: ScriptPlan): Promise<void> {
    const draw = this.#draw.under(`script ${run}`)
    const producer = node.streams.produce(Items, this.#options)
    for (let seq = 0; seq < items; seq++) {
      const item: StreamItem = { run, seq, kind: draw.pick(['a', 'b', 'c']), price: draw.int(0, 99), pad: NO_PAD }
      await producer.send(item)
      this.#sent[run]?.push(item)
    }
    this.#sim.log(`script ${run} closes its ${closes}`)
    await (closes === 'producer' ? producer.close() : node.close())
    this.#sim.log(`script ${run} has ended`)
  }

  async #jump(kind: JumpKind): Promise<void> {
    const { world } = this.#sim
    this.#sim.log(`clocks: ${kind}`)
    if (kind === 'sleep') await world.skip(SLEEP_MS)
    else if (kind === 'all ahead') for (const node of this.#nodes) world.stepClock(node, HOUR_MS)
    else world.stepClock(this.#draw.pick(this.#nodes), kind === 'one ahead' ? HOUR_MS : -HOUR_MS)
  }

  /** Waits until `holds` returns true, or no consumer has read anything for `STANDSTILL_MS`. */
  async #until(holds: () => boolean): Promise<void> {
    const sim = this.#sim
    const since = sim.now
    while (!holds() && sim.now < Math.max(since, this.#lastReadAt) + STANDSTILL_MS) await elapseNetwork(sim, 500)
  }

  /** Describes the first reader that has not read exactly the sent items that match its filter, in order. */
  #firstLoss(): string | undefined {
    for (const { name, plan, read } of this.#readers) {
      if (plan.pace === 'stuck') continue
      for (const [run, sent] of this.#sent.entries()) {
        const owed = sent.filter(FILTERS[plan.where].holds).map(({ seq }) => seq)
        const got = read[run] ?? []
        if (got.join() !== owed.join()) return `${name} has read ${got.length} items of script ${run}, which has sent it ${owed.length}`
      }
    }
    return undefined
  }
}
