export type { CellChange, CellReader, CellWriter, OnceChange, OnceReader, OnceWriter } from './cell-and-once.ts'
export type {
  Change, Collection, CollectionConditions, CollectionGroup, CollectionOptions, Committed, Displaced, Lagged, Reset, Version, Write,
} from './collection.ts' // prettier-ignore
export type { CollectionDetails } from './details.ts'
export type { AcquireOptions, HeldLock, LockHolder, LocksReader, LocksWriter } from './locks.ts'
export type { KeyRange, Lifetime, MapChange, MapEvent, MapOptions, MapReader, MapTransaction, MapWriter } from './map.ts'
export type {
  Priority, PriorityEntry, PriorityQueueChange, PriorityQueueReader, PriorityQueueWriter, PriorityRange,
} from './priority-queue.ts' // prettier-ignore
export type { Retention, WorkLoop } from './retention.ts'
export type { SetChange, SetLike, SetReader, SetWriter } from './set.ts'
export type { TopicConsumeOptions, TopicEntry, TopicOptions, TopicReader, TopicWriter } from './topic.ts'
export type { VecChange, VecReader, VecWriter } from './vec.ts'
export type {
  ActiveJob, AddOptions, JobChange, JobInfo, JobOptions, JobState, JobTrace, Repeat, RetryOptions, RunningJob, WorkQueueOptions, WorkQueueReader, WorkQueueWriter,
} from './work-queue.ts' // prettier-ignore
