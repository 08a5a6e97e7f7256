import { MosaikError } from '@mosaik/core'
import { defineStream, type ProducerOptions } from '@mosaik/streams'
import type { Draw } from '../../draw.ts'
import type { ProducerPlan } from '../plan/types.ts'
import { channelTo, connectedConsumers } from '../world/channels.ts'
import type { NetworkSim } from '../world/network-sim.ts'
import type { ConsumerChannel, NodeProcess, ProducerRun, SendRecord } from '../world/records.ts'
import { FILTERS } from './filters.ts'
import { type StreamItem, observingCodec } from './item.ts'
import { passValidator } from './pass.ts'

/** Maximum number of pending `send` calls per producer. */
const MAX_WAITING = 6
const KINDS = ['a', 'b', 'c'] as const
/** The timeout for closing a producer, ms. */
const CLOSE_PRODUCER_MS = 3_500
/** Interval between sends after the fault phase, in ms. It is long enough for every consumer to keep up. */
const CALM_GAP_MS = 700

/** Runs one producer while its node runs: opens it, sends items, and occasionally closes and reopens it. */
export async function runProducer(sim: NetworkSim, proc: NodeProcess, plan: ProducerPlan, draw: Draw): Promise<void> {
  await proc.sleep(draw.int(0, 500))
  while (proc.isOpen) {
    const run = open(sim, proc, plan)
    const closeAt = plan.churnMs === undefined ? undefined : sim.now + draw.around(plan.churnMs)
    while (proc.isOpen && run.closingAt === undefined) {
      if (sim.phase === 'safety' && closeAt !== undefined && sim.now >= closeAt) break
      burst(sim, run, draw)
      await proc.sleep(sim.phase === 'safety' ? draw.around(plan.everyMs) : CALM_GAP_MS)
    }
    if (!proc.isOpen || run.closingAt !== undefined) return
    const closing = closeProducer(sim, run)
    if (draw.chance(0.5)) await closing
    await proc.sleep(draw.around(500))
  }
}

/** Resolves when the producer is closed. */
export async function closeProducer(sim: NetworkSim, run: ProducerRun): Promise<void> {
  run.closingAt = sim.now
  await run.proc.expect(
    run.producer.close({ timeout: CLOSE_PRODUCER_MS }),
    `close() of producer ${run.id}`,
    sim.now,
    CLOSE_PRODUCER_MS + 100,
  )
  run.closedAt = sim.now
  run.proc.producers.delete(run)
}

function open(sim: NetworkSim, proc: NodeProcess, plan: ProducerPlan): ProducerRun {
  const definition = defineStream<StreamItem>(sim.plan.streams[plan.stream] as string, observingCodec({}))
  const options: ProducerOptions<StreamItem> = {
    ...(plan.lagging !== 'backpressure' && { lagging: plan.lagging }),
    bufferSize: plan.bufferSize,
    onlineWhen: { minimumOf: plan.minimumOf },
    undelivered: ({ seq }) => ((run.sendings[seq] as SendRecord).undelivered = true),
    ...(plan.maxConsumers !== undefined && { maxConsumers: plan.maxConsumers }),
    ...(plan.requireTag !== undefined && { require: (peer) => peer.hasTag(plan.requireTag as string) }),
    ...(plan.needsPass && { requireTicket: passValidator }),
  }
  const run: ProducerRun = {
    id: sim.producerRuns.length, proc, plan, producer: proc.network.streams.produce(definition, options), openedAt: sim.now,
    sendings: [], channels: new Map(), unsettled: 0, closingAt: undefined, closedAt: undefined,
  } // prettier-ignore
  sim.producerRuns.push(run)
  proc.producers.add(run)
  return run
}

function burst(sim: NetworkSim, run: ProducerRun, draw: Draw): void {
  const count = sim.phase === 'safety' ? draw.int(1, run.plan.burst) : 1
  const { lagging, alwaysAwaits } = run.plan
  const waits = lagging === 'wait' ? draw.chance(0.8) : draw.chance(0.3)
  for (let i = 0; i < count; i++) {
    if ((waits || alwaysAwaits) && run.unsettled < MAX_WAITING) void send(sim, run, draw)
    else if (!alwaysAwaits) offer(sim, run, draw)
  }
}

function offer(sim: NetworkSim, run: ProducerRun, draw: Draw): void {
  const sending = prepare(sim, run, draw, false)
  const sent = run.producer.trySend(sending.item)
  if (sent.ok) took(sim, run, sending)
  else sending.state = 'refused'
}

async function send(sim: NetworkSim, run: ProducerRun, draw: Draw): Promise<void> {
  const sending = prepare(sim, run, draw, true)
  const giveUp = new AbortController()
  if (draw.chance(0.1)) run.proc.clock.after(draw.int(1, 2_000), () => giveUp.abort('given up'))
  run.unsettled += 1
  try {
    const sent = run.producer.send(sending.item, { signal: giveUp.signal })
    await run.proc.expect(sent, `send() of #${sending.item.seq} by producer ${run.id}`, sim.now)
    took(sim, run, sending)
  } catch (error) {
    sending.state = 'refused'
    const isLawful = error === 'given up' || (MosaikError.is(error, 'ERR_CLOSED') && error.datum === sending.item)
    if (!isLawful && run.proc.state !== 'crashed') throw error
  } finally {
    run.unsettled -= 1
  }
}

function prepare(sim: NetworkSim, run: ProducerRun, draw: Draw, waits: boolean): SendRecord {
  const pad = draw.bytes(draw.chance(0.02) ? run.plan.padMax * 20 : draw.int(0, run.plan.padMax))
  const item: StreamItem = { run: run.id, seq: run.sendings.length, kind: draw.pick(KINDS), price: draw.int(0, 99), pad }
  const owedTo = entitledChannels(sim, run).filter((channel) => FILTERS[channel.run.plan.where].holds(item))
  const sending: SendRecord = { item, waits, wasOnline: run.producer.isOnline, state: 'pending', undelivered: false, owedTo }
  run.sendings.push(sending)
  sim.notify((probe) => probe.onSend?.(run, sending))
  return sending
}

function took(sim: NetworkSim, run: ProducerRun, sending: SendRecord): void {
  sending.state = 'taken'
  connectedConsumers(sim, run)
  const { seq } = sending.item
  for (const channel of sending.owedTo) if (channel.ended === undefined && (channel.last ?? -1) < seq) channel.owed.set(seq, sending)
  sim.notify((probe) => probe.onTaken?.(run, sending))
}

/**
 * Returns the consumer channels that are connected to this producer now, and must therefore receive the next item.
 *
 * If the same machine had an earlier producer of this stream, channels that connected before or shortly after this
 * producer opened might still belong to the earlier one. They are left out.
 */
function entitledChannels(sim: NetworkSim, run: ProducerRun): ConsumerChannel[] {
  const { proc, plan } = run
  const earlier = sim.producerRuns.findLast(
    (other) => other !== run && other.proc.machine === proc.machine && other.plan.stream === plan.stream,
  )
  const since = Math.max(run.openedAt, earlier === undefined ? 0 : run.openedAt + 5_000)
  const consumers = sim.openIn(proc.machine.plan.network).flatMap((other) => [...other.consumers])
  return consumers.flatMap((other) => {
    if (other.plan.stream !== plan.stream || other.closingAt !== undefined) return []
    const channel = channelTo(sim, other, proc.peerId)
    return channel !== undefined && channel.connectedAt > since ? [channel] : []
  })
}
