import { Alarm } from '@mosaik/core/internal'
import type { LineageId } from '@mosaik/raft'
import type { LocksState } from '../../kinds/locks/state.ts'
import { wallTime } from './lease-keeper.ts'
import type { CollectionReplica } from '../replica.ts'
import { listenToNotes, sendNote, type TimeNote } from './time-notes.ts'

/** The longest `leaseTimeout` of Locks, ms. With `quorum`, a lineage in memory or a child waits this long before it grants. */
export const MAX_LOCK_LEASE_MS = 20_000
/** Time without a quorum after which a lineage waits again, ms. It is a little less than the wait of another lineage. */
const ABSENCE_MS = 17_000
/** The limit is at least this many heartbeat intervals, because a beat may be acknowledged only with the next one. */
const ABSENCE_BEATS = 3
/** Time without a quorum that makes a running wait start again, ms. An ordinary election takes less. */
const INTERRUPTION_MS = 3_000
/** Interval at which a member with `quorum` checks when it has last heard one, ms. */
const WATCH_MS = 1_000
const DECIDE_TIMEOUT_MS = 1_000
const RETRY_MS = 50

type GateReplica = CollectionReplica<Pick<LocksState, 'gate'>>

/** Runs the gate of standalone Locks, or of all Locks of a database. */
export function driveGate(replica: GateReplica): void {
  const gate = new LockGate(replica)
  replica.listen(() => gate.check())
  listenToNotes(replica, (_, note) => gate.receive(note))
}

/** Keeps the metrics of one replica of Locks. */
export function driveLocks(replica: CollectionReplica<LocksState>): void {
  const [held, waiting] = [replica.metrics.gauge('locks.held'), replica.metrics.gauge('locks.waiting')]
  replica.listen(() => {
    const { table } = replica.machine.state
    held.set(table.held)
    waiting.set(table.requests.size - table.held)
  })
}

/**
 * Decides, as the leader, from when on locks may be granted: once no holder in another lineage can have a valid lease.
 * Every member keeps the observations for this decision, since it may be the next leader, or know more than a new one.
 */
class LockGate {
  readonly #replica: GateReplica
  readonly #alarm: Alarm
  /** The lineage in which this member was last online. */
  #lineage: LineageId | undefined
  #wasOnline = false
  // The following times are monotonic.
  #onlineAt: number
  /** When this member last knew that it had a quorum. `#onlineAt` may be much later, since Raft's timeouts do not count a stall. */
  #quorumAt: number
  /** When this member was last online before it entered its lineage. */
  #parentHeardAt = 0
  /** Since when this member has been online in its lineage, apart from short interruptions. */
  #steadySince = 0
  // The next two are 0 at first, and again after a long time without a quorum.
  /** The first term in which this member was online. The decisions of earlier terms may be out of date. */
  #onlineIn = 0
  /** The first term since then in which the gate was open. */
  #openIn = 0
  /** The last term in which this member told the leader so. */
  #toldIn = 0
  /**
   * The term whose gate this member distrusts for one whole wait. Either it seemed to be online in that term but long had
   * no quorum, or it has opened the gate without waiting.
   */
  #distrustedIn = 0
  /** No decision is sent before this time. */
  #retryAt = 0

  constructor(replica: GateReplica) {
    this.#replica = replica
    this.#onlineAt = this.#quorumAt = replica.clock.monotonic()
    this.#alarm = new Alarm(replica.clock, replica.signal, () => {
      this.check()
      if (replica.isOnline) this.#quorumAt = Math.max(this.#quorumAt, replica.clock.monotonic() - replica.group.leadership.quorumSilence())
    })
  }

  check(): void {
    const { clock, group, quorum, isOnline } = this.#replica
    const now = clock.monotonic()
    this.#observe(now, isOnline)
    if (quorum > 1 && isOnline) this.#alarm.ringBy(now + WATCH_MS)
    if (!this.#replica.isLeading) return this.#tellLeader()
    const { gate } = this.#replica.machine.state
    let opensAt = this.#opensAt()
    if (opensAt > now && quorum > 1 && this.#mayOpenEarly()) {
      // The leader closes the gate again if another lineage appears during the wait that it skips.
      this.#distrustedIn = group.term
      this.#onlineIn = 0
      opensAt = now
    }
    const isOpen = opensAt <= now
    if (!isOpen) this.#alarm.ringBy(opensAt)
    if (gate.term === group.term && gate.lineage === group.lineage && gate.isOpen === isOpen) return
    if (now < this.#retryAt) return this.#alarm.ringBy(this.#retryAt)
    this.#retryAt = Infinity
    const answered = (): void => {
      this.#retryAt = clock.monotonic() + RETRY_MS
      this.check()
    }
    // If the command fails, the gate still differs from the decision, which is then sent again.
    const args = [group.term, group.lineage, isOpen, wallTime(clock)]
    this.#replica.execute('~gate', args, { timeout: DECIDE_TIMEOUT_MS }).then(answered, answered)
  }

  receive(note: TimeNote): void {
    if (note.type !== 'gate-was-open') return
    const { clock, group, isOnline, isLeading } = this.#replica
    this.#observe(clock.monotonic(), isOnline)
    // The note may be old. It still holds if this member has had no long absence since it closed the gate.
    if (!isLeading || note.lineage !== group.lineage || note.term !== group.term || note.term === this.#distrustedIn) return
    this.#openIn ||= note.term - 1
    this.check()
  }

  /** Tells a leader that has closed the gate that it need not wait. The leader may only have started recently. */
  #tellLeader(): void {
    const { group, machine, quorum, isOnline } = this.#replica
    const { term, lineage, isOpen } = machine.state.gate
    if (isOpen || quorum <= 1 || !isOnline || this.#openIn === 0 || term === this.#toldIn) return
    if (term !== group.term || lineage !== group.lineage || group.leader === undefined) return
    this.#toldIn = term
    sendNote(this.#replica, [group.leader], { type: 'gate-was-open', lineage, term })
  }

  #observe(now: number, isOnline: boolean): void {
    const { group, machine, quorum } = this.#replica
    if (quorum > 1 && now - this.#quorumAt >= Math.max(ABSENCE_MS, ABSENCE_BEATS * group.leadership.heartbeatInterval)) {
      this.#onlineIn = this.#openIn = 0
      this.#steadySince = now
      if (this.#wasOnline) this.#distrustedIn = group.term
    }
    if (now - this.#onlineAt >= INTERRUPTION_MS) this.#steadySince = now
    if (isOnline && group.lineage !== this.#lineage) {
      this.#lineage = group.lineage
      this.#parentHeardAt = this.#wasOnline ? now : this.#onlineAt
      this.#steadySince = now
      this.#onlineIn = this.#openIn = this.#toldIn = this.#distrustedIn = 0
    }
    if (isOnline || this.#wasOnline) this.#onlineAt = now
    if (isOnline && !this.#wasOnline) this.#quorumAt = now // a strong read has just succeeded
    this.#wasOnline = isOnline
    const { term, lineage, isOpen } = machine.state.gate
    if (isOnline && now - this.#steadySince >= MAX_LOCK_LEASE_MS) this.#distrustedIn = 0
    if (isOnline && group.term !== this.#distrustedIn) this.#onlineIn ||= group.term
    if (this.#onlineIn === 0 || term < this.#onlineIn || lineage !== this.#lineage) return
    if (isOpen) this.#openIn ||= term
    else if (this.#openIn === term) this.#openIn = 0 // the leader has stood still, so its earlier decision was out of date
  }

  /**
   * Whether the leader may skip the wait of a `quorum`. A lineage on disks does not fork by itself, and its log lists all
   * its holders. A child waits once, for the holders of its parent. A wait that has begun is finished.
   */
  #mayOpenEarly(): boolean {
    const { machine, group } = this.#replica
    const { term, lineage, isOpen } = machine.state.gate
    if (term > 0 && !(isOpen && lineage === group.lineage)) return false
    const { isOnDisks, isChild, seesOtherLineage } = group.leadership.situation()
    return isOnDisks && !seesOtherLineage && !(isChild && term === 0)
  }

  /** Returns the monotonic time from which locks may be granted. */
  #opensAt(): number {
    const { machine, group, quorum } = this.#replica
    if (quorum > 1) return this.#openIn > 0 ? 0 : this.#steadySince + MAX_LOCK_LEASE_MS
    const { term, lineage, isOpen } = machine.state.gate
    if (term === 0 || (isOpen && lineage === group.lineage)) return 0
    return (
      this.#parentHeardAt +
      (machine.time?.leases.values().reduce((longest, { timeout }) => Math.max(longest, Math.min(timeout, MAX_LOCK_LEASE_MS)), 0) ?? 0)
    )
  }
}
