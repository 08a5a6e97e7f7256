import { CloseReasons } from '@mosaik/core'
import type { NetworkInvariant } from '../world/network-sim.ts'
import type { ConsumerChannel, ProducerChannel } from '../world/records.ts'

/**
 * Time after a fault during which the two ends of a channel may report different close reasons, in ms. The fault may
 * have kept one end from receiving the other's reason.
 *
 * The value must exceed 3.7 s, because a connection is dropped only after that much silence.
 */
const AFTERMATH_MS = 5_000

/** A consumer reconnects after it has refused a message, which would hide the producer's mistake from the other checks. */
export const protocolKept: NetworkInvariant = {
  name: 'protocol-is-kept',
  rule: 'no channel between correct nodes ends with ProtocolViolation (docs/protocol/streams.md)',
  watch: (_sim, fail) => ({
    onConsumerChannelEnd: ({ run, ended }) => {
      if (ended?.reason.code === CloseReasons.ProtocolViolation.code)
        fail(`a channel of consumer ${run.id} on ${run.proc.name} has ended: ${ended.reason.detail}`)
    },
  }),
}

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
      fail(
        `${where} report different close reasons: ${a.code} ${a.name} (${a.detail ?? ''}) at the consumer, ${b.code} ${b.name} (${b.detail ?? ''}) at the producer`,
      )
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
 * Whether the channel's consumer is the only consumer of the stream on its node. Otherwise the subscription may be
 * shared, and stay open when this consumer closes.
 */
function isAlone({ run }: ConsumerChannel): boolean {
  return run.proc.machine.plan.consumers.filter(({ stream }) => stream === run.plan.stream).length === 1
}

/**
 * Returns the producer's end of a consumer's channel. The producer may have had several channels to the consumer's
 * node. This function picks the newest one among those that had connected by the time the consumer's end did.
 */
function counterpart({ from, run, connectedAt }: ConsumerChannel): ProducerChannel | undefined {
  const own = [...(from?.channels.values() ?? [])].filter(
    ({ info, connectedAt: at }) => info.peerId === run.proc.peerId && at <= connectedAt,
  )
  return own.toSorted((a, b) => b.connectedAt - a.connectedAt)[0]
}
