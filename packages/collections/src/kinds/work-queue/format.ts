import { canonical, type CanonicalValue, decodeCanonical } from '@mosaik/core'
import type { SnapshotItem } from '@mosaik/raft'
import { keyOfText, keyTextOfBytes } from '../../logic/keys/key-text.ts'
import type { GivenRetention, RetentionLimits } from '../../logic/retention.ts'
import { storedElementOf } from '../../logic/values/stored.ts'
import { concatItems, isSectionItem, type StoredItem, unpackItems } from '../../machine/packed-items.ts'
import { type Downtime, lossOfName, type SavedSnapshot, type WholeFormat } from '../format.ts'
import { SavedTimes, sectionOf } from '../saved-times.ts'
import { isControl, isJob, type Job, MAX_SCHEDULES, type QueueEntry } from './logic/job.ts'
import { decodeQueueEntry, entryData, type JobElements } from './machine/job-records.ts'
import { infoOf } from './machine/state.ts'
import type { JobInfo, WorkQueueReader } from './types.ts'

/** The first byte of the key of the section that has the queue's retention. */
const HEAD = 0x85
const UNTYPED: JobElements = { data: storedElementOf(undefined), result: storedElementOf(undefined) }

export const workQueueFormat: WholeFormat<WorkQueueReader<unknown, unknown>> = {
  overhead: 680,
  named: { noun: 'schedules', max: MAX_SCHEDULES },
  // Only the key of a job is a text. Schedules and controls, such as a pause, are items too.
  isCounted: ([key]) => typeof keyOfText(keyTextOfBytes(key)) === 'string',
  // A queue numbers completed jobs as it receives them, and its retention drops the lowest numbers. So these jobs come
  // first, in the order of their completion.
  restoreOrder: (items) =>
    Array.from(items, (item) => ({ item, rank: completionOf(item) ?? Number.MAX_SAFE_INTEGER }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ item }) => item),
  afterDowntime,
  losses(queue) {
    const { schedules } = queue
    return (item, copied) => {
      const entry = copied?.equals(item[1]) === true ? undefined : entryOf(item)
      // A control, such as a pause, has no codec and always finds room.
      if (entry === undefined || isControl(entry)) return undefined
      if (!isJob(entry)) return copied === undefined ? lossOfName(schedules, entry.name, MAX_SCHEDULES) : undefined
      const { data, result } = infoOf(entry, undefined, UNTYPED)
      const isSaved = (job: JobInfo<unknown, unknown> | undefined): boolean =>
        job !== undefined && isSame(job.data, data) && (result === undefined || isSame(job.result, result))
      const copiedJob = copied && infoOf(entryOf([item[0], copied]) as Job, undefined, UNTYPED)
      return !isSaved(copiedJob) && isSaved(queue.get(entry.id)) ? 'refused' : undefined
    }
  },
}

function entryOf(item: StoredItem): QueueEntry | undefined {
  return isSectionItem(item) ? undefined : decodeQueueEntry(keyTextOfBytes(item[0]), item[1], UNTYPED)
}

/** Returns the position of a completed job in the order of completion, and undefined for any other item. */
function completionOf(item: StoredItem): number | undefined {
  const entry = entryOf(item)
  return entry !== undefined && isJob(entry) && entry.state === 'completed' ? entry.serial : undefined
}

function isSame(a: unknown, b: unknown): boolean {
  return a !== undefined && Buffer.compare(canonical(a as CanonicalValue), canonical(b as CanonicalValue)) === 0
}

/** Leaves out the finished jobs that the retention would have removed, and gives each delayed job the wait that it has left. */
function afterDowntime(saved: SavedSnapshot, { since, ms }: Downtime): SavedSnapshot {
  const times = new SavedTimes(saved)
  const [head] = sectionOf(saved.extra, HEAD).map(([, value]) => decodeCanonical(value) as readonly unknown[])
  const firstCompleted = times.expiredBelow((head?.[3] as RetentionLimits | undefined)?.[2] ?? Infinity, ms)
  const failedAge = maxFailedAge(saved)
  const waitOf = ({ delay, readyAt }: Job, key: Buffer): number => {
    if (!times.isExact && readyAt !== undefined) return Math.min(delay, readyAt + delay - since)
    const timer = times.timers.get(key.toString('latin1'))
    return timer === undefined ? delay : times.leftOf(timer)
  }
  const items = unpackItems(saved.items).flatMap((item): SnapshotItem[] => {
    const job = entryOf(item)
    if (job === undefined || !isJob(job)) return [item]
    if (job.state === 'completed') return job.serial < firstCompleted ? [] : [item]
    if (job.state === 'failed') return (job.agedFrom ?? times.now) + failedAge <= times.now + ms ? [] : [item]
    // A job with the option `at` has its time by the wall clock.
    if (job.state !== 'delayed' || job.dueAt !== undefined) return [item]
    return [[item[0], canonical(entryData({ ...job, delay: Math.max(0, waitOf(job, item[0]) - ms) }, UNTYPED))]]
  })
  return { items: concatItems([...items]), extra: saved.extra }
}

function maxFailedAge({ items }: SavedSnapshot): number {
  const controls = unpackItems(items).filter(([key]) => typeof keyOfText(keyTextOfBytes(key)) === 'number')
  for (const entry of controls.map(entryOf))
    if (entry !== undefined && isControl(entry) && entry.control === 'failedRetention')
      return (entry.value as GivenRetention)[2] ?? Infinity
  return Infinity
}
