import type { PeerId } from '@mosaik/core'
import { connectedConsumers } from '../world/channels.ts'
import type { NetworkInvariant, NetworkSim } from '../world/network-sim.ts'
import type { ConsumerRun } from '../world/records.ts'

/** Queues and the number of consumers stay within their configured limits. */
export const bounds: NetworkInvariant = {
  name: 'queues-are-bounded',
  rule: 'a consumer buffers at most `bufferSize` items per producer; a producer serves at most `maxConsumers` consumers, each only once (ConsumerOptions.bufferSize, ProducerOptions.maxConsumers)',
  watch: (sim, fail) => ({
    onArrival: ({ run, arrived }, { item }, { plan }) => {
      const waiting = run.waiting.reduce((sum, one) => sum + (one.run === item.run ? 1 : 0), 1)
      // Allow one item more than the limit, because the simulator's count of waiting items can be one too high. A
      // `receive` call may already have taken an item from the queue. The simulator counts that item as waiting until
      // the caller of `receive` runs.
      const waits = plan.lagging === 'wait' || plan.lagging === 'backpressure'
      const allowed = 1 + (waits ? sharedLimit(run, Math.max(0, waiting - 1 - arrived)) : run.plan.bufferSize)
      if (waiting > allowed)
        fail(
          `${waiting} items of producer ${item.run} wait at consumer ${run.id} on ${run.proc.name}, whose bufferSize is ${run.plan.bufferSize}`,
        )
    },
    onTaken: (run) => {
      const served = connectedConsumers(sim, run)
      if (served.length > (run.plan.maxConsumers ?? served.length)) {
        fail(`producer ${run.id} on ${run.proc.name} serves ${served.length} consumers, but maxConsumers is ${run.plan.maxConsumers}`)
      }
      // Check that each node has at most one subscription to this producer per distinct `where` filter. The count
      // includes subscriptions that the producer keeps so that a disconnected consumer can resume. If that consumer
      // subscribes anew, the new subscription must replace the kept one.
      const { consumers } = run.producer
      for (const info of consumers) {
        const ofPeer = consumers.filter((other) => other.peerId === info.peerId).length
        const asked = criteriaOf(sim, info.peerId, run.plan.stream)
        if (ofPeer > asked)
          fail(
            `producer ${run.id} on ${run.proc.name} serves ${sim.nameOf(info.peerId)} ${ofPeer} times, but that node has only ${asked} distinct filters`,
          )
      }
    },
  }),
}

/** Returns the number of distinct `where` filters among a node's consumers of a stream. */
function criteriaOf(sim: NetworkSim, peer: PeerId, stream: number): number {
  const consumers = sim.machineOf(peer)?.plan.consumers.filter((consumer) => consumer.stream === stream)
  return new Set(consumers?.map(({ where }) => where)).size
}

/**
 * Returns the maximum number of items that may be queued for a consumer. Normally that is the consumer's own buffer
 * size.
 *
 * If several consumers on one node share a subscription, the limit is the largest of their buffer sizes. For example:
 * 1. A consumer with a buffer of 100 allows the producer to send 100 items.
 * 2. A consumer with a buffer of 10 joins the subscription.
 * 3. The producer's permission is never revoked, so the second consumer may receive all 100 items too.
 *
 * For a shared subscription, `left` is added to the limit. It is the number of items that are still queued from this
 * consumer's earlier subscriptions.
 */
function sharedLimit(run: ConsumerRun, left: number): number {
  const sharing = run.proc.machine.plan.consumers.filter(({ stream, where }) => stream === run.plan.stream && where === run.plan.where)
  return Math.max(...sharing.map(({ bufferSize }) => bufferSize)) + (sharing.length > 1 ? left : 0)
}
