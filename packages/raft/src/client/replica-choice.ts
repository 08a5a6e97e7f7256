import { abortable, type GroupId, type PeerId, sleep } from '@mosaik/core'
import type { Discovery, PeerEntry } from '@mosaik/discovery'

/** A member that is at most this much further away than the nearest one is as good as that one, ms. */
const NEAR_MS = 5
/** Time for which a client waits for further round trips once it has measured one, ms. */
const STRAGGLER_MS = 20
/** Maximum number of members to which a client measures the round trip. */
const MAX_MEASURED = 8
/** Time for which a member that has failed a client ranks last, ms. */
const AVOID_MS = 30_000
/** The pause before a client returns to a member that has failed it, ms. It doubles with each failure in a row. */
const PAUSE_MS = { min: 100, max: 2_000 }

interface Failure {
  readonly at: number
  readonly pause: number
  readonly why: string
}

/** Chooses the member that serves a client. */
export class ReplicaChoice {
  readonly #discovery: Discovery
  readonly #group: GroupId
  readonly #trips = new Map<PeerId, number | undefined>()
  readonly #failures = new Map<PeerId, Failure>()

  constructor(discovery: Discovery, group: GroupId) {
    this.#discovery = discovery
    this.#group = group
  }

  /** Says why no member serves the client. */
  get missing(): string {
    const members = this.#members()
    if (members.length === 0) return 'no replica is known; start one, and give this client the same network, name, secret and requireTicket'
    const failed = members.flatMap(({ peerId }) => (this.#failures.has(peerId) ? `${peerId}: ${this.#failures.get(peerId)?.why}` : []))
    return failed.length === 0 ? 'it is connecting to a replica' : `no replica serves this client (${failed.slice(0, 3).join('; ')})`
  }

  /** Resolves with the member to try next. With `isSpread`, it is a random near one other than `leader`, and else the nearest. */
  async next(isSpread: boolean, leader: PeerId | undefined, signal: AbortSignal): Promise<PeerEntry> {
    const { catalog, endpoint } = this.#discovery
    await catalog.until(() => this.#members().length > 0, { signal })
    const members = this.#members()
    for (const known of [this.#trips, this.#failures])
      for (const peerId of known.keys()) if (!members.some((each) => each.peerId === peerId)) known.delete(peerId)
    await this.#measure(members, signal)
    const healthy = this.#healthy(members)
    if (healthy.length > 0) {
      const followers = this.#near(healthy).filter(({ peerId }) => peerId !== leader)
      if (isSpread && followers.length > 0) return followers[endpoint.prng.uint32() % followers.length] as PeerEntry
      return healthy.reduce((a, b) => (this.#tripOf(b) < this.#tripOf(a) ? b : a))
    }
    const dueOf = ({ peerId }: PeerEntry): number => (this.#failures.get(peerId)?.at ?? 0) + (this.#failures.get(peerId)?.pause ?? 0)
    const first = members.reduce((a, b) => (dueOf(b) < dueOf(a) ? b : a))
    await sleep(endpoint.clock, Math.max(0, Math.ceil(dueOf(first) - endpoint.clock.monotonic())), { signal })
    return first
  }

  /** Whether another member than `leader` is near, and has not failed. */
  hasAlternativeTo(leader: PeerId): boolean {
    return this.#near(this.#healthy(this.#members())).some(({ peerId }) => peerId !== leader)
  }

  failed(peerId: PeerId, why: string): void {
    const pause = Math.min(PAUSE_MS.max, 2 * (this.#failures.get(peerId)?.pause ?? PAUSE_MS.min / 2))
    this.#failures.set(peerId, { at: this.#discovery.endpoint.clock.monotonic(), pause, why })
  }

  served(peerId: PeerId): void {
    this.#failures.delete(peerId)
  }

  #members(): PeerEntry[] {
    return [...this.#discovery.catalog.value].filter(({ groups }) => groups.has(this.#group))
  }

  #healthy(members: readonly PeerEntry[]): PeerEntry[] {
    const since = this.#discovery.endpoint.clock.monotonic() - AVOID_MS
    return members.filter(({ peerId, unreachableSince }) => {
      if (unreachableSince !== undefined && !this.#failures.has(peerId)) this.failed(peerId, 'it is unreachable')
      return unreachableSince === undefined && (this.#failures.get(peerId)?.at ?? -Infinity) < since
    })
  }

  #near(members: readonly PeerEntry[]): PeerEntry[] {
    const nearest = Math.min(...members.map((each) => this.#tripOf(each)))
    return members.filter((each) => this.#tripOf(each) <= nearest + NEAR_MS)
  }

  #tripOf({ peerId }: PeerEntry): number {
    return this.#trips.get(peerId) ?? Infinity
  }

  /** Measures the round trips that are unknown. It waits only while no member that may serve has one. */
  async #measure(members: readonly PeerEntry[], signal: AbortSignal): Promise<void> {
    const healthy = this.#healthy(members)
    const unknown = healthy.filter((each) => this.#tripOf(each) === Infinity).slice(0, MAX_MEASURED)
    if (members.length === 1 || unknown.length === 0) return
    const measurements = unknown.map(async ({ peerId }) => {
      this.#trips.set(peerId, await this.#discovery.measureRtt(peerId, { once: true }).catch(() => undefined))
    })
    if (unknown.length < healthy.length) return
    await abortable(Promise.race(measurements), signal)
    await Promise.race([Promise.all(measurements), sleep(this.#discovery.endpoint.clock, STRAGGLER_MS)])
  }
}
