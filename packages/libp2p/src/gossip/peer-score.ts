/** How well a peer behaves, and how much of it is heard. */
export interface PeerScoreLimits {
  /** Messages per second that are heard from one peer in the long run. */
  readonly rate: number
  /** Messages that may come at once after a quiet time. */
  readonly burst: number
  /** After this many milliseconds a fault weighs half. */
  readonly halfLife: number
  /** Peers that are remembered; the one heard of longest ago is forgotten first. */
  readonly peers: number
}

/**
 * Senders are heard up to this. A node may have one neighbour, which passes on what all others say, four messages each, when a network of 16 384 nodes starts at once. In
 * the long run a hub for 1 000 nodes that announce every 15 s stays below a fifth of the rate.
 */
export const PEER_SCORE_LIMITS: PeerScoreLimits = { rate: 400, burst: 4 * 16_384, halfLife: 10_000, peers: 4_096 }

/** What is known of each sender: a token bucket and a sum of faults that fades. Pure: the caller says what time it is. */
export interface PeerScore {
  /** Takes a token. False: the sender says too much, the message is to be dropped. */
  allow(peer: string, now: number): boolean
  /** Counts a fault; a rejected message weighs 1. */
  penalize(peer: string, weight: number, now: number): void
  /** The faded sum of faults, 0 for whoever is not known. */
  penalty(peer: string, now: number): number
  forget(peer: string): void
  readonly size: number
}

interface Record {
  tokens: number
  penalty: number
  /** When `tokens` and `faults` were last brought up to date. */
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
