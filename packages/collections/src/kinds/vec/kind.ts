import type { Kind } from '../kind.ts'
import { vecFormat } from './format.ts'
import { VecReaderHandle, VecWriterHandle } from './handles.ts'
import { vecMachine, type VecState } from './machine.ts'

export const VEC: Kind<VecState<unknown>> = {
  types: 'single',
  optionNames: [],
  metricName: 'vec',
  emptyKib: 8,
  format: vecFormat,
  machine: vecMachine,
  reader: (context) => new VecReaderHandle(context),
  writer: (context) => new VecWriterHandle(context),
}
