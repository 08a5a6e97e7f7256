import type { StreamItem } from '../actors/item.ts'
import { FILTERS } from '../actors/filters.ts'
import { channelTo } from './channels.ts'
import type { ConsumerChannel, ConsumerRun, ProducerRun } from './records.ts'
import type { NetworkSim } from './network-sim.ts'

const RULE = 'an item arrives only from a producer to which the consumer shows a connection (ChannelInfo)'

/**
 * Records the arrival of an item that a consumer is decoding: finds its channel, counts the items missed before it, and
 * notifies the invariants.
 */
export function arrive(sim: NetworkSim, run: ConsumerRun, item: StreamItem): void {
  if (sim.violation !== undefined) return
  const producer = sim.producerRuns[item.run]
  const sending = producer?.sendings[item.seq]
  if (producer === undefined || sending === undefined)
    return sim.fail('known-items', RULE, `consumer ${run.id} got an item that nobody has sent`)
  const channel = channelTo(sim, run, producer.proc.peerId)
  const name = `consumer ${run.id} on ${run.proc.name} got #${item.seq} of producer ${producer.id} on ${producer.proc.name}`
  if (channel === undefined) return sim.fail('known-items', RULE, `${name}, to which it has no connected channel`)
  channel.from ??= producer
  if (channel.from !== producer)
    return sim.fail('known-items', RULE, `${name} through the wrong channel, which leads to producer ${channel.from.id}`)
  channel.missed += missedBefore(channel, producer, item)
  sim.notify((probe) => probe.onArrival?.(channel, sending, producer))
  channel.first ??= { dropped: channel.info.stats.dropped, missed: channel.missed }
  channel.last = Math.max(item.seq, channel.last ?? 0)
  channel.arrived += 1
  run.waiting.push(item)
}

/**
 * Counts the items that a channel has missed between its previous item and the one that is arriving now. Only items
 * that the producer accepted and that match the consumer's filter count.
 *
 * If the arriving item is the channel's first, there is no previous item. The count then covers the earlier items that
 * were sent while the channel was connected.
 */
function missedBefore(channel: ConsumerChannel, producer: ProducerRun, { seq }: StreamItem): number {
  const { holds } = FILTERS[channel.run.plan.where]
  let owed = 0
  channel.owed.delete(seq)
  for (const due of channel.owed.keys()) {
    if (due > seq) continue
    channel.owed.delete(due)
    owed += 1
  }
  if (channel.last === undefined) return owed
  let missed = 0
  for (let at = channel.last + 1; at < seq; at++) {
    const between = producer.sendings[at]
    if (between?.state === 'taken' && holds(between.item)) missed += 1
  }
  return missed
}
