import { HOLDING_COUNTS } from '../harness/holdings.ts'
import type { CoordinationRun } from '../harness/run.ts'

/** The invariants of the `jobs` simulation, and the guarantee that each one checks. */
export const JOB_RULES = {
  'completed-once':
    'a job is completed once, with the result of a run that was not aborted, and stays so in a merge (WorkQueueWriter.work)',
  'jobs-stay': 'a job stays until it is removed, also across a merge, and an id is added once (WorkQueueWriter.add)',
  'attempts-count': 'a job fails after `attempts` starts or a fatal error, and not before (RetryOptions.attempts)',
  'outages-cost-one-attempt': 'a restart of all replicas costs a running job one attempt (docs/reference/coordination.md)',
  'jobs-keep-order': 'higher priorities start first, and equal ones and jobs with one key in the order of adding (JobOptions)',
  'never-early': '`delay`, `backoff` and `every` never end early (WorkQueueWriter)',
  'at-most-1s-late': '`delay`, `backoff` and `every` end at most 1 s late while there is a leader (WorkQueueWriter)',
  'dates-hold': "a job with `at` starts when the leader's clock reaches that date, whatever other clocks say (AddOptions.at)",
  'workers-work': 'a worker runs up to `concurrency` jobs, and takes a waiting job when it has room (WorkQueueWriter.work)',
  'closes-take-no-work': 'a closing worker or node starts no job (WorkLoop.close)',
  'closes-wait': 'a close aborts no handler before its timeout (WorkLoop.close)',
  'removal-cancels': 'removing an active job aborts its signal, on whichever node runs it (WorkQueueWriter.remove)',
  'results-tell-the-truth': 'result() returns the result of the job, or says why there is none (WorkQueueReader.result)',
  'capacity-holds': 'a queue has at most `capacity` jobs that are not completed, except after a merge (WorkQueueOptions.capacity)',
  'one-job-at-a-time': 'a schedule skips a time while its previous job is not finished (WorkQueueWriter.schedule)',
  'changes-tell-all': "a replica's changes() lead to the state that it shows (Collection.changes)",
} as const

/** The situations that the `jobs` simulation counts. */
export const JOB_COUNTS = [
  'jobs',
  'repeated ids',
  'starts',
  'starts after a delay',
  'starts at a date',
  'starts after a backoff',
  'starts after a lost worker',
  'starts behind a key',
  'jobs that ran in two lineages',
  'jobs handed back',
  'jobs postponed',
  'attempts timed out',
  'dead letters',
  'dead letters retried',
  'active jobs removed',
  'scheduled jobs',
  'results',
  'full queues',
  ...HOLDING_COUNTS,
] as const

export type JobsRun = CoordinationRun<keyof typeof JOB_RULES, (typeof JOB_COUNTS)[number]>
