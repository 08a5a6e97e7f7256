import type { NetworkInvariant } from '../world/network-sim.ts'
import type { ConsumerRun } from '../world/records.ts'

export const order: NetworkInvariant = {
  name: 'in-order-once',
  rule: 'a consumer receives items in sending order, none twice, and none that the producer refused or reported as undelivered (Producer.send)',
  watch: (_sim, fail) => {
    const newest = new WeakMap<ConsumerRun, Map<number, number>>()
    return {
      onArrival: ({ run }, { item, state, undelivered }, producer) => {
        const name = `consumer ${run.id} on ${run.proc.name} received item #${item.seq} of producer ${producer.id}`
        const ofRun = newest.getOrInsertComputed(run, () => new Map<number, number>())
        const last = ofRun.get(item.run)
        if (last !== undefined && item.seq <= last) fail(`${name} twice or out of order, after item #${last}`)
        if (state === 'refused') fail(`${name}, which the producer had refused`)
        if (undelivered) fail(`${name}, which the producer had reported as undelivered`)
        ofRun.set(item.run, item.seq)
      },
      onTaken: (run, sending) => {
        // The producer must accept items in call order. So when it accepts this item, the previous one must no longer
        // be pending.
        //
        // Skip the check for an item passed to `trySend` (`waits` is false). The simulator learns the result of
        // `trySend` a microtask earlier than that of `send`. Such an item can therefore seem to overtake the previous
        // one, although it has not.
        const before = run.sendings[sending.item.seq - 1]
        if (sending.waits && before?.state === 'pending')
          fail(`producer ${run.id} accepted item #${sending.item.seq} before the earlier item #${before.item.seq}`)
      },
    }
  },
}
