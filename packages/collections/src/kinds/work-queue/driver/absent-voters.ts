import type { PeerId } from '@mosaik/core'
import { type AbsentVoter, MAX_HOLD_MS, type Silencing } from '../logic/clearance.ts'
import type { JobListener } from '../machine/queue.ts'
import type { WorkQueueState } from '../machine/state.ts'
import { addListener, type MemberCopy } from '../../../host/local-copy.ts'

/**
 * A connection that outlasts its bond by this time belongs to a blocked process, ms. Transports notice a dead process
 * sooner, and the endpoint closes the connection of a blocked one later.
 */
const BLOCKED_AFTER_MS = 4_000
/** A job has started *alone* if its worker had started no other for this time, ms. A busy worker dies after a start by chance. */
const ALONE_MS = 5_000
/** A process that acknowledges a heartbeat this long after a job's start has not crashed at that start, ms. */
const SURVIVED_MS = 250
/** Longest silence of a running process, in heartbeat intervals. */
const SILENT_INTERVALS = 3
/** The smallest number of voters that can spare one. */
const ENOUGH_SEATS = 3

/** The last start of a job on one worker. */
interface Start {
  /** Monotonic time. */
  at: number
  /** Set if the job has started alone: a log index below that of its assignment. */
  aloneAfter: number | undefined
  /** Whether an earlier leader has assigned the job, so that it may have started there long before `at`. */
  isInherited: boolean
}

interface Absence {
  /** Monotonic time at which the bond ended. */
  readonly since: number
  /** The numbers of voters, and of voters and learners, at that time. */
  readonly seats: number
  readonly electors: number
  readonly hadSeat: boolean
  /** Whether the process fell silent as soon as it had started a job alone. */
  followsStart: boolean
  hasDied: boolean
}

/** Notes which voters and learners have lost their bond with this member without a goodbye, and how. */
export class AbsentVoters {
  /** Monotonic time at which the last of them did. */
  lastAt: number = -Infinity
  readonly #replica: MemberCopy<WorkQueueState<unknown, unknown>>
  readonly #absences = new Map<PeerId, Absence>()
  /**
   * The voters and learners that have a bond with this member, and the monotonic time since which they have it. A learner leaves the
   * group's members with its bond.
   */
  readonly #bonded = new Map<PeerId, number>()
  /** Monotonic time since which each peer has been among the group's members. A voter stays one while it reconnects. */
  #memberSince = new Map<PeerId, number>()
  /** By worker id. */
  readonly #starts = new Map<string, Start>()

  constructor(replica: MemberCopy<WorkQueueState<unknown, unknown>>) {
    this.#replica = replica
    for (const watch of [replica.group.bonds, replica.group.members, replica.host.endpoint.connections])
      replica.follow<unknown>(watch, () => this.#observe())
    addListener(replica.machine.state.queue.listeners, this.#onJob, replica.signal)
  }

  /** Returns those that are neither back nor replaced, given the number of voters that respond. */
  list(responding: number): AbsentVoter[] {
    this.#observe()
    const now = this.#replica.clock.monotonic()
    return [...this.#absences].flatMap(([peer, { since, seats, electors, followsStart, hasDied }]) => {
      if (responding >= Math.min(electors, Math.max(seats, ENOUGH_SEATS))) return []
      const cause: Silencing = !hasDied ? 'blocked' : followsStart ? 'crashed' : 'died'
      return [{ peer, cause, absence: now - since, isReturning: this.#bonded.size + 1 >= electors }]
    })
  }

  readonly #onJob: JobListener = (_, before, job) => {
    if (job?.worker === undefined || job.worker === before?.worker) return
    const { clock, group, log, machine } = this.#replica
    const now = clock.monotonic()
    let start = this.#starts.get(job.worker)
    if (start === undefined) {
      for (const id of this.#starts.keys()) if (!machine.state.queue.workers.byId.has(id)) this.#starts.delete(id)
      this.#starts.set(job.worker, (start = { at: -Infinity, aloneAfter: undefined, isInherited: false }))
    }
    start.aloneAfter = now - start.at >= ALONE_MS ? log.applied : undefined
    start.at = now
    start.isInherited = group.position.value.term < group.term
    if (!start.isInherited || start.aloneAfter === undefined) return
    // A leader that the job has crashed may have lost its bond before the others learn of the start.
    const absence = this.#absences.get(machine.state.queue.workers.byId.get(job.worker)?.peer as PeerId)
    if (absence !== undefined) absence.followsStart = true
  }

  #observe(): void {
    const { group, clock, host } = this.#replica
    const now = clock.monotonic()
    const bonded = new Set(group.bonds.value.map(({ peerId }) => peerId))
    for (const { peerId, standing } of group.members.value)
      if (standing !== 'observer' && bonded.has(peerId) && !this.#bonded.has(peerId)) this.#bonded.set(peerId, now)
    this.#memberSince = new Map(group.members.value.map(({ peerId }) => [peerId, this.#memberSince.get(peerId) ?? now]))
    const before = this.#bonded.size + 1
    for (const [peer, bondedAt] of this.#bonded) {
      if (bonded.has(peer)) continue
      this.#bonded.delete(peer)
      this.#absences.delete(peer)
      const { hasDeparted, silence } = group.leadership.contactWith(peer)
      if (hasDeparted) continue
      // A process can die before its first heartbeat.
      const heardAt = Math.max(now - silence, bondedAt)
      const start = this.#startBeforeSilence(peer, heardAt)
      // A replacement may connect before the bond of the dead process ends. A member that has joined before the job's start is none.
      const aliveAt = start?.isInherited === false ? Math.max(heardAt, start.at) : heardAt
      const isLater = (other: PeerId): boolean => bonded.has(other) && (this.#memberSince.get(other) ?? now) > aliveAt
      const electors = before - [...this.#bonded.keys()].filter(isLater).length
      const seated = group.members.value.filter(({ standing }) => standing === 'voter').map(({ peerId }) => peerId)
      const hadSeat = seated.includes(peer)
      const followsStart = start !== undefined
      this.#absences.set(peer, { since: now, seats: seated.length, electors, hadSeat, followsStart, hasDied: false })
      this.lastAt = now
    }
    for (const [peer, absence] of this.#absences) {
      absence.hasDied ||= !host.endpoint.connections.value.has(peer) && now - absence.since < BLOCKED_AFTER_MS
      // A learner matters only while it is blocked. A voter that is back may still lack its seat, which `list` checks.
      const isOver = !absence.hadSeat && (absence.hasDied || bonded.has(peer))
      if (isOver || now - absence.since >= MAX_HOLD_MS) this.#absences.delete(peer)
    }
  }

  /** Returns the start of a job at which the peer's process has fallen silent, if that job has started alone. */
  #startBeforeSilence(peer: PeerId, heardAt: number): Start | undefined {
    const { group, machine } = this.#replica
    const { match = Infinity } = group.leadership.contactWith(peer)
    const found = this.#starts.entries().find(([id, { at, aloneAfter = Infinity, isInherited }]) => {
      const wasDeadBefore = match <= aloneAfter || (!isInherited && at - heardAt > SILENT_INTERVALS * group.leadership.heartbeatInterval)
      return !wasDeadBefore && heardAt < at + SURVIVED_MS && machine.state.queue.workers.byId.get(id)?.peer === peer
    })
    return found?.[1]
  }
}
