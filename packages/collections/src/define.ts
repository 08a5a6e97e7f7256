import { type Datum, type DatumWithInput, type ExtraInput, otherCopyError } from '@mosaik/core'
import { type CollectionDefinitionParts, define, partsOf, THIS_COPY } from './definition.ts'
import type { Definition } from './types/definition.ts'
import { MAX_LOCK_LEASE_MS } from './host/logic/gate.ts'
import { driveLocks } from './host/time/lock-gate.ts'
import { driveQueue } from './kinds/work-queue/driver/queue-driver.ts'
import { driveMap } from './kinds/map/driver/driver.ts'
import { CellReaderHandle, CellWriterHandle, OnceReaderHandle, OnceWriterHandle } from './kinds/cell/handles.ts'
import { LocksReaderHandle, LocksWriterHandle } from './kinds/locks/handles.ts'
import { MapReaderHandle, MapWriterHandle } from './kinds/map/handles.ts'
import { givenLimits } from './kinds/map/options.ts'
import { PriorityQueueReaderHandle, PriorityQueueWriterHandle } from './kinds/priority-queue/handles.ts'
import { SetReaderHandle, SetWriterHandle } from './kinds/set/handles.ts'
import { driveTopic, TopicReaderHandle, TopicWriterHandle } from './kinds/topic/handles.ts'
import { VecReaderHandle, VecWriterHandle } from './kinds/vec/handles.ts'
import { givenRetention } from './logic/retention.ts'
import { WorkQueueReaderHandle, WorkQueueWriterHandle } from './kinds/work-queue/handles.ts'
import { queueSettings } from './kinds/work-queue/logic/settings.ts'
import { workQueueMachine } from './kinds/work-queue/machine/machine.ts'
import type { WorkQueueState } from './kinds/work-queue/machine/state.ts'
import { cellMachine, mapMachine, onceMachine, priorityQueueMachine, setMachine, vecMachine } from './kinds/machines.ts'
import { locksMachine } from './kinds/locks/machine.ts'
import { topicMachine } from './kinds/topic/machine.ts'
import type { CollectionKind } from './machine/types.ts'
import type {
  CellReader,
  CellWriter,
  CollectionOptions,
  LocksReader,
  LocksWriter,
  MapOptions,
  MapReader,
  MapWriter,
  OnceReader,
  OnceWriter,
  Priority,
  PriorityQueueReader,
  PriorityQueueWriter,
  SetReader,
  SetWriter,
  TopicOptions,
  TopicReader,
  TopicWriter,
  VecReader,
  VecWriter,
  WorkQueueOptions,
  WorkQueueReader,
  WorkQueueWriter,
} from './types/index.ts'

// prettier-ignore

/**
 * Defines a replicated Map by its name and types. The name identifies the Map on all nodes, so define it once for all
 * programs that use it.
 *
 * A type is a Standard Schema (zod, valibot, arktype …) or a custom codec. Without types, any value that can be encoded
 * is accepted. With types:
 * - Writes take a schema's input, and reads return its output.
 * - A write that does not fit the type is refused before it is sent.
 * - If another node writes a value that does not fit this node's schema, the value is kept as it is, with a warning.
 *
 * All `define…` functions throw `ERR_INVALID_OPTION` for invalid arguments.
 */
export function defineMap<K, V, KeyInput = never, ValueInput = never>(
  name: string,
  types?: { key?: DatumWithInput<K, KeyInput>; value?: DatumWithInput<V, ValueInput> },
  options?: MapOptions,
): Definition<MapReader<K, V>, MapWriter<K, V, ExtraInput<K, KeyInput>, ExtraInput<V, ValueInput>>> {
  const limits = givenLimits(options)
  return define(name, options, {
    types: [types?.key, types?.value],
    named: types,
    optionNames: ['maxEntries', 'maxBytes'],
    machine: (machine) => mapMachine<K, V>(machine, types),
    driver: driveMap,
    reader: (context): MapReader<K, V> => new MapReaderHandle(context),
    writer: (context) => new MapWriterHandle(context, limits) as MapWriter<K, V, ExtraInput<K, KeyInput>, ExtraInput<V, ValueInput>>,
  })
}

/** Defines a replicated list. Names and types work as in `defineMap`. */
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

/** Defines a replicated Set. Names and types work as in `defineMap`. */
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

/** Defines a single replicated value. Names and types work as in `defineMap`. */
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

/** Defines a replicated value that can be written only once. Names and types work as in `defineMap`. */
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

/**
 * Defines a replicated priority queue: entries with unique keys, ordered by priority. Names and types work as in
 * `defineMap`.
 *
 * `capacity` is the maximum number of entries; beyond it, the entries with the lowest priority are evicted. It must be
 * at least 1, is unlimited by default, and is part of the group's id.
 */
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

/**
 * Defines a set of locks, each of which has a name of its own. Throws `ERR_INVALID_OPTION` for invalid arguments.
 *
 * A lock excludes other holders within a lineage. Without `replicas` or `quorum`, each side of a long partition grants
 * locks. A lineage that continues another one grants nothing until the leases that it has inherited have run out. With
 * a `quorum` above 1, such a lineage and one that starts in memory grant nothing in their first 20 s.
 */
export function defineLocks(name: string, options?: CollectionOptions): Definition<LocksReader, LocksWriter> {
  return define(name, options, {
    types: [],
    maxLeaseTimeout: `${MAX_LOCK_LEASE_MS / 1_000}s`,
    machine: locksMachine,
    driver: driveLocks,
    reader: (context): LocksReader => new LocksReaderHandle(context),
    writer: (context): LocksWriter => new LocksWriterHandle(context),
  })
}

/**
 * Defines a replicated log with named cursors. Names and types work as in `defineMap`. Every member holds all entries in
 * memory, up to the limits of `retention`, which does not wait for cursors.
 */
export function defineTopic<T, Input = never>(
  name: string,
  type?: DatumWithInput<T, Input>,
  options?: TopicOptions,
): Definition<TopicReader<T>, TopicWriter<T, ExtraInput<T, Input>>> {
  const retention = givenRetention(options?.retention)
  return define(name, options, {
    types: [type],
    optionNames: ['retention'],
    machine: (machine) => topicMachine<T>(machine, type),
    driver: driveTopic,
    reader: (context): TopicReader<T> => new TopicReaderHandle(context),
    writer: (context) => new TopicWriterHandle(context, retention) as TopicWriter<T, ExtraInput<T, Input>>,
  })
}

/**
 * Defines a replicated queue of jobs, whose data has the type `T` and whose results have the type `R`. A result may
 * always be `undefined`. Names and types work as in `defineMap`.
 *
 * ```ts
 * const mails = collections.writer(defineWorkQueue<Mail, string>('mails', {}, { attempts: 5 }))
 * await using worker = mails.work((job) => send(job.data, job.signal), { concurrency: 8 })
 * const { id } = await mails.add(mail, { delay: '10m' })
 * console.log(await mails.result(id))
 * ```
 */
export function defineWorkQueue<T, R = void, Input = never>(
  name: string,
  types?: { data?: DatumWithInput<T, Input>; result?: Datum<R> },
  options?: WorkQueueOptions,
): Definition<WorkQueueReader<T, R>, WorkQueueWriter<T, R, ExtraInput<T, Input>>> {
  const settings = queueSettings(options)
  return define<WorkQueueState<T, R>, WorkQueueReader<T, R>, WorkQueueWriter<T, R, ExtraInput<T, Input>>>(name, options, {
    types: [types?.data, types?.result],
    named: types,
    typeNames: ['data', 'result'],
    optionNames: ['attempts', 'backoff', 'retention', 'failedRetention', 'concurrency', 'rateLimit'],
    machine: (machine) => workQueueMachine<T, R>(machine, types),
    driver: driveQueue,
    reader: (context) => new WorkQueueReaderHandle(context),
    writer: (context) => new WorkQueueWriterHandle(context, settings) as WorkQueueWriter<T, R, ExtraInput<T, Input>>,
  })
}

const DEFINERS: Record<CollectionKind, (name: string, types: never, options: CollectionOptions) => Definition<unknown, unknown>> = {
  map: defineMap,
  vec: defineVec,
  set: defineSet,
  cell: defineCell,
  once: defineOnce,
  'priority-queue': definePriorityQueue,
  locks: (name, _, options) => defineLocks(name, options),
  topic: defineTopic,
  'work-queue': defineWorkQueue,
}

/**
 * Like `partsOf`, but the parts always use this copy's classes. A bundler may evaluate one release twice in a process,
 * and a definition of the other evaluation is then made again. Throws for one of another release.
 */
export function ownPartsOf(definition: Definition<unknown, unknown>): CollectionDefinitionParts<unknown, unknown, unknown> {
  const parts = partsOf(definition)
  if (parts.copy === THIS_COPY) return parts
  if (parts.copy?.release !== THIS_COPY.release) throw otherCopyError(`the definition of ${definition.name}`)
  return partsOf(DEFINERS[parts.kind](definition.name, (parts.named ?? parts.types[0]) as never, parts.options))
}
