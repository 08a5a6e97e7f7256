import type { DatumWithInput, ExtraInput } from '@mosaik/core'
import { define, type Definition } from './definition.ts'
import { CellReaderHandle, CellWriterHandle, OnceReaderHandle, OnceWriterHandle } from './handles/cell-and-once.ts'
import { MapReaderHandle, MapWriterHandle } from './handles/map.ts'
import { PriorityQueueReaderHandle, PriorityQueueWriterHandle } from './handles/priority-queue.ts'
import { SetReaderHandle, SetWriterHandle } from './handles/set.ts'
import { VecReaderHandle, VecWriterHandle } from './handles/vec.ts'
import { cellMachine, mapMachine, onceMachine, priorityQueueMachine, setMachine, vecMachine } from './machines/index.ts'
import type {
  CellReader,
  CellWriter,
  CollectionOptions,
  MapReader,
  MapWriter,
  OnceReader,
  OnceWriter,
  Priority,
  PriorityQueueReader,
  PriorityQueueWriter,
  SetReader,
  SetWriter,
  VecReader,
  VecWriter,
} from './types/index.ts'

// prettier-ignore

/**
 * Names a replicated Map and gives its types, in one place for all programs that use it. The same name is the same Map everywhere. Types
 * are Standard Schemas (zod, valibot, arktype …) or codecs of one's own: what does not fit is refused before anything is sent, and what
 * others have sent is held as it came, with a warning. Writes take a schema's input, and reads return its output. Without types anything that can be encoded is taken. All `define…` functions throw `ERR_INVALID_OPTION`.
 */
export function defineMap<K, V, KeyInput = never, ValueInput = never>(
  name: string,
  types?: { key?: DatumWithInput<K, KeyInput>; value?: DatumWithInput<V, ValueInput> },
  options?: CollectionOptions,
): Definition<MapReader<K, V>, MapWriter<K, V, ExtraInput<K, KeyInput>, ExtraInput<V, ValueInput>>> {
  return define(name, options, {
    types: [types?.key, types?.value],
    named: types,
    machine: (machine) => mapMachine<K, V>(machine, types),
    reader: (context): MapReader<K, V> => new MapReaderHandle(context),
    writer: (context) => new MapWriterHandle(context) as MapWriter<K, V, ExtraInput<K, KeyInput>, ExtraInput<V, ValueInput>>,
  })
}

/** Names a replicated list. */
export function defineVec<T, Input = never>(
  name: string,
  type?: DatumWithInput<T, Input>,
  options?: CollectionOptions,
): Definition<VecReader<T>, VecWriter<T, ExtraInput<T, Input>>> {
  return define(name, options, {
    types: [type],
    machine: (machine) => vecMachine<T>(machine, type),
    reader: (context): VecReader<T> => new VecReaderHandle(context),
    writer: (context) => new VecWriterHandle(context) as VecWriter<T, ExtraInput<T, Input>>,
  })
}

/** Names a replicated Set. */
export function defineSet<T, Input = never>(
  name: string,
  type?: DatumWithInput<T, Input>,
  options?: CollectionOptions,
): Definition<SetReader<T>, SetWriter<T, ExtraInput<T, Input>>> {
  return define(name, options, {
    types: [type],
    machine: (machine) => setMachine<T>(machine, type),
    reader: (context): SetReader<T> => new SetReaderHandle(context),
    writer: (context) => new SetWriterHandle(context) as SetWriter<T, ExtraInput<T, Input>>,
  })
}

/** Names one replicated value. */
export function defineCell<T, Input = never>(
  name: string,
  type?: DatumWithInput<T, Input>,
  options?: CollectionOptions,
): Definition<CellReader<T>, CellWriter<T, ExtraInput<T, Input>>> {
  return define(name, options, {
    types: [type],
    machine: (machine) => cellMachine<T>(machine, type),
    reader: (context): CellReader<T> => new CellReaderHandle(context),
    writer: (context) => new CellWriterHandle(context) as CellWriter<T, ExtraInput<T, Input>>,
  })
}

/** Another name for `defineCell`. */
export const defineRegister: typeof defineCell = defineCell

/** Names one replicated value of which the first holds for ever. */
export function defineOnce<T, Input = never>(
  name: string,
  type?: DatumWithInput<T, Input>,
  options?: CollectionOptions,
): Definition<OnceReader<T>, OnceWriter<T, ExtraInput<T, Input>>> {
  return define(name, options, {
    types: [type],
    machine: (machine) => onceMachine<T>(machine, type),
    reader: (context): OnceReader<T> => new OnceReaderHandle(context),
    writer: (context) => new OnceWriterHandle(context) as OnceWriter<T, ExtraInput<T, Input>>,
  })
}

/** Names replicated entries ordered by priority. Above `capacity` (from 1; default: unbounded; part of the group's id) the lowest go. */
export function definePriorityQueue<P extends Priority, K, V, PriorityInput = never, KeyInput = never, ValueInput = never>(
  name: string,
  types?: { priority?: DatumWithInput<P, PriorityInput>; key?: DatumWithInput<K, KeyInput>; value?: DatumWithInput<V, ValueInput> },
  options?: CollectionOptions & { capacity?: number },
): Definition<
  PriorityQueueReader<P, K, V>,
  PriorityQueueWriter<P, K, V, ExtraInput<P, PriorityInput>, ExtraInput<K, KeyInput>, ExtraInput<V, ValueInput>>
> {
  return define(name, options, {
    types: [types?.priority, types?.key, types?.value],
    named: types,
    machine: (machine) => priorityQueueMachine<P, K, V>({ ...machine, capacity: options?.capacity }, types),
    reader: (context): PriorityQueueReader<P, K, V> => new PriorityQueueReaderHandle(context),
    writer: (context) =>
      new PriorityQueueWriterHandle(context) as PriorityQueueWriter<
        P,
        K,
        V,
        ExtraInput<P, PriorityInput>,
        ExtraInput<K, KeyInput>,
        ExtraInput<V, ValueInput>
      >,
  })
}
