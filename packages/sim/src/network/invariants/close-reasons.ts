import type { NetworkInvariant } from '../world/network-sim.ts'
import type { ConsumerChannel, ProducerChannel } from '../world/records.ts'

/**
 * For this long after a fault, one end may not have received the other's close reason. A connection is dropped after
 * 3.7 s of silence.
 */
const AFTERMATH_MS = 5_000

/** Both ends of a channel report the same close reason, unless a fault intervened. */
export const closeReasons: NetworkInvariant = {
  name: 'same-reason-at-both-ends',
  rule: '`closed` gives the same reason at both ends of a channel (ChannelInfo.closed)',
  watch: (sim, fail) => {
    const consumers = new Set<ConsumerChannel>()
    const compare = (mine: ConsumerChannel, theirs: ProducerChannel): void => {
      const [a, b] = [mine.ended?.reason, theirs.ended?.reason]
      if (a === undefined || b === undefined) return
      consumers.delete(mine)
      if (a.code === b.code || mine.run.proc.state === 'crashed' || theirs.run.proc.state === 'crashed') return
      const first = Math.min(mine.ended?.at ?? 0, theirs.ended?.at ?? 0)
      if (sim.wasDisturbed(mine.run.proc.machine, theirs.run.proc.machine, first - AFTERMATH_MS)) return
      const where = `consumer ${mine.run.id} on ${mine.run.proc.name} and producer ${theirs.run.id} on ${theirs.run.proc.name}`
      fail(`${where}: ${a.code} ${a.name} (${a.detail ?? ''}) here, ${b.code} ${b.name} (${b.detail ?? ''}) there`)
    }
    return {
      onConsumerChannelEnd: (channel) => {
        if (channel.from !== undefined && isAlone(channel)) consumers.add(channel)
      },
      tick: () => {
        for (const channel of consumers) {
          const other = counterpart(channel)
          if (other?.ended !== undefined) compare(channel, other)
          else if ((channel.ended?.at ?? 0) < sim.now - 60_000) consumers.delete(channel)
        }
      },
    }
  },
}

/**
 * Whether this is its node's only consumer of the stream. A shared subscription stays open when one of its consumers
 * closes.
 */
function isAlone({ run }: ConsumerChannel): boolean {
  return run.proc.machine.plan.consumers.filter(({ stream }) => stream === run.plan.stream).length === 1
}

/**
 * Returns the producer's end of a consumer channel: its latest channel to that node at the time when the consumer
 * connected.
 */
function counterpart({ from, run, connectedAt }: ConsumerChannel): ProducerChannel | undefined {
  const own = [...(from?.channels.values() ?? [])].filter(
    ({ info, connectedAt: at }) => info.peerId === run.proc.peerId && at <= connectedAt,
  )
  return own.toSorted((a, b) => b.connectedAt - a.connectedAt)[0]
}
