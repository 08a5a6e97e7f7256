import { Alarm } from '@mosaik/core/internal'
import type { LineageId } from '@mosaik/raft'
import type { LocksState } from '../machines/locks-state.ts'
import { wallTime } from './lease-keeper.ts'
import type { CollectionReplica } from './replica.ts'
import { listenToNotes, sendNote, type TimeNote } from './time-notes.ts'

/** The longest `leaseTimeout` of Locks, ms. With `quorum`, a lineage waits this long before it grants. */
export const MAX_LOCK_LEASE_MS = 20_000
/**
 * Time that a member may need to notice that the quorum is gone, in election timeouts and at least in ms. The leader needs one
 * timeout, and a follower that still reaches it needs another.
 */
const NOTICE = { timeouts: 2.5, ms: 3_000 }
/** Time without a quorum that makes a running wait start again, ms. An ordinary election takes less. */
const INTERRUPTION_MS = 3_000
/** Interval at which a member with `quorum` looks at the clock, so that it notices when its process stood still, ms. */
const WATCH_MS = 1_000
/** Time between two such looks from which the process counts as having stood still, ms. */
const STALL_MS = 2_000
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
  /** The term in which this member's process stood still for long. What it knows of that term's gate may be out of date. */
  #stalledIn = 0
  /** The latest stall, until a strong read that began after it has succeeded. Raft's timeouts do not count a stall. */
  #stall: { readonly term: number } | undefined
  /** Time from which the next look shows a stall. */
  #lateAt = Infinity
  /** No decision is sent before this time. */
  #retryAt = 0

  constructor(replica: GateReplica) {
    this.#replica = replica
    this.#onlineAt = replica.clock.monotonic()
    this.#alarm = new Alarm(replica.clock, replica.signal, () => this.check())
  }

  check(): void {
    const { clock, group } = this.#replica
    const now = clock.monotonic()
    this.#observe(now)
    if (!this.#replica.isLeading) return this.#tellLeader()
    const { gate } = this.#replica.machine.state
    const opensAt = this.#opensAt()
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
    const { clock, group, isLeading } = this.#replica
    this.#observe(clock.monotonic())
    // The note may be old. It still holds if this member has had no long absence since it closed the gate.
    if (!isLeading || note.lineage !== group.lineage || note.term !== group.term || note.term === this.#stalledIn) return
    this.#openIn ||= note.term - 1
    this.check()
  }

  /** Tells a leader that has closed the gate that it need not wait. The leader may only have started recently. */
  #tellLeader(): void {
    const { group, machine, quorum } = this.#replica
    const { term, lineage, isOpen } = machine.state.gate
    if (isOpen || quorum <= 1 || !this.#wasOnline || this.#openIn === 0 || term === this.#toldIn) return
    if (term !== group.term || lineage !== group.lineage || group.leader === undefined) return
    this.#toldIn = term
    sendNote(this.#replica, [group.leader], { type: 'gate-was-open', lineage, term })
  }

  #observe(now: number): void {
    const { group, machine, quorum } = this.#replica
    this.#watchForStall(now)
    const isOnline = this.#replica.isOnline && this.#stall === undefined
    const absence = now - this.#onlineAt
    if (quorum > 1 && absence >= this.#maxAbsence()) {
      this.#onlineIn = this.#openIn = 0
      this.#stalledIn = this.#stall?.term ?? this.#stalledIn
    }
    if (absence >= INTERRUPTION_MS) this.#steadySince = now
    if (isOnline && group.lineage !== this.#lineage) {
      this.#lineage = group.lineage
      this.#parentHeardAt = this.#wasOnline ? now : this.#onlineAt
      this.#steadySince = now
      this.#onlineIn = this.#openIn = this.#toldIn = this.#stalledIn = 0
    }
    if (isOnline || (this.#wasOnline && this.#stall === undefined)) this.#onlineAt = now
    this.#wasOnline = isOnline
    const { term, lineage, isOpen } = machine.state.gate
    if (isOnline && group.term !== this.#stalledIn) this.#onlineIn ||= group.term
    if (this.#onlineIn === 0 || term < this.#onlineIn || lineage !== this.#lineage) return
    if (isOpen) this.#openIn ||= term
    else if (this.#openIn === term) this.#openIn = 0 // the leader has stood still, so its earlier decision was out of date
  }

  #watchForStall(now: number): void {
    const { group, quorum, isOnline } = this.#replica
    if (quorum <= 1) return
    const isLate = now >= this.#lateAt
    this.#lateAt = isOnline ? now + STALL_MS : Infinity
    if (isOnline) this.#alarm.ringBy(now + WATCH_MS)
    if (!isLate) return
    const isConfirming = this.#stall !== undefined
    this.#stall = { term: group.term }
    if (!isConfirming) this.#confirmQuorum().catch(() => {}) // it fails only when the replica ends
  }

  async #confirmQuorum(): Promise<void> {
    const { clock, membership, signal } = this.#replica
    while (this.#stall !== undefined) {
      const [stall, began] = [this.#stall, clock.monotonic()]
      await membership.confirmCurrent(signal)
      this.#observe(clock.monotonic())
      this.#onlineAt = began
      if (this.#stall === stall) this.#stall = undefined
    }
    this.check()
  }

  /** Returns the time without a quorum after which a lineage waits again, ms. Another lineage may have granted by then. */
  #maxAbsence(): number {
    const notice = Math.max(NOTICE.ms, NOTICE.timeouts * this.#replica.group.office.electionTimeout)
    return Math.max(INTERRUPTION_MS, MAX_LOCK_LEASE_MS - notice)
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
