import { canonical, type CanonicalValue } from '@mosaik/core'
import { keyOfText, keyTextOfBytes } from '../../logic/keys/key-text.ts'
import { storedElementOf } from '../../logic/values/stored.ts'
import { isSectionItem, type StoredItem } from '../../machine/packed-items.ts'
import { lossOfName, type WholeFormat } from '../format.ts'
import { type Kind, NEED } from '../kind.ts'
import { driveQueue, queueDetails } from './driver/queue-driver.ts'
import { WorkQueueReaderHandle, WorkQueueWriterHandle } from './handles.ts'
import { isControl, isJob, type Job, MAX_SCHEDULES, type QueueEntry } from './logic/job.ts'
import { type QueueSettings, queueSettings } from './logic/settings.ts'
import { decodeQueueEntry, type JobElements } from './machine/job-records.ts'
import { QUEUE_LEVEL, workQueueMachine } from './machine/machine.ts'
import { type WorkQueueState, infoOf } from './machine/state.ts'
import { queueRemote } from './remote.ts'
import type { JobInfo, WorkQueueReader } from './types.ts'

const UNTYPED: JobElements = { data: storedElementOf(undefined), result: storedElementOf(undefined) }

const workQueueFormat: WholeFormat<WorkQueueReader<unknown, unknown>> = {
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

export const WORK_QUEUE: Kind<WorkQueueState<unknown, unknown>, QueueSettings> = {
  types: ['data', 'result'],
  optionNames: ['attempts', 'backoff', 'retention', 'failedRetention', 'concurrency', 'rateLimit'],
  metricName: 'jobs',
  emptyKib: 24,
  preferredLevel: QUEUE_LEVEL,
  format: workQueueFormat,
  remote: queueRemote,
  machine: workQueueMachine,
  reader: (context) => new WorkQueueReaderHandle(context),
  settings: queueSettings,
  writer: (context, settings) => new WorkQueueWriterHandle(context, settings),
  driver: driveQueue,
  details: queueDetails,
  hasDuties: true,
  need({ queue: { workers, index } }) {
    if (workers.byId.size + index.lost.size > 0) return NEED.work // a lost worker counts until its jobs have finished
    if (index.schedules.size > 0) return NEED.duty
    return index.count('failed') + index.count('waiting') > 0 ? NEED.alerts : NEED.size
  },
}
