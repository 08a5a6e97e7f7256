import type { PeerEntry } from '@mosaik/discovery'
import type { ConsumerPlan, ProducerPlan } from '../plan/types.ts'
import { passValidator } from './pass.ts'

export type Ruled = Pick<ProducerPlan, 'requireTag'> & { readonly needsPass?: boolean }

/**
 * Whether a producer or consumer with these settings accepts the peer at time `now`. It is a reference model of the
 * `require` and `requireTicket` options.
 */
export function accepts(plan: Ruled, entry: PeerEntry, now: number): boolean {
  if (plan.requireTag !== undefined && !entry.hasTag(plan.requireTag)) return false
  return plan.needsPass !== true || entry.tickets.some((ticket) => ticket.class === passValidator.class && isValid(ticket.data, entry, now))
}

function isValid(data: Uint8Array, { peerId, networkId }: PeerEntry, now: number): boolean {
  try {
    const until = passValidator.validate(data, { peerId, networkId, now })
    return until === 'never' || until > now
  } catch {
    return false
  }
}

/** Whether a producer and a consumer accept each other, given their settings and their nodes' own entries. */
export function belong(producer: ProducerPlan, ofProducer: PeerEntry, consumer: ConsumerPlan, ofConsumer: PeerEntry, now: number): boolean {
  return accepts(producer, ofConsumer, now) && accepts(consumer, ofProducer, now)
}
