import type { CallOptions } from '@mosaik/raft'
import type { Lifetime, MapReader, MapWriter } from '../kinds/map/types.ts'
import type { TopicWriter } from '../kinds/topic/types.ts'
import type { WorkQueueReader, WorkQueueWriter } from '../kinds/work-queue/types.ts'
import type { Collection, Write } from './collection.ts'

/** The members that read a copy. */
type OfCopy = 'snapshot' | 'changes' | 'listen'
type OfMapCopy = OfCopy | keyof ReadonlyMap<unknown, unknown> | 'ttlOf' | 'range' | 'watch'
type OfQueueCopy = OfCopy | 'counts' | 'isPaused' | 'schedules' | 'get' | 'jobs'

export interface MapReaderWithoutCopy<K, V> extends Omit<MapReader<K, V>, OfMapCopy> {}

export interface MapWriterWithoutCopy<K, V, KeyInput = never, ValueInput = never> extends Omit<
  MapWriter<K, V, KeyInput, ValueInput>,
  OfMapCopy | 'increment'
> {
  /** See {@link MapWriter.increment}. */
  increment(this: MapReaderWithoutCopy<K, number>, key: K | KeyInput, by?: number, options?: CallOptions & Lifetime): Write<number>
}

export interface WorkQueueReaderWithoutCopy<T, R> extends Omit<WorkQueueReader<T, R>, OfQueueCopy> {}

export interface WorkQueueWriterWithoutCopy<T, R, Input = never> extends Omit<WorkQueueWriter<T, R, Input>, OfQueueCopy> {}

export interface TopicWriterWithoutCopy<T, Input = never>
  extends Omit<Collection<unknown>, OfCopy>, Pick<TopicWriter<T, Input>, 'append'> {}

/** The type of a handle that was opened with `copy: false`. It is `never` for a kind that needs a copy. */
export type WithoutCopy<Handle> =
  Handle extends MapWriter<infer K, infer V, infer KeyInput, infer ValueInput>
    ? MapWriterWithoutCopy<K, V, KeyInput, ValueInput>
    : Handle extends MapReader<infer K, infer V>
      ? MapReaderWithoutCopy<K, V>
      : Handle extends WorkQueueWriter<infer T, infer R, infer Input>
        ? WorkQueueWriterWithoutCopy<T, R, Input>
        : Handle extends WorkQueueReader<infer T, infer R>
          ? WorkQueueReaderWithoutCopy<T, R>
          : Handle extends TopicWriter<infer T, infer Input>
            ? TopicWriterWithoutCopy<T, Input>
            : never
