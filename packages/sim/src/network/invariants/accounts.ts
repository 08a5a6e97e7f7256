import { type ChannelInfo, StreamCloseReasons } from '@mosaik/streams'
import { FILTERS } from '../actors/filters.ts'
import { connectedConsumers } from '../world/channels.ts'
import type { NetworkInvariant } from '../world/network-sim.ts'
import type { ConsumerRun, NodeProcess, ProducerRun } from '../world/records.ts'

/** What one consumer is owed by one producer, from the first item that has arrived. */
interface Account {
  /** The highest `seq` that has arrived. */
  last: number
  /** The `seq` of the later items that the producer has accepted while the consumer was owed them. */
  owed: number[]
  /** Whether a rule, or a node's removal from a catalog, has ended the consumer's claim since the last arrival. */
  hasLapsed: boolean
}

/**
 * Checks the sum of delivered and dropped items. A consumer must have counted a gap when the next item arrives, on
 * whichever channel. Items after the last arrival must be counted by the producer or the consumer when all have closed.
 */
export const accounts: NetworkInvariant = {
  name: 'every-item-is-counted',
  rule: 'an item that is accepted while a consumer is subscribed or reconnecting is delivered, or counted as dropped (Stats.dropped)',
  watch: (sim, fail) => {
    const books = new Map<ConsumerRun, { gaps: number; readonly accounts: Map<ProducerRun, Account> }>()
    /** The `seq` of the last item that was accepted while the producer had this channel. */
    const lastServed = new WeakMap<ChannelInfo, number>()
    const lapse = (proc: NodeProcess, peerId: string): void => {
      for (const [run, book] of books)
        for (const [{ proc: from }, account] of book.accounts)
          if ((run.proc === proc && from.peerId === peerId) || (from === proc && run.proc.peerId === peerId)) account.hasLapsed = true
    }
    return {
      onTaken: (producer, { item }) => {
        for (const info of producer.producer.consumers) lastServed.set(info, item.seq)
        for (const [run, book] of books) {
          const account = book.accounts.get(producer)
          if (account === undefined || run.closingAt !== undefined || !run.proc.isOpen) continue
          account.hasLapsed ||= !mayServe(producer, run)
          if (!account.hasLapsed && item.seq > account.last && FILTERS[run.plan.where].holds(item)) account.owed.push(item.seq)
        }
      },
      onEvent: (proc, event) => {
        if (event.type === 'departed') lapse(proc, event.peerId)
        // A changed entry may make a producer refuse a channel that no tick has seen yet.
        else for (const producer of proc.producers) connectedConsumers(sim, producer)
      },
      onProducerChannelEnd: ({ run: producer, info, ended }) => {
        if (!isRefusal(ended?.reason.code)) return
        lapse(producer.proc, info.peerId)
        // The claim has ended with the refusal, whose reason is known only once the link has closed.
        for (const [run, book] of books) {
          const account = run.proc.peerId === info.peerId ? book.accounts.get(producer) : undefined
          if (account !== undefined) account.owed = account.owed.filter((seq) => seq <= (lastServed.get(info) ?? -1))
        }
      },
      onConsumerChannelEnd: ({ run, info, ended }) => isRefusal(ended?.reason.code) && lapse(run.proc, info.peerId),
      onArrival: ({ run }, { item }, producer) => {
        const book = books.get(run) ?? { gaps: 0, accounts: new Map<ProducerRun, Account>() }
        const { owed = [], hasLapsed = false } = book.accounts.get(producer) ?? {}
        const later = owed.filter((seq) => seq > item.seq)
        if (!hasLapsed) book.gaps += owed.filter((seq) => seq < item.seq).length
        book.accounts.set(producer, { last: item.seq, owed: later, hasLapsed: hasLapsed && !isServed(producer, run) })
        books.set(run, book)
        const { dropped } = run.consumer.stats
        if (dropped < book.gaps)
          fail(
            `at item #${item.seq} of producer ${producer.id}, consumer ${run.id} on ${run.proc.name} has missed ${book.gaps} items, but counts ${dropped}`,
          )
      },
      end: () => {
        for (const [run, book] of books) {
          const { dropped, datums } = run.consumer.stats
          const name = `consumer ${run.id} on ${run.proc.name}`
          const sent = sim.producerRuns.flatMap(({ plan, sendings }) => (plan.stream === run.plan.stream ? sendings : []))
          const matching = sent.filter(({ state, item }) => state !== 'refused' && FILTERS[run.plan.where].holds(item)).length
          if (datums + dropped > matching) fail(`${name} counts ${datums} read and ${dropped} dropped items of only ${matching}`)
          for (const [{ id, closedAt, producer }, { owed }] of book.accounts) {
            const hasOutlived = closedAt !== undefined && closedAt < (run.closingAt ?? run.proc.endedAt ?? Infinity)
            const counted = producer.stats.dropped + dropped - book.gaps
            if (hasOutlived && counted < owed.length)
              fail(`${name} lacks the last ${owed.length} items of producer ${id}, but only ${counted} are counted`)
          }
        }
      },
    }
  },
}

function isRefusal(code: number | undefined): boolean {
  return code === StreamCloseReasons.NotAllowed.code
}

function isServed({ producer }: ProducerRun, { proc }: ConsumerRun): boolean {
  return producer.consumers.some(({ peerId }) => peerId === proc.peerId)
}

/** Whether the consumer's own rule accepts the producer. */
function mayServe(producer: ProducerRun, { plan, consumer }: ConsumerRun): boolean {
  return plan.requireTag === undefined || consumer.producers.some(({ peerId }) => peerId === producer.proc.peerId)
}
