import type { Prng } from '@mosaik/core'

/**
 * Network size, in peers, up to which every node renews its catalog entry once per announce interval. In a larger
 * network each node renews less often, so that the total rate of renewals in the network stays constant.
 */
const PEERS_AT_FULL_RATE = 5
/**
 * Minimum number of times that a node renews its catalog entry within `purgeAfter`, the time after which peers drop an
 * entry that has not been renewed. This holds whatever the size of the network.
 */
const RENEWALS_PER_LIFETIME = 2
/**
 * Number of nodes that renew their catalog entries at the same moment. In a large network, renewals are grouped into
 * time slots, each with this many nodes. The number is small because every node verifies the signature of each renewed
 * entry. Many renewals at once would cause a noticeable pause on all nodes.
 */
const RENEWALS_PER_SLOT = 8

/** Returns a random time, uniform in `ms` × [1 − jitter, 1 + jitter]. */
export function jittered(ms: number, jitter: number, prng: Prng): number {
  return ms * (1 + jitter * (2 * prng.float() - 1))
}

/**
 * Returns the age at which this node renews its catalog entry, in ms. The age equals `interval` in small networks. It
 * is higher in large ones, so that the traffic does not grow with the square of the number of nodes.
 */
export function renewAfter(interval: number, purgeAfter: number, peers: number): number {
  const stretched = interval * Math.max(1, peers / PEERS_AT_FULL_RATE)
  return Math.max(interval, Math.min(stretched, purgeAfter / RENEWALS_PER_LIFETIME))
}

/**
 * Returns the wall-clock time, in ms, at which this node should next renew its catalog entry. Returns undefined in a
 * small network, where renewals have no fixed times.
 *
 * In a large network, nodes renew in groups, so that an idle process wakes only once to receive the entries of a whole
 * group:
 * - An entry expires after `purgeAfter`, and is renewed twice within that time.
 * - The period between two renewals is divided into time slots.
 * - Up to 8 nodes share a slot, and renew at the same moment.
 *
 * `position`, from 0 to 1, selects this node's slot. `updatedAt` is the time of the entry's last update.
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
  // This node's renewal times are `offset` plus a multiple of `period`. Return the first one that is at least a quarter
  // period after the entry's last update, so that an entry that has just changed is not renewed at once.
  return Math.ceil((updatedAt + period / 4 - offset) / period) * period + offset
}

/** While nothing changes, catalogs are synced once per this many announce intervals. */
const IDLE_SYNC_INTERVALS = 8

/**
 * Schedules the periodic catalog syncs, which become rarer while nothing changes. Time is counted in announce
 * intervals. A sync runs in the first, second, fourth and eighth interval after a change, and then in every eighth.
 */
export class SyncBackoff {
  #intervals = 0

  /** Makes catalog syncs frequent again. Called after a change of the catalog, which some peers may have missed. */
  news(): void {
    this.#intervals = 0
  }

  /** Records that one more interval between announcements has passed. Returns whether a catalog sync is due. */
  tick(): boolean {
    this.#intervals++
    return this.#intervals % IDLE_SYNC_INTERVALS === 0 || (this.#intervals & (this.#intervals - 1)) === 0
  }
}

/** Returns `count` distinct items at random, or all items if there are fewer. */
export function sample<T>(items: readonly T[], count: number, prng: Prng): T[] {
  const rest = [...items]
  const chosen: T[] = []
  while (chosen.length < count && rest.length > 0) {
    const [one] = rest.splice(Math.floor(prng.float() * rest.length), 1)
    chosen.push(one as T)
  }
  return chosen
}
