import type { PeerId } from '@mosaik/core'

/** After a door in vain, the next one for the same peer may be made after this time, ms. */
export const PUNCH_INTERVAL = 30_000
/**
 * Routers that the datagram of a door passes, by turns. It must open this side's NAT and not arrive: some gateways remember a stranger who
 * knocks first, and give the answer to him another port. The second number is for who sits behind many routers.
 */
const HOPS = [5, 64] as const
/** A direct way that breaks twice within the first time is left alone for the second, ms. */
export const FLAP_WINDOW_MS: number = 2 * 60_000
export const COOLDOWN_MS: number = 10 * 60_000
/** Peers remembered; the one touched longest ago is forgotten first, and starts anew. */
export const MAX_PUNCH_PLANS = 4_096

interface PeerPlan {
  punches: number
  nextPunchAt: number
  brokeAt: number
  cooldownUntil: number
  readonly reasons: Set<string>
}

/** What is remembered of the ways to peers that were met through a relay. Times are of one monotonic clock, ms. */
export interface PunchPlan {
  /** Takes the turn for a door: how many routers its datagram may pass, or undefined when it is too early for one. */
  nextHopLimit(peer: PeerId, now: number): number | undefined
  /** The peer is connected through both NATs, so it had named its true address: the next door need not wait. */
  succeeded(peer: PeerId): void
  /** That connection broke. */
  broke(peer: PeerId, now: number): void
  /** How long the peer is left on its relay, ms. */
  cooldown(peer: PeerId, now: number): number
  /** True the first time for each reason. */
  isNewReason(peer: PeerId, why: string): boolean
  has(peer: PeerId): boolean
  forget(peer: PeerId): void
}

export function createPunchPlan(): PunchPlan {
  const plans = new Map<PeerId, PeerPlan>()
  const get = (peer: PeerId): PeerPlan => {
    const never = Number.NEGATIVE_INFINITY
    const plan = plans.get(peer) ?? { punches: 0, nextPunchAt: never, brokeAt: never, cooldownUntil: never, reasons: new Set() }
    plans.delete(peer)
    plans.set(peer, plan)
    if (plans.size > MAX_PUNCH_PLANS) plans.delete(plans.keys().next().value as PeerId)
    return plan
  }
  return {
    nextHopLimit: (peer, now) => {
      const plan = get(peer)
      if (now < plan.nextPunchAt) return undefined
      plan.nextPunchAt = now + PUNCH_INTERVAL
      return HOPS[plan.punches++ % HOPS.length]
    },
    succeeded: (peer) => void (get(peer).nextPunchAt = Number.NEGATIVE_INFINITY),
    broke: (peer, now) => {
      const plan = get(peer)
      if (now - plan.brokeAt < FLAP_WINDOW_MS) plan.cooldownUntil = now + COOLDOWN_MS
      plan.brokeAt = now
    },
    cooldown: (peer, now) => Math.max(0, get(peer).cooldownUntil - now),
    has: (peer) => plans.has(peer),
    forget: (peer) => void plans.delete(peer),
    isNewReason: (peer, why) => {
      const { reasons } = get(peer)
      return !reasons.has(why) && reasons.add(why).has(why)
    },
  }
}
