import type { Prng } from '@mosaik/core'

/** Up to this many peers everyone renews its entry at every announcement; in larger networks the total stays what it is then. */
const PEERS_AT_FULL_RATE = 5
/** An entry is renewed at least this many times before it would become stale, whatever the size of the network. */
const RENEWALS_PER_LIFETIME = 2
/** So many nodes renew their entries at one moment. Were they more, others would notice how long those take to be checked. */
const RENEWALS_PER_SLOT = 8

/** Uniform in `ms` × [1 − jitter, 1 + jitter]. */
export function jittered(ms: number, jitter: number, prng: Prng): number {
  return ms * (1 + jitter * (2 * prng.float() - 1))
}

/**
 * How old this node's entry may become before it is announced afresh, ms: one interval in small networks, longer in
 * large ones, so that what everyone hears does not grow with the square of the network.
 */
export function renewAfter(interval: number, purgeAfter: number, peers: number): number {
  const stretched = interval * Math.max(1, peers / PEERS_AT_FULL_RATE)
  return Math.max(interval, Math.min(stretched, purgeAfter / RENEWALS_PER_LIFETIME))
}

/**
 * The moment at which a node of a large network renews its entry after `updatedAt`, by the wall clock, ms. There all entries are renewed twice in their
 * lifetime, up to 8 at once: what is said at one moment travels together, and wakes an idle process once. Undefined in smaller networks. `place` tells
 * the nodes apart, 0 to 1.
 */
export function nextRenewalSlot(
  updatedAt: number,
  interval: number,
  purgeAfter: number,
  peers: number,
  position: number,
): number | undefined {
  const period = purgeAfter / RENEWALS_PER_LIFETIME
  if (interval > period / 4 || renewAfter(interval, purgeAfter, peers) < period / 2) return undefined
  const groups = Math.ceil(peers / RENEWALS_PER_SLOT)
  const offset = (Math.floor(position * groups) * period) / groups
  // An entry that has changed just before its turn may skip it.
  return Math.ceil((updatedAt + period / 4 - offset) / period) * period + offset
}

/** In quiet times catalogs are compared at every so many announce intervals. */
const IDLE_SYNC_INTERVALS = 8

/** Which announce intervals catalogs are compared at: the first, second, fourth and eighth after news, then every eighth. */
export class SyncBackoff {
  #intervals = 0

  /** Something has changed that not everyone may have heard of. */
  news(): void {
    this.#intervals = 0
  }

  /** Another interval is over. True: it is time to compare. */
  tick(): boolean {
    this.#intervals++
    return this.#intervals % IDLE_SYNC_INTERVALS === 0 || (this.#intervals & (this.#intervals - 1)) === 0
  }
}

/** `count` different items at random; all of them when there are not more. */
export function sample<T>(items: readonly T[], count: number, prng: Prng): T[] {
  const rest = [...items]
  const chosen: T[] = []
  while (chosen.length < count && rest.length > 0) {
    const [one] = rest.splice(Math.floor(prng.float() * rest.length), 1)
    chosen.push(one as T)
  }
  return chosen
}
