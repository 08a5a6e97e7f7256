import type { Datum, DatumWithInput, ExtraInput } from '@mosaik/core'
import { refuseGuards } from '@mosaik/core/internal'
import { defineKind } from './definition.ts'
import type { Definition } from './types/definition.ts'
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

/**
 * Defines a replicated Map by its name and types. The name identifies the Map on all nodes, so define it once for all
 * programs that use it.
 *
 * A type is a Standard Schema (zod, valibot, arktype …) or a custom codec. Without types, any value that can be encoded
 * is accepted. With types:
 * - Writes take a schema's input, and reads return its output.
 * - A write that does not match the type is refused before it is sent.
 * - If another node writes a value that does not match this node's schema, the value is kept as it is, with a warning.
 *
 * All `define…` functions throw `ERR_INVALID_OPTION` for invalid arguments.
 *
 * @example
 * ```ts
 * import { z } from 'zod'
 *
 * const Stock = defineMap<string, number>('stock') // only the compiler checks these types
 * const Users = defineMap('users', { key: z.string(), value: z.object({ name: z.string() }) }) // each write is checked too
 * await network.database('shop').writer(Users).set('kim', { name: 'Kim' })
 * ```
 */
export function defineMap<K, V, KeyInput = never, ValueInput = never>(
  name: string,
  types?: { key?: DatumWithInput<K, KeyInput>; value?: DatumWithInput<V, ValueInput> },
  options?: MapOptions,
): Definition<MapReader<K, V>, MapWriter<K, V, ExtraInput<K, KeyInput>, ExtraInput<V, ValueInput>>> {
  return defineKind('map', name, types, options)
}

/** Defines a replicated list. Names and types work as in `defineMap`. */
export function defineVec<T, Input = never>(
  name: string,
  type?: DatumWithInput<T, Input>,
  options?: CollectionOptions,
): Definition<VecReader<T>, VecWriter<T, ExtraInput<T, Input>>> {
  return defineKind('vec', name, type, options)
}

/** Defines a replicated Set. Names and types work as in `defineMap`. */
export function defineSet<T, Input = never>(
  name: string,
  type?: DatumWithInput<T, Input>,
  options?: CollectionOptions,
): Definition<SetReader<T>, SetWriter<T, ExtraInput<T, Input>>> {
  return defineKind('set', name, type, options)
}

/** Defines a single replicated value. Names and types work as in `defineMap`. */
export function defineCell<T, Input = never>(
  name: string,
  type?: DatumWithInput<T, Input>,
  options?: CollectionOptions,
): Definition<CellReader<T>, CellWriter<T, ExtraInput<T, Input>>> {
  return defineKind('cell', name, type, options)
}

/** Another name for `defineCell`. */
export const defineRegister: typeof defineCell = defineCell

/** Defines a replicated value that can be written only once. Names and types work as in `defineMap`. */
export function defineOnce<T, Input = never>(
  name: string,
  type?: DatumWithInput<T, Input>,
  options?: CollectionOptions,
): Definition<OnceReader<T>, OnceWriter<T, ExtraInput<T, Input>>> {
  return defineKind('once', name, type, options)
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
  return defineKind('priority-queue', name, types, options)
}

/**
 * Defines a set of locks, each of which has a name of its own. Throws `ERR_INVALID_OPTION` for invalid arguments.
 *
 * A lock excludes other holders within a lineage. Set `replicas` if two holders would do harm: with `quorum: 1`, each side of a
 * long partition grants locks, and without either option that can happen in rare cases. A lineage that continues another one
 * grants nothing until the leases that it has inherited have run out. With a `quorum` above 1, such a lineage and one that starts
 * in memory grant nothing in their first 20 s.
 *
 * @example
 * ```ts
 * const locks = network.database('shop').writer(defineLocks('locks'))
 * await using lock = await locks.acquire('printer')
 * ```
 */
export function defineLocks(name: string, options?: CollectionOptions): Definition<LocksReader, LocksWriter>
export function defineLocks(name: string, options?: CollectionOptions, misplaced?: unknown): Definition<LocksReader, LocksWriter> {
  refuseGuards('the third argument of defineLocks', misplaced, 'locks have no types, so pass the options as the second argument')
  return defineKind('locks', name, undefined, options)
}

/**
 * Defines a replicated log with named cursors. Names and types work as in `defineMap`. Every member holds all entries in
 * memory, up to the limits of `retention`, which does not wait for cursors.
 *
 * @example
 * ```ts
 * const orders = network.database('shop').writer(defineTopic<string>('orders'))
 * await orders.append('tea')
 * ```
 */
export function defineTopic<T, Input = never>(
  name: string,
  type?: DatumWithInput<T, Input>,
  options?: TopicOptions,
): Definition<TopicReader<T>, TopicWriter<T, ExtraInput<T, Input>>> {
  return defineKind('topic', name, type, options)
}

/**
 * Defines a replicated queue of jobs, whose data has the type `T` and whose results have the type `R`. A result may
 * always be `undefined`. Names and types work as in `defineMap`.
 *
 * @example
 * ```ts
 * const Mails = defineWorkQueue<{ to: string }, string>('mails', {}, { attempts: 5 })
 * const mails = network.database('shop').writer(Mails)
 * mails.work(({ data }) => `sent to ${data.to}`)
 * const { id } = await mails.add({ to: 'kim' })
 * console.log(await mails.result(id)) // sent to kim
 * ```
 */
export function defineWorkQueue<T, R = void, Input = never>(
  name: string,
  types?: { data?: DatumWithInput<T, Input>; result?: Datum<R> },
  options?: WorkQueueOptions,
): Definition<WorkQueueReader<T, R>, WorkQueueWriter<T, R, ExtraInput<T, Input>>> {
  return defineKind('work-queue', name, types, options)
}
