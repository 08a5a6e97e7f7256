import { connectedConsumers } from '../world/channels.ts'
import type { NetworkInvariant } from '../world/network-sim.ts'

/** A producer is online exactly while `onlineWhen` holds, and accepts items only then. */
export const online: NetworkInvariant = {
  name: 'online-means-online',
  rule: 'a producer is online while `onlineWhen` holds, and takes nothing while it is not (ProducerOptions.onlineWhen, Producer.trySend)',
  watch: (sim, fail) => ({
    onSend: (run, { wasOnline }) => {
      const served = connectedConsumers(sim, run).length
      if (wasOnline === served >= run.plan.minimumOf) return
      fail(
        `producer ${run.id} on ${run.proc.name} is ${wasOnline ? '' : 'not '}online, although it has ${served} consumers and its condition is minimumOf(${run.plan.minimumOf})`,
      )
    },
    onTaken: (run, { item, waits, wasOnline }) => {
      if (!waits && !wasOnline) fail(`producer ${run.id} on ${run.proc.name} accepted item #${item.seq} while it was offline`)
    },
  }),
}
