import { type CanonicalValue, decodeCanonical } from '@mosaik/core'
import { canonicalPooled } from '@mosaik/core/internal'
import { NO_BYTES } from '../../logic/structures/key-tree.ts'
import type { EntryFormat } from '../format.ts'
import type { Kind } from '../kind.ts'
import { CellReaderHandle, CellWriterHandle, OnceReaderHandle, OnceWriterHandle } from './handles.ts'
import { cellMachine, onceMachine, type CellState } from './machine.ts'

/** The format of a Cell and of a Once. */
const cellFormat: EntryFormat = {
  overhead: 0,
  itemOf: ({ value }) => [NO_BYTES, canonicalPooled(value as CanonicalValue)],
  entryOf: ([, value]) => ({ value: decodeCanonical(value) }),
  commandOf: ({ value }) => ['write', value],
}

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
