import { CHECK_MS } from '../harness/interruptions.ts'
import type { JobRecord, JobRun, JobsMember } from './records.ts'
import type { JobsRun } from './rules.ts'

/** How far a clock may run between two checks, in ms. */
const UNSEEN_MS = 1.1 * CHECK_MS
/** How long a job may stay delayed while a steady leader's clock is past its date, in ms. The manual promises about 2 s. */
const LATE_MS = 3_000

/** A job with the option `at` that has not started yet. */
interface DatedJob {
  readonly at: number
  /** Whether the clock of a process that may have led has reached the date since the job was added. */
  wasReached: boolean
  /** Virtual time since which a steady leader has shown the job as delayed, although its clock is past the date. */
  overdueSince: number
}

/** Judges the jobs with the option `at` by the wall clocks of the leaders. */
export class DateOracle {
  readonly #run: JobsRun
  readonly #jobs = new Map<JobRecord, DatedJob>()
  #members: JobsMember[] = []

  constructor(run: JobsRun) {
    this.#run = run
  }

  start(member: JobsMember): void {
    this.#members = [...this.#members.filter(({ endedAt }) => endedAt === Infinity), member]
  }

  add(job: JobRecord): void {
    if (job.options.at === undefined) return
    this.#jobs.set(job, { at: job.options.at, wasReached: false, overdueSince: Infinity })
    this.#readClocks()
  }

  started({ job, member }: JobRun): void {
    const dated = this.#jobs.get(job)
    if (dated === undefined) return
    this.#readClocks()
    this.#jobs.delete(job)
    this.#run.count('starts at a date')
    if (!dated.wasReached) this.#run.violate('dates-hold', `${job.id} starts on ${member.name}, although no leader has reached its date`)
  }

  check(members: readonly JobsMember[]): void {
    const { now, interruptions } = this.#run
    const leader = members.find(({ isServed, handle }) => isServed && handle.group.isLeader)
    this.#readClocks()
    for (const [{ id }, dated] of this.#jobs) {
      const isOverdue = leader?.handle.get(id)?.state === 'delayed' && leader.endpoint.clock.now() >= dated.at
      dated.overdueSince = isOverdue ? Math.min(dated.overdueSince, now) : Infinity
      if (now - dated.overdueSince > LATE_MS + interruptions.slackMs)
        this.#run.violate('dates-hold', `${id} is delayed ${Math.round(now - dated.overdueSince)} ms after the leader has reached its date`)
    }
  }

  /** While the group is interrupted, a replica may lead for too short a time to be seen. */
  #readClocks(): void {
    if (this.#jobs.size === 0) return
    const { isSteady } = this.#run.interruptions
    const mayLead = ({ endedAt, isClient, handle }: JobsMember): boolean =>
      endedAt === Infinity && !isClient && (handle.group.isLeader || !isSteady)
    const latest = Math.max(...this.#members.filter(mayLead).map(({ endpoint }) => endpoint.clock.now()))
    for (const dated of this.#jobs.values()) dated.wasReached ||= latest + UNSEEN_MS >= dated.at
  }
}
