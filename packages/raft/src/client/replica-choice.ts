import { type CloseReason, type GroupId, type PeerId, sleep, uniqueId } from '@mosaik/core'
import { abortable, deadline } from '@mosaik/core/internal'
import type { Discovery, PeerEntry } from '@mosaik/discovery'
import { OTHER_LINEAGE } from '../link/wire.ts'

/** A member that is at most this much further away than the nearest one is as good as that one, ms. Without copies, each read travels. */
const NEAR_MS = { spread: 5, other: 1 }
/** Time for which a client waits for further round trips once it has measured one, ms. */
const STRAGGLER_MS = 20
/** Time for which a client waits for the first round trip after a member has failed it, ms. */
const REMEASURE_MS = 250
/** Maximum number of members to which a client measures the round trip. */
const MAX_MEASURED = 8
/** Time for which a member that has failed a client ranks last, ms. */
const AVOID_MS = 30_000
/** The pause before a client returns to a member that has failed it, ms. It doubles with each failure in a row. */
const PAUSE_MS = { min: 100, max: 2_000 }
/** The longest pause after a refusal, ms. A changed policy must take effect within a second. */
const REFUSED_PAUSE_MS = 750
/** Time after which a waiting client dials again, ms. */
const REDIAL_MS = 1_000
const NOT_SERVED = 'it has left the group, or serves no clients in it'
const NO_CHANGE = new Error('no member has connected')

interface Failure {
  readonly at: number
  readonly pause: number
  readonly why: string
  readonly reason?: 'not-allowed' | 'other-lineage' | undefined
}

/** Chooses the member that serves a client. */
export class ReplicaChoice {
  readonly #discovery: Discovery
  readonly #group: GroupId
  /** The options that make up the group's id, for a message. */
  readonly #shared: string
  /** Whether this node's own member may serve the client. */
  readonly #mayBeLocal: boolean
  readonly #trips = new Map<PeerId, number | undefined>()
  /** The monotonic time at which the client last left each member because it led. */
  readonly #leftAsLeader = new Map<PeerId, number>()
  /** The members that are being dialled. */
  readonly #dialled = new Set<PeerId>()
  readonly #failures = new Map<PeerId, Failure>()
  /** The members whose links have ended since one last served the client. */
  readonly #tried = new Set<PeerId>()
  /** The candidates of the last choice or review, and whether that review has found a new one. */
  #considered = new Set<PeerId>()
  #hasNewcomer = false
  /** The connections at the last choice. */
  #connected: { has(peerId: PeerId): boolean } = new Set()

  constructor(discovery: Discovery, group: GroupId, shared: string, mayBeLocal: boolean) {
    this.#mayBeLocal = mayBeLocal
    this.#shared = shared
    this.#discovery = discovery
    this.#group = group
  }

  /** Says why no member serves the client. */
  get missing(): string {
    const members = this.#members()
    if (members.length === 0)
      return `no replica is known; start one, and configure this client with the same network, ${this.#shared} and requireTicket. If replicas run, mosaik doctor shows whether the group has failed on them`
    const failed = members.flatMap(({ peerId }) => (this.#failures.has(peerId) ? `${peerId}: ${this.#failures.get(peerId)?.why}` : []))
    return failed.length === 0 ? 'it is connecting to a replica' : `no replica serves this client (${failed.slice(0, 3).join('; ')})`
  }

  get candidates(): PeerId[] {
    return this.#members().map(({ peerId }) => peerId)
  }

  /** Whether a member has connected since the last choice, as at the end of a partition. */
  get hasNewConnection(): boolean {
    const connections = this.#discovery.endpoint.connections.value
    return this.#members().some(({ peerId }) => connections.has(peerId) && !this.#connected.has(peerId))
  }

  /** Resolves with the member to try next. It is a near one, and with `isSpread` preferably not `leader`. */
  async next(isSpread: boolean, leader: PeerId | undefined, signal: AbortSignal): Promise<PeerEntry> {
    for (;;) {
      const entry = (await this.#nextHealthy(isSpread, leader, signal)) ?? (await this.#nextFailed(signal))
      this.#connected = this.#discovery.endpoint.connections.value
      if (entry !== undefined) return entry
    }
  }

  async #nextHealthy(isSpread: boolean, leader: PeerId | undefined, signal: AbortSignal): Promise<PeerEntry | undefined> {
    const { catalog } = this.#discovery
    await catalog.until(() => this.#members().length > 0, { signal })
    const members = this.#members()
    for (const known of [this.#trips, this.#failures, this.#leftAsLeader, this.#tried])
      for (const peerId of known.keys()) if (!members.some((each) => each.peerId === peerId)) known.delete(peerId)
    await this.#measure(members, signal)
    const healthy = this.#healthy(members)
    this.#considered = new Set(healthy.flatMap(({ peerId }) => (isSpread && peerId === leader ? [] : peerId)))
    return this.#best(healthy, isSpread, leader)
  }

  /** Each client ranks the members in a fixed order of its own. So clients spread evenly, and a new member takes only its share. */
  #best(members: readonly PeerEntry[], isSpread: boolean, leader: PeerId | undefined): PeerEntry | undefined {
    const rankOf = ({ peerId }: PeerEntry): string =>
      `${Number(isSpread && peerId === leader)} ${uniqueId(`${this.#discovery.endpoint.id} ${peerId}`)}`
    return this.#near(members, isSpread).sort((a, b) => (rankOf(a) < rankOf(b) ? -1 : 1))[0]
  }

  /**
   * Called every few seconds while the client is served. If one of `members` had become a candidate by the previous call, as it does
   * after a restart, this resolves with the member that suits the client now.
   */
  async review(members: readonly PeerId[], isSpread: boolean, leader: PeerId): Promise<PeerEntry | undefined> {
    const healthy = this.#healthy(this.#members()).filter(({ peerId }) => members.includes(peerId))
    const candidates = new Set(healthy.flatMap(({ peerId }) => (isSpread && peerId === leader ? [] : peerId)))
    const wasDue = this.#hasNewcomer
    this.#hasNewcomer = !candidates.isSubsetOf(this.#considered)
    this.#considered = candidates
    if (!wasDue || this.#hasNewcomer) return undefined
    await Promise.all(healthy.slice(0, MAX_MEASURED).map((each) => this.#ping(each)))
    return this.#best(
      healthy.filter((each) => this.#tripOf(each) < Infinity),
      isSpread,
      leader,
    )
  }

  async #ping({ peerId }: PeerEntry): Promise<void> {
    if (this.#isLocal(peerId)) return
    this.#trips.set(peerId, await this.#discovery.measureRtt(peerId, { once: true }).catch(() => undefined))
  }

  /**
   * Resolves with the connected member whose pause has ended first. The others are dialled in the background, because a dial of a
   * dead member takes seconds. If there is none, it resolves with undefined when that may have changed.
   */
  async #nextFailed(signal: AbortSignal): Promise<PeerEntry | undefined> {
    const { clock, connections } = this.#discovery.endpoint
    const before = connections.value
    const { connected = [], apart = [] } = Object.groupBy(this.#members(), ({ peerId }) =>
      before.has(peerId) || this.#isLocal(peerId) ? 'connected' : 'apart',
    )
    for (const { peerId } of apart) void this.#dial(peerId, signal)
    const dueOf = ({ peerId }: PeerEntry): number => (this.#failures.get(peerId)?.at ?? 0) + (this.#failures.get(peerId)?.pause ?? 0)
    const [first] = connected.sort((a, b) => dueOf(a) - dueOf(b))
    const left = first === undefined ? REDIAL_MS : Math.ceil(dueOf(first) - clock.monotonic())
    if (left <= 0) return first
    const change = (ended: AbortSignal): Promise<unknown> => connections.until((now) => now !== before, { signal: ended })
    await deadline(clock, Math.min(left, REDIAL_MS), change, () => NO_CHANGE, { signal }).catch((error: unknown) => {
      if (error !== NO_CHANGE) throw error
    })
    return undefined
  }

  async #dial(peerId: PeerId, signal: AbortSignal): Promise<void> {
    if (this.#dialled.has(peerId)) return
    this.#dialled.add(peerId)
    try {
      await this.#discovery.endpoint.connect(peerId, { signal })
    } catch (error) {
      const failure = this.#failures.get(peerId)
      if (failure !== undefined) this.#failures.set(peerId, { ...failure, why: (error as Error).message, reason: undefined })
    } finally {
      this.#dialled.delete(peerId)
    }
  }

  /** Whether another member than `leader` is near, and has neither failed nor led lately. In a fork, each member may lead. */
  hasAlternativeTo(leader: PeerId): boolean {
    const since = this.#discovery.endpoint.clock.monotonic() - AVOID_MS
    const mayFollow = ({ peerId }: PeerEntry): boolean => peerId !== leader && (this.#leftAsLeader.get(peerId) ?? -Infinity) < since
    return this.#near(this.#healthy(this.#members()), true).some(mayFollow)
  }

  leftLeader(peerId: PeerId): void {
    this.#leftAsLeader.set(peerId, this.#discovery.endpoint.clock.monotonic())
  }

  linkFailed(peerId: PeerId, { name, detail = name === 'GroupNotFound' ? NOT_SERVED : name }: CloseReason): void {
    this.#tried.add(peerId)
    if (detail === OTHER_LINEAGE) this.#failed(peerId, detail, 'other-lineage')
    else this.#failed(peerId, detail, name === 'NotAllowed' ? 'not-allowed' : undefined)
  }

  /** Returns a connected member that the client has yet to try in place of `peerId`, if there is one. */
  insteadOf(peerId: PeerId): PeerEntry | undefined {
    const connections = this.#discovery.endpoint.connections.value
    this.#tried.add(peerId)
    return this.#members().find((each) => connections.has(each.peerId) && !this.#tried.has(each.peerId))
  }

  /**
   * Whether the members of the client's lineage are gone: each has left, is in another lineage, or has no connection. If the last one
   * has fallen silent, at the wall time `silentSince`, a partition may be the cause. They then count as gone only if as many new
   * members have started since.
   */
  areGone(known: readonly PeerId[], silentSince: number | undefined): boolean {
    const connections = this.#discovery.endpoint.connections.value
    const { own = [], others = [] } = Object.groupBy(this.#members(), ({ peerId }) =>
      known.includes(peerId) && this.#failures.get(peerId)?.reason !== 'other-lineage' ? 'own' : 'others',
    )
    if (silentSince === undefined) return !own.some(({ peerId }) => connections.has(peerId))
    return own.length === 0 || others.filter(({ startedAt }) => startedAt >= silentSince).length >= known.length
  }

  #failed(peerId: PeerId, why: string, reason?: Failure['reason']): void {
    const pause = Math.min(reason ? REFUSED_PAUSE_MS : PAUSE_MS.max, 2 * (this.#failures.get(peerId)?.pause ?? PAUSE_MS.min / 2))
    this.#failures.set(peerId, { at: this.#discovery.endpoint.clock.monotonic(), pause, why, reason })
  }

  /** Makes the next choice prefer the members that respond now, since a partition that silences one member may silence others. */
  forgetRoundTrips(): void {
    this.#trips.clear()
  }

  served(peerId: PeerId): void {
    this.#failures.delete(peerId)
    this.#tried.clear()
  }

  #members(): PeerEntry[] {
    const catalog = this.#discovery.catalog.value
    return [...catalog, ...(this.#mayBeLocal ? [catalog.me] : [])].filter(({ groups }) => groups.has(this.#group))
  }

  #isLocal(peerId: PeerId): boolean {
    return peerId === this.#discovery.endpoint.id
  }

  #healthy(members: readonly PeerEntry[]): PeerEntry[] {
    const since = this.#discovery.endpoint.clock.monotonic() - AVOID_MS
    return members.filter(({ peerId, unreachableSince }) => {
      if (unreachableSince !== undefined && !this.#failures.has(peerId)) this.#failed(peerId, 'it is unreachable')
      return unreachableSince === undefined && (this.#failures.get(peerId)?.at ?? -Infinity) < since
    })
  }

  #near(members: readonly PeerEntry[], isSpread: boolean): PeerEntry[] {
    const nearest = Math.min(...members.map((each) => this.#tripOf(each)))
    return members.filter((each) => this.#tripOf(each) <= nearest + (isSpread ? NEAR_MS.spread : NEAR_MS.other))
  }

  #tripOf({ peerId }: PeerEntry): number {
    return this.#isLocal(peerId) ? 0 : (this.#trips.get(peerId) ?? Infinity)
  }

  /** Measures the round trips that are unknown. It waits only while no member that may serve has one. */
  async #measure(members: readonly PeerEntry[], signal: AbortSignal): Promise<void> {
    const healthy = this.#healthy(members)
    const unknown = healthy.filter((each) => this.#tripOf(each) === Infinity).slice(0, MAX_MEASURED)
    if (members.length === 1 || unknown.length === 0) return
    const measurements = unknown.map((each) => this.#ping(each))
    if (unknown.length < healthy.length) return
    const { clock } = this.#discovery.endpoint
    await abortable(Promise.race(this.#failures.size === 0 ? measurements : [...measurements, sleep(clock, REMEASURE_MS)]), signal)
    await Promise.race([Promise.all(measurements), sleep(clock, STRAGGLER_MS)])
  }
}
