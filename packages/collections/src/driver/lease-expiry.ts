import type { Gauge } from '@mosaik/core'
import { Alarm } from '@mosaik/core/internal'
import type { LineageId } from '@mosaik/raft'
import type { Timekeeper } from '../machines/time/timekeeper.ts'
import { wallTime } from './lease-keeper.ts'
import type { CollectionReplica } from './replica.ts'

/** Time that a new leader leaves for renewals before it ends a lease, ms. */
const GRACE_MS = 500
/** Shortest time between two searches for overdue leases, ms. */
const SCAN_GAP_MS = 100
/** Time after which the leader proposes a lease's expiry again, ms. */
const RETRY_MS = 1_000

/**
 * Ends the leases that are no longer renewed. Every member notes when it applied each renewal, which is after the holder
 * sent it. So a new leader knows which leases are overdue, and their holders have given them up by then.
 */
export class LeaseExpiry {
  readonly #replica: CollectionReplica<unknown>
  readonly #time: Timekeeper
  readonly #alarm: Alarm
  /** For each lease, the monotonic time at which it is overdue, unless it gets more than `renewals` renewals. */
  readonly #deadlines = new Map<string, { readonly renewals: number; at: number }>()
  #active: Gauge | undefined
  #lineage: LineageId | undefined
  #hadLeader = false
  /** Monotonic time at which this member last lost a leader. */
  #leaderLostAt: number

  constructor(replica: CollectionReplica<unknown>, time: Timekeeper) {
    this.#replica = replica
    this.#time = time
    this.#leaderLostAt = replica.clock.monotonic()
    this.#alarm = new Alarm(replica.clock, replica.signal, () => this.#scan())
    time.onLease = (id) => this.#note(id)
    replica.listen(() => this.#follow())
    replica.whileLeading(() => this.#takeOffice())
    replica.onReplaced(() => {
      for (const id of [...this.#deadlines.keys(), ...time.leases.keys()]) this.#note(id)
    })
  }

  #note(id: string): void {
    const { leases } = this.#time
    const lease = leases.get(id)
    this.#active ??= this.#replica.metrics.gauge('leases.active')
    this.#active.set(leases.size)
    if (lease === undefined) return void this.#deadlines.delete(id)
    const at = this.#replica.clock.monotonic() + lease.timeout
    this.#deadlines.set(id, { renewals: lease.renewals, at })
    if (this.#replica.isLeading) this.#alarm.ringBy(at)
  }

  #follow(): void {
    const { group, clock } = this.#replica
    const { isOnline, lineage } = group
    if (lineage !== this.#lineage) {
      // The parent of a child lineage may have committed renewals that this member has not seen, until it was last heard.
      const heardAt = this.#hadLeader ? clock.monotonic() : this.#leaderLostAt
      for (const [id, due] of this.#deadlines) due.at = Math.max(due.at, heardAt + (this.#time.leases.get(id)?.timeout ?? 0))
      this.#lineage = lineage
    }
    if (this.#hadLeader && !isOnline) this.#leaderLostAt = clock.monotonic()
    this.#hadLeader = isOnline
  }

  #takeOffice(): void {
    if (this.#deadlines.size === 0) return
    const earliest = this.#replica.clock.monotonic() + GRACE_MS
    for (const due of this.#deadlines.values()) due.at = Math.max(due.at, earliest)
    this.#alarm.ringBy(earliest)
  }

  #scan(): void {
    if (!this.#replica.isLeading) return
    const now = this.#replica.clock.monotonic()
    let next = Infinity
    for (const [id, due] of this.#deadlines) {
      if (due.at <= now) {
        due.at = now + RETRY_MS
        // If the command fails, the lease is still overdue at the next attempt.
        this.#replica.execute('~expire', [id, due.renewals, wallTime(this.#replica.clock)], { timeout: RETRY_MS }).catch(() => {})
      }
      next = Math.min(next, due.at)
    }
    this.#alarm.ringBy(Math.max(next, now + SCAN_GAP_MS))
  }
}
