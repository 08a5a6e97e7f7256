import { StreamCloseReasons } from '@mosaik/streams'
import type { NetworkInvariant } from '../world/network-sim.ts'
import type { ConsumerChannel, SendRecord } from '../world/records.ts'

/**
 * Checks for gaps in the items that a subscription (channel) delivers. Gaps are allowed only if the producer's
 * `lagging` policy is `drop`. The number of missing items must then equal the number that the channel reports as
 * dropped.
 */
export const gaps: NetworkInvariant = {
  name: 'gaps-are-counted',
  rule: 'an unbroken channel loses no items with the policies `backpressure`, `disconnect` and `wait`; with `drop`, it counts every lost item as dropped (ProducerOptions.lagging)',
  watch: (_sim, fail) => ({
    onProducerChannelEnd: ({ run, ended }) => {
      // No reader of this world pauses for a minute, so under `backpressure` only `trySend` may cut one off.
      const mayCutOff = run.plan.lagging === 'disconnect' || (run.plan.lagging === 'backpressure' && !run.plan.alwaysAwaits)
      if (!mayCutOff && ended?.reason.code === StreamCloseReasons.TooSlow.code)
        fail(`producer ${run.id} has disconnected a slow consumer, but its lagging policy is '${run.plan.lagging}'`)
    },
    onArrival: (channel, { item }, producer) => {
      const { dropped } = channel.info.stats
      const name = describe(channel, item.seq, producer.id)
      if (producer.plan.lagging !== 'drop') {
        if (channel.missed > 0 || dropped > 0)
          fail(
            `${name}: ${channel.missed} items missed and ${dropped} counted as dropped, but the lagging policy '${producer.plan.lagging}' allows no drops`,
          )
        return
      }
      if (channel.missed > dropped) fail(`${name}: ${channel.missed} items missed, but only ${dropped} counted as dropped`)
      if (channel.first === undefined || hasPending(producer.sendings, item.seq)) return
      const counted = dropped - channel.first.dropped
      const missed = channel.missed - channel.first.missed
      if (counted !== missed) fail(`${name}: ${missed} items missed since the first arrival, but ${counted} counted as dropped`)
    },
  }),
}

/**
 * Whether one of the `send` calls just before sequence number `before` is still pending. Until such a call settles, it
 * is unknown whether the consumer has missed that call's item.
 */
function hasPending(sendings: readonly SendRecord[], before: number): boolean {
  for (let at = before - 1; at >= 0 && at > before - 64; at--) if (sendings[at]?.state === 'pending') return true
  return false
}

function describe({ run }: ConsumerChannel, seq: number, producer: number): string {
  return `at item #${seq} of producer ${producer}, consumer ${run.id} on ${run.proc.name}`
}
