import { MosaikError, type CanonicalValue, decodeCanonical } from '@mosaik/core'
import { canonicalPooled } from '@mosaik/core/internal'
import { decodeKey, encodeKey } from '../../logic/keys/key-text.ts'
import type { EntryFormat } from '../format.ts'
import type { Kind } from '../kind.ts'
import { PriorityQueueReaderHandle, PriorityQueueWriterHandle } from './handles.ts'
import { priorityQueueMachine, type PriorityQueueState } from './machine.ts'
import type { Priority } from './types.ts'

const priorityQueueFormat: EntryFormat = {
  overhead: 220,
  itemOf: ({ priority, key, value }) => [encodeKey(key), canonicalPooled([priority, value] as CanonicalValue)],
  entryOf: ([key, bytes]) => {
    const [priority, value] = decodeCanonical(bytes) as readonly CanonicalValue[]
    return { priority, key: decodeKey(key), value }
  },
  commandOf: ({ priority, key, value }) => ['insert', priority, key, value],
}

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
