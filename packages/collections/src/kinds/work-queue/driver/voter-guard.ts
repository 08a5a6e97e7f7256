import type { PeerId } from '@mosaik/core'
import { Alarm } from '@mosaik/core/internal'
import type { MemberStatus } from '@mosaik/raft'
import { type Clearance, clearanceFor } from '../logic/clearance.ts'
import { isSuspect, type Job } from '../logic/job.ts'
import type { WorkQueueState } from '../machine/state.ts'
import { wallTime } from '../../../host/time/lease-keeper.ts'
import type { MemberCopy } from '../../../host/local-copy.ts'
import { AbsentVoters } from './absent-voters.ts'

/** Interval at which the leader judges the voters while any job has lost a worker, ms. */
const CHECK_MS = 100
/** Silence after which a voter that lacks entries does not count as responding, ms. It is well below the shortest lease. */
const SILENCE_MS = 400
/** Number of checks in a row that hold a job back before the leader warns. */
const WARN_AFTER = 10

/**
 * Keeps a job that blocks or crashes its process from taking down one voter after another. Every member notes which
 * voters are absent, since it may be the next leader. The leader writes its {@link Clearance} to the log.
 */
export class VoterGuard {
  readonly #replica: MemberCopy<WorkQueueState<unknown, unknown>>
  readonly #alarm: Alarm
  readonly #absent: AbsentVoters
  /** `JobQueue.lostWorkers`, and the monotonic time at which this member saw it change. */
  #losses = { count: -1, at: 0 }
  #isSending = false
  /** Number of checks in a row that have held a job back. */
  #holds = 0

  constructor(replica: MemberCopy<WorkQueueState<unknown, unknown>>) {
    this.#replica = replica
    this.#alarm = new Alarm(replica.clock, replica.signal, () => this.#decide())
    this.#absent = new AbsentVoters(replica)
    replica.listen(() => {
      const { lostWorkers } = replica.machine.state.queue
      if (lostWorkers !== this.#losses.count) this.#losses = { count: lostWorkers, at: replica.clock.monotonic() }
      if (!this.#isNeeded) return
      const isAwaited = replica.machine.state.queue.clearance === undefined
      this.#alarm.ringBy(replica.clock.monotonic() + (isAwaited ? 0 : CHECK_MS))
    })
  }

  get #isNeeded(): boolean {
    return this.#replica.machine.state.queue.index.lost.size > 0 && this.#replica.isLeading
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
    const { group, clock } = this.#replica
    const voters = group.status().members.filter(({ standing }) => standing !== 'observer')
    // A new leader counts silence from its election, but a member that has not answered yet lags by the whole log.
    const responds = ({ lag = Infinity, silence = 0 }: MemberStatus): boolean =>
      lag === 0 || (lag < group.position.value.index && silence <= SILENCE_MS)
    const seated = voters.filter(({ standing }) => standing === 'voter')
    const silent = voters.filter((voter) => voter.isReachable && !responds(voter)).map(({ peerId }) => peerId)
    const responding = seated.filter(responds).length
    return clearanceFor({
      voters: voters.map(({ peerId }) => peerId),
      seats: seated.length,
      responding,
      silent,
      absent: this.#absent.list(responding),
      calm: clock.monotonic() - Math.max(this.#losses.at, this.#absent.lastAt),
      quorum: group.quorum,
      memberGrace: group.leadership.memberGrace,
    })
  }

  #warnOfWait([, suspects, withheld]: Clearance): void {
    const firsts = this.#replica.machine.state.queue.index.restricted.values().map((jobs) => jobs.first() as Job)
    const isHolding = firsts.some((job) => (isSuspect(job) ? suspects === 0 : withheld.includes(job.lostBy as PeerId)))
    this.#holds = isHolding ? this.#holds + 1 : 0
    if (this.#holds !== WARN_AFTER) return
    this.#replica.warn(
      'jobs that may have blocked or crashed their worker wait until the group can spare a voter, at most 5 min; restart or replace the missing replica, and run blocking handlers with inThreads()',
    )
  }
}
