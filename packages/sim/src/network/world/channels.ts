import type { PeerId } from '@mosaik/core'
import type { ChannelInfo } from '@mosaik/streams'
import type { ConsumerChannel, ConsumerRun, ProducerChannel, ProducerRun } from './records.ts'
import type { NetworkSim } from './network-sim.ts'

/** Returns the simulator's record of a connected channel, creating it on first sight. */
function consumerChannel(sim: NetworkSim, run: ConsumerRun, info: ChannelInfo): ConsumerChannel {
  const known = run.channels.get(info)
  if (known !== undefined) return known
  const channel: ConsumerChannel = {
    info, run, connectedAt: sim.now - (info.stats.uptime ?? 0),
    ended: undefined, from: undefined, last: undefined, arrived: 0, missed: 0, first: undefined, owed: new Map(),
  } // prettier-ignore
  run.channels.set(info, channel)
  void info.closed.then((reason) => {
    channel.ended = { at: sim.now, reason }
    sim.notify((probe) => probe.onConsumerChannelEnd?.(channel))
    channel.owed.clear()
  })
  return channel
}

function producerChannel(sim: NetworkSim, run: ProducerRun, info: ChannelInfo): ProducerChannel {
  const known = run.channels.get(info)
  if (known !== undefined) return known
  const channel: ProducerChannel = { info, run, connectedAt: sim.now - (info.stats.uptime ?? 0), ended: undefined }
  run.channels.set(info, channel)
  void info.closed.then((reason) => {
    channel.ended = { at: sim.now, reason }
    sim.notify((probe) => probe.onProducerChannelEnd?.(channel))
  })
  return channel
}

/** Returns the records of the channels that a consumer reports as connected. */
export function connectedProducers(sim: NetworkSim, run: ConsumerRun): ConsumerChannel[] {
  return run.consumer.producers.filter(isConnected).map((info) => consumerChannel(sim, run, info))
}

export function connectedConsumers(sim: NetworkSim, run: ProducerRun): ProducerChannel[] {
  return run.producer.consumers.filter(isConnected).map((info) => producerChannel(sim, run, info))
}

/** Returns the channel that connects this consumer to `peer`, if any. */
export function channelTo(sim: NetworkSim, run: ConsumerRun, peer: PeerId): ConsumerChannel | undefined {
  const info = run.consumer.producers.find((one) => one.peerId === peer && isConnected(one))
  return info === undefined ? undefined : consumerChannel(sim, run, info)
}

/**
 * Reads every process's catalog and its stream subscriptions (channels), for two side effects:
 * - The simulator records each channel that it reads, so it notices even short-lived ones.
 * - Reading triggers work that Mosaik does lazily, only on access.
 */
export function seeAll(sim: NetworkSim): void {
  for (const proc of sim.running) {
    void proc.network.discovery.catalog.value
    for (const run of proc.producers) connectedConsumers(sim, run)
    for (const run of proc.consumers) connectedProducers(sim, run)
  }
}

function isConnected(info: ChannelInfo): boolean {
  return info.state === 'connected'
}
