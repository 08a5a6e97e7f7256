import type { Kind } from '../kind.ts'
import { setFormat } from './format.ts'
import { SetReaderHandle, SetWriterHandle } from './handles.ts'
import { setMachine, type SetState } from './machine.ts'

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
