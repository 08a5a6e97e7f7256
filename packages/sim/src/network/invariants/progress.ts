import { channelTo, connectedConsumers } from '../world/channels.ts'
import type { NetworkInvariant, NetworkSim } from '../world/network-sim.ts'
import type { ConsumerRun, ProducerRun } from '../world/records.ts'

/** Without faults, all items in flight arrive and their flow-control credit returns within this time, in ms. */
const UNDER_WAY_MS = 1_400
/** For this long after a fault, a connection may be lost without either end having noticed. */
const AFTERMATH_MS = 6_000

interface Standstill {
  readonly sent: number
  readonly since: number
}

/** A `send` must not keep waiting once the consumers have read all earlier items. */
export const progress: NetworkInvariant = {
  name: 'sends-wait-for-room-only',
  rule: '`send` waits until the producer is online and there is room, no longer (Producer.send)',
  watch: (sim, fail) => {
    const standstills = new WeakMap<ProducerRun, Standstill>()
    return {
      tick: () => {
        for (const run of sim.running.flatMap((proc) => [...proc.producers])) {
          const sent = connectedConsumers(sim, run).reduce((sum, { info }) => sum + info.stats.datums, 0)
          const before = standstills.get(run)
          const waits = run.unsettled > 0 && run.closingAt === undefined && run.producer.isOnline && everythingWasRead(sim, run)
          if (!waits || before?.sent !== sent) standstills.set(run, { sent, since: sim.now })
          else if (sim.now - before.since > UNDER_WAY_MS) {
            fail(
              `${run.unsettled} sends of producer ${run.id} on ${run.proc.name} have been blocked since ${Math.round(before.since)} ms, although all consumers have read everything`,
            )
          }
        }
      },
    }
  },
}

/**
 * Whether every consumer has read all of this producer's items, and no recent fault has separated any consumer from the
 * producer.
 */
function everythingWasRead(sim: NetworkSim, run: ProducerRun): boolean {
  return connectedConsumers(sim, run).every(({ info }) => {
    const machine = sim.machineOf(info.peerId)
    if (machine?.proc?.isOpen !== true || sim.wasDisturbed(run.proc.machine, machine, sim.now - AFTERMATH_MS)) return false
    const readers = [...machine.proc.consumers].filter(({ plan }) => plan.stream === run.plan.stream)
    return readers.every((reader) => hasRead(sim, run, reader))
  })
}

/**
 * Whether a consumer has read all items that it has received from the producer's node.
 *
 * Items from an earlier producer on the same node count too. A consumer's buffer limit applies per sending node, so
 * those items take up space that this producer's items need.
 */
function hasRead(sim: NetworkSim, run: ProducerRun, reader: ConsumerRun): boolean {
  const { peerId } = run.proc
  const ofPeer = new Set(sim.producerRuns.filter(({ proc }) => proc.peerId === peerId).map(({ id }) => id))
  return channelTo(sim, reader, peerId) !== undefined && !reader.waiting.some((item) => ofPeer.has(item.run))
}
