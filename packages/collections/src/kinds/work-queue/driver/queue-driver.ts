import { Alarm, type CollectionDetails } from '@mosaik/core/internal'
import { addListener, isOnMember, type LocalCopy, type MemberCopy } from '../../../host/local-copy.ts'
import { wallTime } from '../../../host/time/lease-keeper.ts'
import { ENTRY_BYTES } from '../../../machine/machine.ts'
import { stateLabel } from '../logic/job-index.ts'
import { type Job, JOB_STATES } from '../logic/job.ts'
import { DEFAULT_RETENTION } from '../logic/settings.ts'
import { type JobListener, WORKER_LOST } from '../machine/queue.ts'
import type { WorkQueueState } from '../machine/state.ts'
import type { OutboxBacklog } from '../staging.ts'
import { CronDriver } from './cron.ts'
import { superviseWorkers } from './supervision.ts'
import { VoterGuard } from './voter-guard.ts'

/** Maximum number of jobs that one command removes. */
const BATCH = 1_000

/**
 * Makes the leader remove the oldest completed jobs while room is short, if the queue has the default of `retention.bytes`.
 * A completed job keeps its data, so a backlog that has drained would otherwise keep the node full for an hour.
 */
function shedCompletedJobs(replica: MemberCopy<WorkQueueState<unknown, unknown>>): void {
  const { queue } = replica.machine.state
  let isRemoving = false
  let hasWarned = false
  const review = (): void => {
    if (isRemoving || !replica.isLeading || queue.retention[1] !== DEFAULT_RETENTION[1] || !queue.hasLevel2) return
    let bytes = queue.index.bytes.completed + ENTRY_BYTES * queue.index.count('completed')
    const spare = replica.host.memory.spareBytes(replica.log, bytes)
    if (bytes <= spare) return
    const ids: string[] = []
    for (const job of queue.index.byOrder.values(stateLabel('completed'))) {
      bytes -= job.bytes + ENTRY_BYTES
      // Removing more than the excess saves a command for each further completion.
      if (ids.push(job.id) === BATCH || bytes <= spare / 2) break
    }
    if (!hasWarned)
      replica.warn('free space is low, so completed jobs are removed early; set `retention.bytes` to keep them, or add memory')
    isRemoving = hasWarned = true
    replica.execute('removeMany', [ids, 'completed', null, wallTime(replica.clock)]).then(
      () => ((isRemoving = false), review()),
      () => (isRemoving = false), // the next change tries again
    )
  }
  replica.listen(review)
}

type QueueCopy = LocalCopy<WorkQueueState<unknown, unknown>>

/** Period in which the leader warns once of each schedule that skips times, ms. */
const WARNING_GAP_MS = 60_000
/** Maximum number of schedules that the leader warns of in that period. The metric counts the skipped times of all. */
const MAX_WARNINGS = 10
/** Interval at which the age of the oldest waiting job is updated, ms. */
const AGE_GAP_MS = 1_000

/** Starts what every replica of a WorkQueue does, whichever handles it has: its metrics, and the leader's duties. */
export function driveQueue(replica: QueueCopy): void {
  reportGauges(replica)
  reportFailures(replica)
  reportSkippedTimes(replica)
  if (isOnMember(replica)) {
    superviseWorkers(replica)
    void new VoterGuard(replica)
    void new CronDriver(replica)
    shedCompletedJobs(replica)
  }
  // In a database, the machine outlives the replica.
  const { queue } = replica.machine.state
  replica.signal.addEventListener('abort', () => (queue.onSchedule = queue.onSkipped = undefined))
}

/** What the outboxes on this node have last seen, by their `JobQueue`. It is not replicated. */
export const outboxBacklogs: WeakMap<object, OutboxBacklog | undefined> = new WeakMap()

export function queueDetails({ counts, queue }: WorkQueueState<unknown, unknown>): CollectionDetails {
  const { paused = false, concurrency = Infinity, rateLimit: [max, per] = [Infinity, 0] } = queue.index.controls
  const waitingSince = queue.index.byOrder.first(stateLabel('waiting'))?.readyAt
  const outbox = outboxBacklogs.get(queue)
  return {
    jobs: counts,
    queue: {
      isPaused: paused,
      ...(concurrency !== Infinity && { concurrency }),
      ...(max !== Infinity && { rateLimit: { max, per } }),
      ...(waitingSince !== undefined && { waitingSince }),
      ...(outbox !== undefined && { outbox }),
    },
  }
}

function reportGauges(replica: QueueCopy): void {
  const { metrics, clock } = replica
  const { queue } = replica.machine.state
  const counts = JOB_STATES.map((state) => ({ state, gauge: metrics.dataGauge('jobs', { state }) }))
  const paused = metrics.dataGauge('jobs.paused')
  const concurrency = metrics.dataGauge('jobs.concurrency_limit')
  const rate = metrics.dataGauge('jobs.rate_limit')
  const age = metrics.dataGauge('jobs.oldest_waiting_seconds')
  let oldest: Job | undefined
  let since = 0
  const update = metrics.lazily(() => {
    if (replica.part?.hasCopy === false) return
    const { index } = queue
    const limits = queueDetails(replica.machine.state).queue
    for (const { state, gauge } of counts) gauge.set(index.count(state))
    paused.set(Number(limits?.isPaused))
    concurrency.set(limits?.concurrency ?? 0)
    rate.set(limits?.rateLimit === undefined ? 0 : (1_000 * limits.rateLimit.max) / limits.rateLimit.per)
    const job = index.byOrder.first(stateLabel('waiting'))
    // A job without times counts from when this member first found it to be the oldest.
    if (job !== oldest) since = job?.readyAt ?? clock.now()
    oldest = job
    age.set(job === undefined ? 0 : Math.max(0, clock.now() - since) / 1_000)
    if (job !== undefined) alarm.ringBy(clock.monotonic() + AGE_GAP_MS)
  })
  const alarm = new Alarm(clock, replica.signal, update)
  replica.listen(update)
}

/** The leader counts the jobs that fail for good, and logs those whose worker was lost and cannot log them. */
function reportFailures(replica: QueueCopy): void {
  const failures = replica.metrics.counter('jobs.failures')
  const onJob: JobListener = (id, before, job) => {
    if (job?.state !== 'failed' || before?.state !== 'active' || !replica.isLeading) return
    failures.add()
    if (job.error !== WORKER_LOST) return
    replica.warn(
      'a job has failed for good, because its worker was lost in attempt %d; check whether it crashes or blocks its process\njob: %j',
      job.attempt,
      id,
    )
  }
  addListener(replica.machine.state.queue.listeners, onJob, replica.signal)
}

function reportSkippedTimes(replica: QueueCopy): void {
  const skipped = replica.metrics.counter('jobs.skipped')
  const warned = new Set<string>()
  let periodEnd = -Infinity
  replica.machine.state.queue.onSkipped = ({ name, capacity }, reason) => {
    if (!replica.isLeading) return
    skipped.add()
    if (replica.clock.monotonic() >= periodEnd) {
      periodEnd = replica.clock.monotonic() + WARNING_GAP_MS
      warned.clear()
    }
    if (warned.has(name) || warned.size >= MAX_WARNINGS) return
    warned.add(name)
    const why =
      reason === 'full'
        ? `the queue is at its capacity of ${capacity} jobs; start workers, remove failed jobs, or raise \`capacity\``
        : 'its previous job has not finished; check that a worker runs, and set a `timeout` on the worker if the job hangs'
    replica.warn('a schedule has skipped a time, because %s\nschedule: %j', why, name)
  }
}
