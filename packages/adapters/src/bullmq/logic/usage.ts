// Estimates what takes the memory of a queue, for the error that refuses a job.
import type { QueueState } from './queue-state.ts'
import { type QueuedState, STATES, type StoredJob } from './records.ts'
import { bytesOf } from './store.ts'

export interface QueueUsage {
  readonly name: string
  /** All jobs that have not finished count as waiting. */
  readonly waiting: CountedBytes
  readonly finished: CountedBytes
  readonly events: CountedBytes
}

interface CountedBytes {
  readonly count: number
  readonly bytes: number
}

const FINISHED: readonly QueuedState[] = ['completed', 'failed']
const UNFINISHED = STATES.filter((state) => !FINISHED.includes(state))

/** Measures the first `samples` jobs of each state. */
export function usageOf(q: QueueState, samples: number): QueueUsage {
  const sumOf = (states: readonly QueuedState[]): CountedBytes => {
    const sum = { count: 0, bytes: 0 }
    for (const state of states) {
      const jobs = [...q.jobs(state).take(samples)]
      sum.count += q.count(state)
      for (const job of jobs) sum.bytes += (bytesOfJob(q, job) * q.count(state)) / jobs.length
    }
    return sum
  }
  return { name: q.name, waiting: sumOf(UNFINISHED), finished: sumOf(FINISHED), events: { count: q.head.events, bytes: q.events.bytes } }
}

function bytesOfJob(q: QueueState, job: StoredJob): number {
  const keys = [q.key('job', job.uid), q.key('body', job.uid), q.key('id', job.id), q.placeKey(job)]
  const [first, end] = job.logs ?? [0, 0]
  const [row] = end > first ? q.scan('log', [job.uid]) : []
  return keys.reduce((sum, key) => sum + bytesOf([key, q.text(key) ?? '']), row === undefined ? 0 : (end - first) * bytesOf(row))
}

export function describeLargest(usages: readonly QueueUsage[]): string {
  const total = ({ waiting, finished, events }: QueueUsage): number => waiting.bytes + finished.bytes + events.bytes
  const part = ({ count, bytes }: CountedBytes, what: string): string => `${count} ${what} (${mebibytes(bytes)})`
  return usages
    .toSorted((a, b) => total(b) - total(a))
    .slice(0, 3)
    .map(
      ({ name, waiting, finished, events }) =>
        `${name} has ${part(waiting, 'waiting jobs')}, ${part(finished, 'finished jobs')} and ${part(events, 'events')}`,
    )
    .join('; ')
}

export function mebibytes(bytes: number): string {
  return `${(bytes / 2 ** 20).toFixed(1)} MiB`
}
