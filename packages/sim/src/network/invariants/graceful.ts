import { CloseReasons } from '@mosaik/core'
import type { NetworkInvariant } from '../world/network-sim.ts'
import type { ConsumerChannel, ProducerRun } from '../world/records.ts'

/**
 * Threshold for checking a producer's `close`, in ms. A close that takes less time must have delivered all items to all
 * consumers.
 *
 * A slower close is not checked, because it may have timed out. This value is just below the shortest time after
 * which `close` may give up on undelivered items.
 */
const UNHURRIED_MS = 1_450

interface Farewell {
  readonly channel: ConsumerChannel
  readonly producer: ProducerRun
  /** Number of items that the consumer should have received but did not. */
  readonly missing: number
}

export const graceful: NetworkInvariant = {
  name: 'close-delivers-first',
  rule: 'closing a producer delivers everything that was sent, and then ends its channels with 204 GracefulShutdown (Streams.close, Producer)',
  watch: (sim, fail) => {
    const farewells = new Set<Farewell>()
    const judge = ({ channel, producer, missing }: Farewell): void => {
      const took = (producer.closedAt ?? sim.now) - (producer.closingAt ?? sim.now)
      if (took >= UNHURRIED_MS || producer.proc.state === 'crashed') return
      const { run, info } = channel
      const counted = info.stats.dropped - channel.missed
      if (missing <= (producer.plan.lagging === 'drop' ? counted : 0)) return
      fail(
        `producer ${producer.id} on ${producer.proc.name} closed in ${Math.round(took)} ms, but consumer ${run.id} on ${run.proc.name} did not receive ${missing} of its items`,
      )
    }
    return {
      onConsumerChannelEnd: (channel) => {
        const { run, ended, owed } = channel
        const [first] = owed.values()
        const producer = channel.from ?? sim.producerRuns[first?.item.run ?? -1]
        if (producer === undefined || run.closingAt !== undefined || !run.proc.isOpen) return
        const code = ended?.reason.code
        if (code === CloseReasons.GracefulShutdown.code) {
          farewells.add({ channel, producer, missing: owed.size })
        } else if (sim.phase === 'farewell' && producer.closingAt !== undefined) {
          fail(
            `producer ${producer.id} closed gracefully, but consumer ${run.id} on ${run.proc.name} got the close reason ${code} ${ended?.reason.name}: ${ended?.reason.detail ?? ''}`,
          )
        }
      },
      tick: () => {
        for (const farewell of farewells) {
          if (farewell.producer.closingAt !== undefined && farewell.producer.closedAt === undefined) continue
          farewells.delete(farewell)
          if (farewell.producer.closingAt !== undefined) judge(farewell)
        }
      },
    }
  },
}
