export type { CellChange, CellReader, CellWriter, OnceChange, OnceReader, OnceWriter } from '../kinds/cell/types.ts'
export type {
  Change, Collection, CollectionConditions, CollectionGroup, CollectionOptions, CollectionTrace, Committed, Displaced, Lagged, Reset, Version, Write,
} from './collection.ts' // prettier-ignore
export type { CollectionDetails } from '@mosaik/core/internal'
export type { AcquireOptions, HeldLock, LockHolder, LocksReader, LocksWriter } from '../kinds/locks/types.ts'
export type { KeyRange, Lifetime, MapChange, MapEvent, MapOptions, MapReader, MapTransaction, MapWriter } from '../kinds/map/types.ts'
export type {
  Priority, PriorityEntry, PriorityQueueChange, PriorityQueueReader, PriorityQueueWriter, PriorityRange,
} from '../kinds/priority-queue/types.ts' // prettier-ignore
export type { Retention, WorkLoop } from './retention.ts'
export type { SetChange, SetLike, SetReader, SetWriter } from '../kinds/set/types.ts'
export type { TopicConsumeOptions, TopicEntry, TopicOptions, TopicReader, TopicWriter } from '../kinds/topic/types.ts'
export type { VecChange, VecReader, VecWriter } from '../kinds/vec/types.ts'
export type {
  ActiveJob, AddOptions, JobChange, JobInfo, JobOptions, JobState, JobTrace, Repeat, RetryOptions, RunningJob, WorkQueueOptions, WorkQueueReader, WorkQueueWriter,
} from '../kinds/work-queue/types.ts' // prettier-ignore
