import type { Kind } from '../kind.ts'
import type { GivenLimits } from './driver/limits.ts'
import { undoRevivals } from './driver/revivals.ts'
import { mapFormat } from './format.ts'
import { driveMap, MapReaderHandle, MapWriterHandle } from './handles.ts'
import type { MapEntries } from './machine/entries.ts'
import { mapMachine } from './machine/machine.ts'
import { givenLimits } from './options.ts'
import { mapRemote } from './remote.ts'

export const MAP: Kind<MapEntries<unknown, unknown>, GivenLimits> = {
  types: ['key', 'value'],
  optionNames: ['maxEntries', 'maxBytes'],
  metricName: 'map',
  emptyKib: 16,
  format: mapFormat,
  remote: mapRemote,
  machine: mapMachine,
  reader: (context) => new MapReaderHandle(context),
  settings: givenLimits,
  writer: (context, limits) => new MapWriterHandle(context, limits),
  driver: driveMap,
  withoutReplica: (root, state, submit) => undoRevivals(root, state, (args) => submit({ method: 'transaction', args })),
}
