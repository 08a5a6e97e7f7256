import type { PeerId } from '@mosaik/core'

/** Time after an unsuccessful hole punch before the next one for the same peer, ms. */
export const PUNCH_INTERVAL = 30_000
/**
 * The two hop limits (TTL) of the hole-punching datagram, whose job is to open this node's NAT for the peer. Successive
 * attempts alternate between the two.
 *
 * - The low limit should make the datagram expire after this node's NAT, but before the peer's NAT. Some NATs remember
 *   an unsolicited datagram, and then use a different public port for traffic to its sender. The peer's datagrams would
 *   then come from a port that this node does not expect.
 * - The high limit is for a node that is more than a few routers away from its own NAT. With the low limit, its
 *   datagram would expire before opening that NAT.
 */
const HOPS = [5, 64] as const
/**
 * If a direct connection made by hole punching breaks twice within `FLAP_WINDOW_MS`, this node keeps using the relay
 * for that peer for `COOLDOWN_MS`.
 */
export const FLAP_WINDOW_MS: number = 2 * 60_000
export const COOLDOWN_MS: number = 10 * 60_000
/** Maximum number of peers that are tracked. The least recently used peer is evicted first. */
export const MAX_PUNCH_PLANS = 4_096

interface PeerPlan {
  punches: number
  nextPunchAt: number
  brokeAt: number
  cooldownUntil: number
  readonly reasons: Set<string>
}

/** Schedules hole punches for each relayed peer. All times are milliseconds of one monotonic clock. */
export interface PunchPlan {
  /**
   * Records an attempt to punch a hole in this node's NAT for `peer`. Returns the hop limit (IP TTL) to set on the
   * datagram that punches the hole. Returns undefined if it is too early for another attempt.
   */
  nextHopLimit(peer: PeerId, now: number): number | undefined
  /**
   * Records a successful hole punch, and allows the next punch for this peer without delay.
   *
   * Punches are normally rate-limited, because they send datagrams to an address that the peer has named, which could
   * be someone else's. A success shows that the address was the peer's own.
   */
  succeeded(peer: PeerId): void
  /** Records that a punched connection has broken. */
  broke(peer: PeerId, now: number): void
  /**
   * Returns the time to wait before trying another direct connection to this peer, ms. There is a wait only after
   * hole-punched connections to the peer have broken repeatedly.
   */
  cooldown(peer: PeerId, now: number): number
  /**
   * Returns true the first time that it is called with this peer and reason. `why` says why the connection to the peer
   * still goes through a relay. The caller uses the result to log each reason only once.
   */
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
