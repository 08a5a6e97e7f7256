import type { PeerId } from '@mosaik/core'
import { Alarm } from '@mosaik/core/internal'
import type { MemberStatus } from '@mosaik/raft'
import { type Clearance, clearanceFor } from '../logic/clearance.ts'
import { isSuspect, type Job } from '../logic/job.ts'
import type { WorkQueueState } from '../machine/state.ts'
import { wallTime } from '../../../host/time/lease-keeper.ts'
import type { MemberReplica } from '../../../host/replica.ts'

/** Interval at which the leader judges the voters while any job has lost a worker, ms. */
const CHECK_MS = 100
/** Silence after which a voter that lacks entries does not count as responding, ms. It is well below the shortest lease. */
const SILENCE_MS = 400
/** Number of checks in a row that hold a job back before the leader warns. */
const WARN_AFTER = 10
/**
 * A connection that outlasts its bond by this time belongs to a blocked process, ms. Transports notice a dead process
 * sooner, and the endpoint closes the connection of a blocked one later.
 */
const BLOCKED_AFTER_MS = 4_000
/** Time after which a blocked voter counts as dead, so that its jobs do not wait for ever, ms. */
const MAX_BLOCKED_MS = 300_000

/** A voter that has lost its bond with this member, but not its connection. */
interface BlockedVoter {
  /** Monotonic time at which the bond ended. */
  readonly since: number
  /** Number of voters at that time. Once that number of voters respond again, the voter has been replaced. */
  readonly voters: number
}

/**
 * Keeps a job that blocks or crashes its process from taking down one voter after another. Every member notes which
 * voters are blocked, since it may be the next leader. The leader writes its {@link Clearance} to the log.
 */
export class VoterGuard {
  readonly #replica: MemberReplica<WorkQueueState<unknown, unknown>>
  readonly #alarm: Alarm
  readonly #blocked = new Map<PeerId, BlockedVoter>()
  /** The voters and learners that have a bond with this member. A learner leaves the group's members with its bond. */
  readonly #bonded = new Set<PeerId>()
  #isSending = false
  /** Number of checks in a row that have held a job back. */
  #holds = 0

  constructor(replica: MemberReplica<WorkQueueState<unknown, unknown>>) {
    this.#replica = replica
    this.#alarm = new Alarm(replica.clock, replica.signal, () => this.#decide())
    for (const watch of [replica.group.bonds, replica.group.members, replica.host.endpoint.connections])
      replica.follow<unknown>(watch, () => this.#observe())
    replica.listen(() => {
      if (!this.#isNeeded) return
      const isAwaited = replica.machine.state.queue.clearance === undefined
      this.#alarm.ringBy(replica.clock.monotonic() + (isAwaited ? 0 : CHECK_MS))
    })
  }

  get #isNeeded(): boolean {
    return this.#replica.machine.state.queue.index.lost.size > 0 && this.#replica.isLeading
  }

  #observe(): void {
    const { group, clock, host } = this.#replica
    const now = clock.monotonic()
    const bonded = new Set(group.bonds.value.map(({ peerId }) => peerId))
    for (const { peerId, standing } of group.members.value) if (standing !== 'observer' && bonded.has(peerId)) this.#bonded.add(peerId)
    const voters = this.#bonded.size + 1
    for (const peer of this.#bonded.difference(bonded)) {
      this.#bonded.delete(peer)
      if (!this.#hasLeft(peer)) this.#blocked.set(peer, { since: now, voters })
    }
    for (const [peer, { since }] of this.#blocked) {
      const hasDied = !host.endpoint.connections.value.has(peer) && now - since < BLOCKED_AFTER_MS
      if (hasDied || bonded.has(peer) || now - since >= MAX_BLOCKED_MS) this.#blocked.delete(peer)
    }
  }

  /** A node that closes the queue keeps its connection too, but leaves no seat, worker or lost job behind. */
  #hasLeft(peer: PeerId): boolean {
    const { group, machine } = this.#replica
    const { index, workers } = machine.state.queue
    const hasSeat = group.members.value.some(({ peerId, standing }) => peerId === peer && standing === 'voter')
    return !hasSeat && !index.lost.has(peer) && [...workers.byId.values()].every((worker) => worker.peer !== peer)
  }

  #decide(): void {
    const replica = this.#replica
    if (!this.#isNeeded) return
    this.#alarm.ringBy(replica.clock.monotonic() + CHECK_MS)
    const clearance = this.#judge()
    this.#warnOfWait(clearance)
    if (this.#isSending || JSON.stringify(clearance) === JSON.stringify(replica.machine.state.queue.clearance)) return
    this.#isSending = true
    // If the command fails, the state still differs from the decision at the next check.
    void replica
      .execute('clearance', [clearance, replica.machine.state.queue.lostWorkers, wallTime(replica.clock)], { timeout: '1s' })
      .catch(() => {})
      .then(() => (this.#isSending = false))
  }

  #judge(): Clearance {
    const { group } = this.#replica
    this.#observe()
    const voters = group.status().members.filter(({ standing }) => standing !== 'observer')
    // A new leader counts silence from its election, but a member that has not answered yet lags by the whole log.
    const responds = ({ lag = Infinity, silence = 0 }: MemberStatus): boolean =>
      lag === 0 || (lag < group.position.value.index && silence <= SILENCE_MS)
    const seated = voters.filter(({ standing }) => standing === 'voter')
    const silent = voters.filter((voter) => voter.isReachable && !responds(voter)).map(({ peerId }) => peerId)
    const responding = seated.filter(responds).length
    const unreplaced = [...this.#blocked].filter(([, blocked]) => responding < blocked.voters).map(([peer]) => peer)
    return clearanceFor({
      voters: voters.map(({ peerId }) => peerId),
      seats: seated.length,
      responding,
      blocked: [...silent, ...unreplaced],
      quorum: group.quorum,
    })
  }

  #warnOfWait([, suspects, withheld]: Clearance): void {
    const firsts = this.#replica.machine.state.queue.index.restricted.values().map((jobs) => jobs.first() as Job)
    const isHolding = suspects === 0 && firsts.some((job) => isSuspect(job) || withheld.includes(job.lostBy as PeerId))
    this.#holds = isHolding ? this.#holds + 1 : 0
    if (this.#holds !== WARN_AFTER) return
    this.#replica.warn(
      'jobs that may have blocked or crashed their worker wait until the group can spare a voter; restart or replace the missing replica, and run blocking handlers with inThreads()',
    )
  }
}
