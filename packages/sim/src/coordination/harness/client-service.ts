import type { CoordinationMember } from './member.ts'
import type { CoordinationRun } from './run.ts'

/** The longest time for which a client may wait while it can reach a leader with a majority, in ms. */
const WAIT_MS = 3_500
/** Time after which a client leaves a silent replica, in ms. */
const SILENCE_MS = 1_500
/** Time for which a client remembers that a replica has failed it, in ms. */
const AVOID_MS = 30_000
/** Time without a leader after which a client accepts another lineage, in ms. */
const LINEAGE_MS = 30_000
/** The default of discovery's `announceInterval`. */
const SYNC_MS = 15_000

/**
 * Checks that a client is online and that its calls end, whenever the replicas could serve it. `Interruptions` cannot tell that,
 * because it counts a client's own wait as an interruption. So this oracle looks only at the replicas and the injected faults.
 */
export class ClientServiceOracle {
  readonly #run: CoordinationRun
  readonly #client: CoordinationMember
  /** The reachable leader's lineage and term with the client's lineage, and the virtual time since which they are unchanged. */
  #offer: { readonly key: string; readonly since: number } | undefined
  #offlineSince = Infinity
  /** Virtual time of the last broken connection during this client's own large write. Such a write starts over, and later calls wait behind it. */
  #resentAt = 0
  /** Virtual time at which this client's clock was last further off than discovery tolerates. */
  #misdatedAt = -Infinity

  constructor(run: CoordinationRun, client: CoordinationMember) {
    this.#run = run
    this.#client = client
  }

  check(running: readonly CoordinationMember[]): void {
    const { now, faults, interruptions } = this.#run
    const client = this.#client
    this.#offlineSince = client.handle.isOnline ? Infinity : Math.min(this.#offlineSince, now)
    if (faults.isMisdated(client)) this.#misdatedAt = now
    if (interruptions.hadLargeWriteAt(faults.brokenAt(client), client.name)) this.#resentAt = faults.brokenAt(client)
    const leader = this.#reachableLeader(running)
    if (leader === undefined) return void (this.#offer = undefined)
    const key = `${leader.lineage} ${leader.handle.group.term} ${client.lineage}`
    if (this.#offer?.key !== key) this.#offer = { key, since: now }
    const limit = WAIT_MS + this.#detours(running) * SILENCE_MS + ((client.lineage ?? leader.lineage) === leader.lineage ? 0 : LINEAGE_MS)
    for (const { what, calledAt } of [{ what: 'the wait for a replica', calledAt: this.#offlineSince }, ...client.calls]) {
      const waited = now - Math.max(calledAt, this.#offer.since, this.#resentAt)
      if (waited > limit)
        this.#run.violate('clients-are-served', `${what} on ${client.name} has taken ${waited} ms while ${leader.name} led`)
    }
  }

  /**
   * Returns the number of cut-off replicas, beyond its own, that the client may try in vain. After broken connections it may have
   * only replicas that have failed it, and it tries those in the order of their failures.
   */
  #detours(running: readonly CoordinationMember[]): number {
    const { now, faults } = this.#run
    const client = this.#client
    if (now - faults.brokenAt(client) > AVOID_MS) return 0
    return Math.max(0, running.filter((each) => !each.isClient && faults.separates(client, each)).length - 1)
  }

  /** Returns a leader that the client can reach together with a majority of its voters, if no path is slow. */
  #reachableLeader(running: readonly CoordinationMember[]): CoordinationMember | undefined {
    const { now, faults } = this.#run
    const client = this.#client
    if (client.hasStoodStill || faults.hasSlowPath) return undefined
    // A client that starts with a wrong clock refuses the replicas' entries, and gets them again at its next sync.
    if (this.#misdatedAt >= this.#offlineSince && now < this.#misdatedAt + SYNC_MS) return undefined
    const near = running.filter((each) => !each.isClient && !each.hasStoodStill && each.handle.isOnline && !faults.separates(client, each))
    // A lineage that has ended takes no calls. If the faults have taken its successor's leader, no replica can serve the client.
    if (near.every(({ handle, yields, lineage }) => !handle.group.isLeader || yields.hasEnded(lineage))) return undefined
    return near.find(({ handle: { group } }) => {
      const voters = group.isLeader ? group.members.value.filter(({ standing }) => standing === 'voter') : []
      return 2 * voters.filter(({ peerId }) => near.some(({ endpoint }) => endpoint.id === peerId)).length > voters.length
    })
  }
}
