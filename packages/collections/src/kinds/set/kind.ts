import { decodeKey, encodeKey } from '../../logic/keys/key-text.ts'
import { NO_BYTES } from '../../logic/structures/key-tree.ts'
import type { EntryFormat } from '../format.ts'
import type { Kind } from '../kind.ts'
import { SetReaderHandle, SetWriterHandle } from './handles.ts'
import { setMachine, type SetState } from './machine.ts'

const setFormat: EntryFormat = {
  overhead: 64,
  itemOf: ({ value }) => [encodeKey(value), NO_BYTES],
  entryOf: ([key]) => ({ value: decodeKey(key) }),
  commandOf: ({ value }) => ['insert', value],
}

export const SET: Kind<SetState<unknown>> = {
  types: 'single',
  optionNames: [],
  metricName: 'set',
  emptyKib: 8,
  format: setFormat,
  machine: setMachine,
  reader: (context) => new SetReaderHandle(context),
  writer: (context) => new SetWriterHandle(context),
}
