import { type Kind, NEED } from '../kind.ts'
import { driveQueue, queueDetails } from './driver/queue-driver.ts'
import { workQueueFormat } from './format.ts'
import { WorkQueueReaderHandle, WorkQueueWriterHandle } from './handles.ts'
import { type QueueSettings, queueSettings } from './logic/settings.ts'
import { QUEUE_LEVEL, workQueueMachine } from './machine/machine.ts'
import type { WorkQueueState } from './machine/state.ts'
import { queueRemote } from './remote.ts'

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
