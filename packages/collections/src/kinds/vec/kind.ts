import { type CanonicalValue, decodeCanonical } from '@mosaik/core'
import { canonicalPooled } from '@mosaik/core/internal'
import { indexKey } from '../../logic/keys/index-key.ts'
import type { EntryFormat } from '../format.ts'
import type { Kind } from '../kind.ts'
import { VecReaderHandle, VecWriterHandle } from './handles.ts'
import { vecMachine, type VecState } from './machine.ts'

const vecFormat: EntryFormat = {
  overhead: 13,
  itemOf: ({ value }, index) => [indexKey(index), canonicalPooled(value as CanonicalValue)],
  entryOf: ([key, value]) => ({ index: Number(key.readBigUInt64BE()), value: decodeCanonical(value) }),
  commandOf: ({ value }) => ['pushBack', value],
}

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
