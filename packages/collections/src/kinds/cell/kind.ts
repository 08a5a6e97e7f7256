import type { Kind } from '../kind.ts'
import { cellFormat } from './format.ts'
import { CellReaderHandle, CellWriterHandle, OnceReaderHandle, OnceWriterHandle } from './handles.ts'
import { cellMachine, onceMachine, type CellState } from './machine.ts'

export const CELL: Kind<CellState<unknown>> = {
  types: 'single',
  optionNames: [],
  metricName: 'cell',
  emptyKib: 8,
  format: cellFormat,
  machine: cellMachine,
  reader: (context) => new CellReaderHandle(context),
  writer: (context) => new CellWriterHandle(context),
}

export const ONCE: Kind<CellState<unknown>> = {
  types: 'single',
  optionNames: [],
  metricName: 'once',
  emptyKib: 8,
  format: cellFormat,
  machine: onceMachine,
  reader: (context) => new OnceReaderHandle(context),
  writer: (context) => new OnceWriterHandle(context),
}
