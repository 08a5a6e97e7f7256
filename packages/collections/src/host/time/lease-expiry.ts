import { Alarm } from '@mosaik/core/internal'
import { type Gauge, mapWatch, type PeerId } from '@mosaik/core'
import type { Bond, LineageId } from '@mosaik/raft'
import { MAX_LEASES, type Timekeeper } from '../../machine/time/timekeeper.ts'
import { wallTime } from './lease-keeper.ts'
import type { MemberCopy } from '../local-copy.ts'
import type { LeaseDuties, OverdueLease } from '../copy-runtime.ts'
import { type LeaseReport, otherElectors, sendNote, type TimeNote } from './time-notes.ts'

/** Time that a new leader leaves for renewals before it ends a lease, ms. */
const GRACE_MS = 500
/** Shortest time between two searches for overdue leases, ms. */
const SCAN_GAP_MS = 100
/** Time after which the leader proposes a lease's expiry again, ms. */
const RETRY_MS = 1_000

/**
 * Ends the leases that are no longer renewed. Every member notes when it applied each renewal, which is after the holder
 * sent it. So a new leader knows which leases are overdue, and their holders have given them up by then.
 *
 * A member that joins or catches up applies renewals late, so it adopts the earlier deadlines of the other members.
 */
export class LeaseExpiry {
  readonly #replica: MemberCopy<unknown>
  readonly #time: Timekeeper
  readonly #alarm: Alarm
  /** For each lease, the monotonic time at which it is overdue, unless it gets more than `renewals` renewals. */
  readonly #deadlines = new Map<string, OverdueLease & { at: number }>()
  /** Other members' deadlines for renewals that this member has not applied yet. */
  readonly #reported = new Map<string, { readonly lineage: string; readonly renewals: number; readonly at: number }>()
  #bonds: readonly Bond[] = []
  #wasOnline = false
  /** Monotonic time at which this member last had a leader in its previous lineage. */
  #parentHeardAt = -Infinity
  /** Monotonic time before which this leader ends no lease. */
  #graceUntil = 0
  /** The last term in which this member was elected after an outage, and the monotonic time at which it was still closed. */
  #outage = { term: -1, endedAt: -Infinity }
  #active: Gauge | undefined
  #lineage: LineageId | undefined
  #hadLeader = false
  /** Monotonic time at which this member last lost a leader. */
  #leaderLostAt: number

  constructor(replica: MemberCopy<unknown>, time: Timekeeper) {
    this.#replica = replica
    this.#time = time
    this.#leaderLostAt = replica.clock.monotonic()
    this.#alarm = new Alarm(replica.clock, replica.signal, () => this.#scan())
    time.onLease = (id) => this.#note(id)
    replica.listen(() => this.#follow())
    replica.whileLeading(() => this.#startLeading())
    replica.onReplaced((cause) => {
      for (const id of [...this.#deadlines.keys(), ...time.leases.keys()])
        if (cause === 'superseded' || this.#deadlines.get(id)?.renewals !== time.leases.get(id)?.renewals) this.#note(id)
    })
    mapWatch(replica.group.bonds, (bonds) => bonds).listen((bonds) => {
      const before = this.#bonds
      this.#bonds = bonds
      if (!replica.group.isLeader) return
      const added = bonds.filter((bond) => !before.some(({ peerId, since }) => peerId === bond.peerId && since === bond.since))
      this.#report(added.map(({ peerId }) => peerId))
    })
  }

  receive(peer: PeerId, note: TimeNote): void {
    if (note.type === 'ask-leases') this.#report([peer])
    if (note.type !== 'leases') return
    const now = this.#replica.clock.monotonic()
    if (this.#reported.size + note.leases.length > MAX_LEASES) this.#reported.clear()
    for (const [id, renewals, left] of note.leases) {
      this.#reported.set(id, { lineage: note.lineage, renewals, at: now + left })
      this.#adopt(id)
    }
  }

  #report(peers: readonly PeerId[]): void {
    if (peers.length === 0 || this.#deadlines.size === 0 || this.#lineage === undefined) return
    const now = this.#replica.clock.monotonic()
    const leases = Array.from(this.#deadlines, ([id, { renewals, at }]): LeaseReport => [id, renewals, Math.max(0, Math.ceil(at - now))])
    sendNote(this.#replica, peers, { type: 'leases', lineage: this.#lineage, leases })
  }

  #adopt(id: string): void {
    const reported = this.#reported.get(id)
    const due = this.#deadlines.get(id)
    if (reported === undefined || due === undefined || due.renewals < reported.renewals) return
    this.#reported.delete(id)
    if (due.renewals > reported.renewals || reported.lineage !== this.#replica.group.lineage) return
    due.at = Math.min(due.at, Math.max(reported.at, this.#parentHeardAt + (this.#time.leases.get(id)?.timeout ?? 0)))
    if (this.#replica.isLeading) this.#alarm.ringBy(due.at)
  }

  #note(id: string): void {
    const { leases } = this.#time
    const lease = leases.get(id)
    this.#active ??= this.#replica.metrics.gauge('leases.active')
    this.#active.set(leases.size)
    if (lease === undefined) return void this.#deadlines.delete(id)
    const at = this.#replica.clock.monotonic() + lease.timeout
    const renewedAt = this.#replica.isOnline ? at - lease.timeout : this.#deadlines.get(id)?.renewedAt
    this.#deadlines.set(id, { renewals: lease.renewals, renewedAt, at })
    this.#adopt(id)
    if (this.#replica.isLeading) this.#alarm.ringBy(at)
  }

  #follow(): void {
    const { group, clock } = this.#replica
    const { isOnline, lineage } = group
    if (group.leadership.isClosed) this.#whileClosed()
    if (lineage !== this.#lineage && this.#lineage !== undefined) {
      // The previous lineage may have committed renewals that this member has not seen, up to when it last had a leader there. So each
      // lease gets a full timeout from that moment.
      this.#parentHeardAt = this.#hadLeader ? clock.monotonic() : this.#leaderLostAt
      for (const [id, due] of this.#deadlines) due.at = Math.max(due.at, this.#parentHeardAt + (this.#time.leases.get(id)?.timeout ?? 0))
    }
    this.#lineage = lineage
    const hasCaughtUp = this.#replica.isOnline && !this.#wasOnline
    this.#wasOnline = this.#replica.isOnline
    if (hasCaughtUp && this.#deadlines.size > 0 && !group.isLeader)
      sendNote(this.#replica, [group.leader as PeerId], { type: 'ask-leases' })
    if (this.#hadLeader && !isOnline) this.#leaderLostAt = clock.monotonic()
    this.#hadLeader = isOnline
  }

  #whileClosed(): void {
    const { group, clock, host } = this.#replica
    const { term } = group
    if (group.position.value.term !== term) return
    if (this.#outage.term !== term) host.startDuties?.()
    if (this.#outage.term !== term) for (const duties of host.leaseDuties.values()) duties.afterOutage()
    this.#outage = { term, endedAt: clock.monotonic() }
  }

  #startLeading(): void {
    if (this.#deadlines.size === 0) return
    this.#graceUntil = this.#replica.clock.monotonic() + GRACE_MS
    this.#alarm.ringBy(this.#graceUntil)
    sendNote(this.#replica, otherElectors(this.#replica), { type: 'ask-leases' })
  }

  #scan(): void {
    if (!this.#replica.isLeading) return
    const now = this.#replica.clock.monotonic()
    if (now < this.#graceUntil) return this.#alarm.ringBy(this.#graceUntil)
    let next = Infinity
    const byDuties = new Map<LeaseDuties, Map<string, OverdueLease>>()
    for (const [id, due] of this.#deadlines) {
      const lease = due.at <= now ? this.#time.leases.get(id) : undefined
      const duties = lease && this.#replica.host.leaseDuties.get(lease.owner)
      // After an outage, a holder gets time to reconnect and give its work back, which shows that the work has not harmed it.
      const spareUntil = lease === undefined || duties === undefined ? -Infinity : this.#outage.endedAt + lease.timeout
      if (due.at <= now && spareUntil <= now) {
        due.at = now + RETRY_MS
        if (duties === undefined) this.#expire(id, due)
        else byDuties.getOrInsertComputed(duties, () => new Map()).set(id, due)
      }
      next = Math.min(next, Math.max(due.at, spareUntil))
    }
    const isLate = (id: string): boolean => (this.#deadlines.get(id)?.at ?? 0) - now < (this.#time.leases.get(id)?.timeout ?? 0) / 2
    for (const [duties, overdue] of byDuties)
      void duties.beforeExpiry(overdue, isLate).then(() => overdue.forEach((lease, id) => this.#expire(id, lease)))
    this.#alarm.ringBy(Math.max(next, now + SCAN_GAP_MS))
  }

  #expire(id: string, { renewals }: OverdueLease): void {
    // If the command fails, the lease is still overdue at the next attempt.
    this.#replica.execute('~expire', [id, renewals, wallTime(this.#replica.clock)], { timeout: RETRY_MS }).catch(() => {})
  }
}
