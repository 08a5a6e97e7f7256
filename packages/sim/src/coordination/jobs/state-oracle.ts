import type { JobInfo } from '@mosaik/node'
import { CATCH_UP_MS } from '../harness/member.ts'
import { BACKOFF_MS, createJobRecord, EVERY_MS, POSTPONE_MS, SCHEDULED_ATTEMPTS } from './records.ts'
import type { JobRecord, JobScript, JobsMember } from './records.ts'
import type { JobsRun } from './rules.ts'
import type { RunOracle } from './run-oracle.ts'

type Info = JobInfo<JobScript, number>
type WorkerTimes = Pick<RunOracle, 'idleSince'>

/** A job that is not completed, as one member's `changes()` show it. */
interface ShownJob {
  readonly info: Info
  /** The virtual time and the log index at which the job entered its state. */
  readonly at: number
  readonly index: number
}

/** Judges the states that the jobs go through, as each member reports them. */
export class StateOracle {
  readonly #run: JobsRun
  readonly #jobs: Map<string, JobRecord>
  readonly #capacity: number
  readonly #shown = new Map<JobsMember, Map<string, ShownJob>>()
  readonly #scheduledIds = new Set<string>()
  readonly #deadLetters = new Set<string>()
  /** Ids of the jobs that have lost a worker. The queue may hold them back to protect its majority. */
  readonly #lost = new Set<string>()
  /** Virtual time at which such a job was last active, or a voter was missing. */
  #riskyAt = 0
  /** Virtual time at which a call of `schedule` first returned. */
  #scheduledAt = Infinity
  /** Virtual time at which the schedule last had a reason to add no job. */
  #skippedAt = 0

  constructor(run: JobsRun, jobs: Map<string, JobRecord>, capacity: number) {
    this.#run = run
    this.#jobs = jobs
    this.#capacity = capacity
  }

  start(member: JobsMember): void {
    const shown = new Map<string, ShownJob>()
    this.#shown.set(member, shown)
    member.spawn(async () => {
      // After a reset, the changes up to this index are already part of the state that was read.
      let readAt = 0
      for await (const change of member.handle.changes()) {
        if (member.state === 'killed') return
        if (change.type !== 'write') {
          readAt = member.handle.version.index
          shown.clear()
          for (const info of member.handle.jobs()) this.#onJob(member, info.id, info, readAt, false)
        } else if (change.version.index > readAt) this.#onJob(member, change.id, change.job, change.version.index, member.handle.isOnline)
        // The queue may be full only between two checks.
        if (shown.size >= this.#capacity) this.#skippedAt = this.#run.now
      }
    })
  }

  scheduled(): void {
    this.#scheduledAt = Math.min(this.#scheduledAt, this.#run.now)
  }

  /** `reader` is a member of a steady group, if there is one. */
  check(members: readonly JobsMember[], reader: JobsMember | undefined, workers: WorkerTimes): void {
    const run = this.#run
    // The schedule also skips times while the group is interrupted, and any member may lead then.
    if ((reader === undefined ? members : [reader]).some((member) => this.#blocksSchedule(member))) this.#skippedAt = run.now
    if (reader === undefined) return
    const shown = [...(this.#shown.get(reader) as Map<string, ShownJob>).values()]
    const { waiting, delayed, active, failed } = reader.handle.counts
    if (waiting + delayed + active + failed !== shown.length)
      run.violate('changes-tell-all', `${reader.name} counts ${JSON.stringify(reader.handle.counts)}, but has ${shown.length} open jobs`)
    if (shown.length >= this.#capacity) run.count('full queues')
    const added = shown.filter(({ info }) => !info.data.isScheduled).length
    if (added > this.#capacity && !run.interruptions.hasForkedSince(0)) run.violate('capacity-holds', `${reader.name} has ${added} jobs`)
    const voters = reader.handle.group.members.value.filter(({ standing }) => standing === 'voter')
    // A voter that has lost its seat is missing too, until it is replaced.
    const isWhole =
      voters.length >= (run.plan.voters === 4 ? 3 : Math.min(run.plan.voters, 5)) &&
      voters.every(({ peerId }) => members.some(({ endpoint, isServed }) => endpoint.id === peerId && isServed))
    if (!isWhole || shown.some(({ info }) => info.state === 'active' && this.#lost.has(info.id))) this.#riskyAt = run.now
    for (const job of shown) this.#checkProgress(job, members, workers)
    const scheduled = shown.filter(({ info }) => info.data.isScheduled && info.state !== 'failed')
    if (scheduled.length > 1 && !run.interruptions.hasForkedSince(0))
      run.violate('one-job-at-a-time', `${reader.name} has ${scheduled.length} unfinished jobs of the schedule`)
    if (
      run.interruptions.isOverdue(Math.max(this.#scheduledAt, this.#skippedAt), EVERY_MS) &&
      !run.interruptions.mayHaveLost(this.#scheduledAt)
    )
      run.violate('at-most-1s-late', `the schedule has added no job for ${Math.round(run.now - this.#skippedAt)} ms`)
  }

  conclude({ handle }: JobsMember): void {
    const run = this.#run
    const { interruptions } = run
    for (const { id, addedAt, adds, removingAt, removedAt, completedAt, calledAt } of this.#jobs.values()) {
      const state = handle.get(id)?.state
      if (removedAt !== Infinity && adds === 1 && state !== undefined && !interruptions.hasForkedSince(calledAt))
        run.violate('removal-cancels', `${id} was removed, but is ${state}`)
      if (removingAt !== Infinity) continue
      if (state === undefined && addedAt !== Infinity && !interruptions.mayHaveLost(addedAt)) run.violate('jobs-stay', `${id} is lost`)
      if (state !== 'completed' && completedAt !== Infinity && !interruptions.mayHaveLost(completedAt))
        run.violate('completed-once', `${id} was completed, but is ${state ?? 'gone'}`)
    }
  }

  #blocksSchedule(member: JobsMember): boolean {
    const shown = this.#shown.get(member) as Map<string, ShownJob>
    return shown.size >= this.#capacity || shown.values().some(({ info }) => info.data.isScheduled && info.state !== 'failed')
  }

  /** `isLive` is false for a state that comes from a reset or from a member that is offline. */
  #onJob(member: JobsMember, id: string, info: Info | undefined, index: number, isLive: boolean): void {
    const run = this.#run
    const shown = this.#shown.get(member) as Map<string, ShownJob>
    const before = shown.get(id)
    if (info?.error?.startsWith('the worker was lost') === true) this.#lost.add(id)
    if (info === undefined || info.state === 'completed') shown.delete(id)
    else if (before?.info.state !== info.state || before.info.attempt !== info.attempt || before.info.worker !== info.worker)
      shown.set(id, { info, at: run.now, index })
    else return
    if (info === undefined) return
    if (info.data.isScheduled) this.#onScheduled(id)
    if (!isLive) return
    run.detail?.(`${member.name} shows ${id} as ${info.state} in attempt ${info.attempt}, at index ${index}`)
    const job = this.#jobs.get(id) as JobRecord
    if (info.state === 'completed') this.#onCompleted(member, job, info)
    else if (info.state === 'failed') this.#onFailed(job, info)
    else if (info.state === 'active' && info.attempt === 1 && before?.info.state === 'waiting') this.#checkOrder(job, index, shown)
    if (before?.info.state === 'delayed' && before.info.attempt > 0) this.#checkBackoff(job, before.info.attempt)
  }

  #onScheduled(id: string): void {
    const run = this.#run
    if (this.#scheduledIds.has(id)) return
    const { size } = this.#scheduledIds.add(id)
    if (!this.#jobs.has(id)) this.#jobs.set(id, createJobRecord(id, { attempts: SCHEDULED_ATTEMPTS, priority: 0, delay: 0 }, run.now))
    run.count('scheduled jobs')
    this.#skippedAt = run.now
    if (run.interruptions.isEarly(0, size * EVERY_MS) && !run.interruptions.hasForkedSince(0))
      run.violate('never-early', `the schedule has added ${size} jobs already`)
  }

  #onCompleted({ lineage, name }: JobsMember, job: JobRecord, { result }: Info): void {
    const run = this.#run
    const known = job.results.get(lineage) ?? result
    if (!job.runs.some(({ number, outcome }) => number === result && outcome === 'returned'))
      run.violate('completed-once', `${name} shows ${job.id} with the result ${result}, which no valid run has returned`)
    // Two calls of `add` that are in flight at a fork may each have created the job on one side.
    const mayBeTwoJobs = job.adds > 1 && run.interruptions.hasForkedBetween(job.calledAt, job.addedAt)
    if (known !== result && job.removingAt === Infinity && !mayBeTwoJobs)
      run.violate('completed-once', `${job.id} has the results ${known} and ${result}`)
    job.results.set(lineage, result)
    job.completedAt = Math.min(job.completedAt, run.now)
  }

  #onFailed({ id, options, runs, calledAt }: JobRecord, { attempt }: Info): void {
    const run = this.#run
    if (!this.#deadLetters.has(id)) run.count('dead letters')
    this.#deadLetters.add(id)
    if (runs.some(({ outcome }) => outcome === 'fatal')) return
    // A claim counts even if its worker is lost before the handler starts. That cannot happen in a steady group.
    const isCalm = run.interruptions.isSteadySince(calledAt - run.plan.leaseMs - 2_000)
    const failures = runs.filter(
      ({ outcome, signal }) => outcome === 'threw' || (outcome === 'aborted' && signal.reason?.code !== 'ERR_CLOSED'),
    )
    if (attempt < options.attempts || (isCalm && failures.length < options.attempts))
      run.violate('attempts-count', `${id} has failed in attempt ${attempt} of ${options.attempts}, after ${failures.length} failed runs`)
  }

  /** Checks that no job without a key should have started before this one, which was claimed at `index`. */
  #checkOrder(job: JobRecord, index: number, shown: ReadonlyMap<string, ShownJob>): void {
    for (const [id, { info, index: since }] of shown) {
      const other = this.#jobs.get(id) as JobRecord
      if (info.state !== 'waiting' || since >= index || other.options.key !== undefined || other.retries > 0 || this.#lost.has(id)) continue
      const isEarlier =
        other.addedAt < job.calledAt && other.removingAt === Infinity && !this.#run.interruptions.hasForkedSince(other.calledAt)
      if (other.options.priority > job.options.priority || (other.options.priority === job.options.priority && isEarlier && job.adds > 0))
        this.#run.violate('jobs-keep-order', `${job.id} starts at index ${index}, while ${id} has been waiting since index ${since}`)
    }
  }

  /** Checks a job whose wait after a failed attempt has just ended. */
  #checkBackoff({ id, runs, retries, calledAt, adds }: JobRecord, attempt: number): void {
    const run = this.#run
    const failed = runs.find((each) => each.attempt === attempt && each.outcome !== 'postponed')
    if (failed === undefined || retries > 0 || adds > 1 || run.interruptions.hasForkedSince(calledAt)) return
    if (run.interruptions.isEarly(Math.min(failed.endedAt, run.now), backoffOf(attempt)))
      run.violate('never-early', `${id} waited only ${Math.round(run.now - failed.endedAt)} ms after attempt ${attempt}`)
  }

  /** Checks that a job does not stay in its state for too long. */
  #checkProgress({ info, at }: ShownJob, members: readonly JobsMember[], workers: WorkerTimes): void {
    const run = this.#run
    const { interruptions } = run
    const { id, state, attempt } = info
    const { options, runs, retries, adds, completedAt, removingAt } = this.#jobs.get(id) as JobRecord
    const text = (): string => `${id} has been ${state} for ${Math.round(run.now - at)} ms`
    // Two lineages may give one id to different jobs of the schedule, so only the clients' jobs are checked.
    const staysCompleted = adds > 0 && removingAt === Infinity && !interruptions.mayHaveLost(completedAt)
    // A member that was cut off is online again before it has caught up, and may have to reconnect and fetch a snapshot.
    if (staysCompleted && completedAt < run.now - interruptions.slackMs && interruptions.isSteadyFor(2 * CATCH_UP_MS))
      run.violate('completed-once', `${text()}, but was completed`)
    if (state === 'delayed') {
      if (attempt === 0 && options.at !== undefined) return // `DateOracle` judges it
      const ms = attempt === 0 ? Math.max(options.delay, POSTPONE_MS) : backoffOf(retries > 0 ? options.attempts : attempt)
      if (interruptions.isOverdue(at, ms)) run.violate('at-most-1s-late', `${text()}, instead of ${ms} ms`)
    } else if (state === 'waiting') {
      const isCalm = interruptions.hasOnlyLiveLeases && interruptions.isLeaseOverdue(0)
      if (
        options.key === undefined &&
        isCalm &&
        interruptions.isOverdue(Math.max(at, workers.idleSince(), this.#lost.has(id) ? this.#riskyAt : 0), 0)
      )
        run.violate('workers-work', `${text()}, although a worker has room`)
    } else if (state === 'active' && !runs.some(({ outcome, member }) => outcome === 'running' && member.endedAt === Infinity)) {
      const last = runs.at(-1)
      const isOrphan =
        last?.attempt === attempt && !members.some(({ endpoint }) => endpoint.id === info.worker) && last.member.endpoint.id === info.worker
      // After a fork, the run that ends last may not be the one that started last.
      const since = Math.max(at, ...runs.map(({ endedAt, member }) => Math.min(endedAt, member.endedAt)))
      // A job that was handed back may go to an earlier worker of the same process, whose lost lease has not ended yet.
      // After an outage, a lost worker has a full lease timeout in which to reconnect.
      const hasOneLease =
        interruptions.hasOnlyLiveLeases || (last?.member.state === 'killed' && !interruptions.hasOutageSince(last.member.endedAt))
      if (
        (isOrphan && hasOneLease && last.member.isLeaseOverdue) ||
        (interruptions.isLeaseOverdue(since) && interruptions.hasOnlyLiveLeases)
      )
        run.violate('leases-end', `${text()}, although no handler runs it`)
    }
  }
}

function backoffOf(attempt: number): number {
  return BACKOFF_MS * 2 ** (attempt - 1)
}
