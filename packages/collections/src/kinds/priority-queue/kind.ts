import { MosaikError } from '@mosaik/core'
import type { Kind } from '../kind.ts'
import { priorityQueueFormat } from './format.ts'
import { PriorityQueueReaderHandle, PriorityQueueWriterHandle } from './handles.ts'
import { priorityQueueMachine, type PriorityQueueState } from './machine.ts'
import type { Priority } from './types.ts'

export const PRIORITY_QUEUE: Kind<PriorityQueueState<Priority, unknown, unknown>> = {
  types: ['priority', 'key', 'value'],
  optionNames: [],
  metricName: 'depq',
  emptyKib: 12,
  format: priorityQueueFormat,
  machine: priorityQueueMachine,
  reader: (context) => new PriorityQueueReaderHandle(context),
  writer: (context) => new PriorityQueueWriterHandle(context),
  addressCapacity(name, [priority], { capacity }) {
    if (priority === undefined || '~standard' in (priority as object)) return capacity
    throw new MosaikError(
      'ERR_INVALID_OPTION',
      `the priorities of ${name} have a codec, but the members of a database order them without it; use numbers, bigints or text`,
    )
  },
}
