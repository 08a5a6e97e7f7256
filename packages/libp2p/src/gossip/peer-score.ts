/** Parameters of the rate limit and the penalty that apply to each peer. */
export interface PeerScoreLimits {
  /** Sustained rate of messages accepted from one peer, per second. */
  readonly rate: number
  /** Number of messages accepted in one burst after a quiet period. */
  readonly burst: number
  /** Half-life of a penalty, ms. */
  readonly halfLife: number
  /** Maximum number of peers that are tracked. The least recently seen peer is evicted first. */
  readonly peers: number
}

/**
 * The default limits for each neighbour. `burst` is sized for 16 384 nodes that start at once and send four messages
 * each. `rate` is more than five times the traffic of 1 000 nodes that announce themselves every 15 s.
 */
export const PEER_SCORE_LIMITS: PeerScoreLimits = { rate: 400, burst: 4 * 16_384, halfLife: 10_000, peers: 4_096 }

/** Keeps a token bucket and a decaying penalty for each peer. It reads no clock; the caller passes the time. */
export interface PeerScore {
  /**
   * Takes one token from the peer's bucket for a message. Returns false if the peer is over its rate limit and the
   * message must be dropped.
   */
  allow(peer: string, now: number): boolean
  /** Adds `weight` to a peer's penalty. A message that fails validation has a weight of 1. */
  penalize(peer: string, weight: number, now: number): void
  /** Returns a peer's current penalty, which halves every `halfLife`. Returns 0 for an unknown peer. */
  penalty(peer: string, now: number): number
  forget(peer: string): void
  readonly size: number
}

interface Record {
  tokens: number
  penalty: number
  /** Time at which `tokens` and `penalty` were last updated. */
  at: number
}

export function createPeerScore(limits: PeerScoreLimits): PeerScore {
  const records = new Map<string, Record>()

  const refresh = (record: Record, now: number): Record => {
    const elapsed = Math.max(0, now - record.at)
    record.tokens = Math.min(limits.burst, record.tokens + (elapsed * limits.rate) / 1000)
    record.penalty *= 2 ** (-elapsed / limits.halfLife)
    record.at = now
    return record
  }

  const touch = (peer: string, now: number): Record => {
    const found = records.get(peer)
    const record = found === undefined ? { tokens: limits.burst, penalty: 0, at: now } : refresh(found, now)
    records.delete(peer)
    records.set(peer, record)
    if (records.size > limits.peers) {
      const [oldest] = records.keys()
      if (oldest !== undefined) records.delete(oldest)
    }
    return record
  }

  return {
    allow(peer, now) {
      const record = touch(peer, now)
      if (record.tokens < 1) return false
      record.tokens -= 1
      return true
    },
    penalize(peer, weight, now) {
      touch(peer, now).penalty += weight
    },
    penalty(peer, now) {
      const record = records.get(peer)
      return record === undefined ? 0 : refresh(record, now).penalty
    },
    forget: (peer) => void records.delete(peer),
    get size() {
      return records.size
    },
  }
}
