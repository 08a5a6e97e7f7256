import { MosaikError } from '@mosaik/core'
import { type ConsumerOptions, defineStream } from '@mosaik/streams'
import type { Draw } from '../../draw.ts'
import type { ConsumerPlan } from '../plan/types.ts'
import { arrive } from '../world/arrivals.ts'
import type { NetworkSim } from '../world/network-sim.ts'
import type { ConsumerRun, NodeProcess } from '../world/records.ts'
import { FILTERS } from './filters.ts'
import { type StreamItem, observingCodec } from './item.ts'

/**
 * Time allowed for closing a consumer, ms. It is just over the 2 s that a closing consumer waits for its producers to
 * disconnect.
 */
const CLOSE_CONSUMER_MS = 2_100

/** Runs one consumer while its node runs: opens it, reads from it, and occasionally closes and reopens it. */
export async function runConsumer(sim: NetworkSim, proc: NodeProcess, plan: ConsumerPlan, draw: Draw): Promise<void> {
  await proc.sleep(draw.int(0, 500))
  while (proc.isOpen) {
    const run = open(sim, proc, plan)
    const closeAt = plan.churnMs === undefined ? Number.POSITIVE_INFINITY : sim.now + draw.around(plan.churnMs)
    if (plan.churnMs !== undefined)
      proc.clock.after(closeAt - sim.now, () => sim.phase === 'safety' && proc.isOpen && void closeConsumer(sim, run))
    await read(sim, run, draw)
    if (!proc.isOpen) return
    await proc.sleep(draw.around(500))
  }
}

async function closeConsumer(sim: NetworkSim, run: ConsumerRun): Promise<void> {
  if (run.closingAt !== undefined) return
  run.closingAt = sim.now
  await run.proc.expect(run.consumer.close(), `close() of consumer ${run.id}`, sim.now, CLOSE_CONSUMER_MS)
  run.closedAt = sim.now
  run.proc.consumers.delete(run)
}

function open(sim: NetworkSim, proc: NodeProcess, plan: ConsumerPlan): ConsumerRun {
  const definition = defineStream<StreamItem>(
    sim.plan.streams[plan.stream] as string,
    observingCodec({ onDecode: (item) => arrive(sim, run, item) }),
  )
  const { criteria } = FILTERS[plan.where]
  const options: ConsumerOptions<StreamItem> = {
    bufferSize: plan.bufferSize,
    includeLocal: plan.includeLocal,
    ...(criteria !== undefined && { where: criteria }),
    ...(plan.requireTag !== undefined && { require: (peer) => peer.hasTag(plan.requireTag as string) }),
  }
  const run: ConsumerRun = {
    id: sim.consumerRuns.length, proc, plan, consumer: proc.network.streams.consume(definition, options), openedAt: sim.now,
    waiting: [], channels: new Map(), taken: 0, closingAt: undefined, closedAt: undefined,
  } // prettier-ignore
  sim.consumerRuns.push(run)
  proc.consumers.add(run)
  return run
}

/** Reads with randomly chosen methods until the consumer is closed. */
async function read(sim: NetworkSim, run: ConsumerRun, draw: Draw): Promise<void> {
  try {
    while (run.closingAt === undefined && run.proc.isOpen) {
      const manner = draw.int(0, 2)
      if (manner === 0) await iterate(sim, run, draw)
      else if (manner === 1) await receive(sim, run, draw)
      else await poll(sim, run, draw)
    }
  } catch (error) {
    const isLawful = MosaikError.is(error, 'ERR_CLOSED') && (run.closingAt !== undefined || !run.proc.isOpen)
    if (!isLawful) throw error
  }
}

async function iterate(sim: NetworkSim, run: ConsumerRun, draw: Draw): Promise<void> {
  let left = draw.int(1, 40)
  for await (const item of run.consumer) {
    took(sim, run, item)
    if (--left === 0) break
    await hesitate(sim, run, draw)
  }
}

async function receive(sim: NetworkSim, run: ConsumerRun, draw: Draw): Promise<void> {
  const giveUp = new AbortController()
  run.proc.clock.after(draw.int(1, 3_000), () => giveUp.abort('given up'))
  try {
    for (;;) {
      took(sim, run, await run.consumer.receive({ signal: giveUp.signal }))
      await hesitate(sim, run, draw)
    }
  } catch (error) {
    if (error !== 'given up') throw error
  }
}

async function poll(sim: NetworkSim, run: ConsumerRun, draw: Draw): Promise<void> {
  for (let left = draw.int(1, 10); left > 0; left--) {
    for (let got = run.consumer.tryReceive(); got.ok; got = run.consumer.tryReceive()) took(sim, run, got.datum)
    await run.proc.sleep(draw.int(5, 200))
  }
}

/**
 * Delays a reader during the fault phase. A `slow` reader pauses after every item, and a `moody` one occasionally stops
 * for seconds.
 */
async function hesitate(sim: NetworkSim, run: ConsumerRun, draw: Draw): Promise<void> {
  if (sim.phase !== 'safety' || run.plan.reader === 'fast') return
  if (run.plan.reader === 'slow') return run.proc.sleep(draw.int(1, 250))
  if (!draw.chance(0.05)) return
  for (let left = draw.int(2, 16); left > 0 && sim.phase === 'safety'; left--) await run.proc.sleep(250)
}

function took(sim: NetworkSim, run: ConsumerRun, item: StreamItem): void {
  const oldest = run.waiting.shift()
  run.taken += 1
  sim.notify((probe) => probe.onReceived?.(run, item, oldest))
}
