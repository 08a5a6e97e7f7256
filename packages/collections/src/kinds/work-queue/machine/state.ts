import { stateLabel } from '../logic/job-index.ts'
import { isJob, type Job, JOB_STATES, type QueueEntry, type Worker } from '../logic/job.ts'
import { tryKeyText } from '../../../logic/keys/key-text.ts'
import type { KeyTree } from '../../../logic/structures/key-tree.ts'
import { MapView } from '../../../logic/structures/map-view.ts'
import type { LabelledArray } from '../logic/labelled-array.ts'
import type { JobElements } from './job-records.ts'
import type { JobInfo, JobState, Repeat } from '../types.ts'
import type { JobQueue } from './queue.ts'

/** The readable state of a WorkQueue. Every read returns copies. */
export class WorkQueueState<T, R> {
  readonly queue: JobQueue
  /** In an excerpt, the counts of the whole queue while the client follows them. */
  remoteCounts: Record<JobState, number> | null = null

  constructor(queue: JobQueue) {
    this.queue = queue
  }

  get counts(): Record<JobState, number> {
    return Object.fromEntries(JOB_STATES.map((state) => [state, this.queue.index.count(state)])) as Record<JobState, number>
  }

  get schedules(): Map<string, Repeat> {
    return new Map(Array.from(this.queue.index.schedules.values(), ({ name, repeat }) => [name, { ...repeat }]))
  }

  get(id: string): JobInfo<T, R> | undefined {
    const { entries, workers, elements } = this.queue
    const job = findJob(entries, id)
    return job && infoOf(job, assignedWorker(job, workers.byId), elements)
  }

  snapshot(): JobsSnapshot<T, R> {
    return new JobsSnapshot(this.queue)
  }
}

/** The jobs of a queue at one moment, by id. It iterates in the order of adding. */
class JobsSnapshot<T, R> extends MapView<string, JobInfo<T, R>> {
  readonly #entries: KeyTree<QueueEntry>
  readonly #byOrder: LabelledArray<Job>
  readonly #workers: KeyTree<Worker>
  readonly #elements: JobElements

  constructor({ entries, index, workers, elements }: JobQueue) {
    super()
    this.#entries = entries.clone()
    this.#byOrder = index.byOrder.clone()
    this.#workers = workers.byId.clone()
    this.#elements = elements
  }

  get size(): number {
    return JOB_STATES.reduce((sum, state) => sum + this.#byOrder.count(stateLabel(state)), 0)
  }

  get(id: string): JobInfo<T, R> | undefined {
    const job = findJob(this.#entries, id)
    return job && this.#infoOf(job)
  }

  has(id: string): boolean {
    return findJob(this.#entries, id) !== undefined
  }

  *keys(): MapIterator<string> {
    for (const { id } of this.#byOrder.values()) yield id
  }

  *values(state?: JobState): MapIterator<JobInfo<T, R>> {
    for (const job of this.#byOrder.values(state && stateLabel(state))) yield this.#infoOf(job)
  }

  *entries(): MapIterator<[string, JobInfo<T, R>]> {
    for (const job of this.values()) yield [job.id, job]
  }

  #infoOf(job: Job): JobInfo<T, R> {
    return infoOf(job, assignedWorker(job, this.#workers), this.#elements)
  }
}

/** Looks up an id that a program has given, which may be of any type. */
export function findJob(entries: KeyTree<QueueEntry>, id: unknown): Job | undefined {
  const key = tryKeyText(id)
  const entry = key === undefined ? undefined : entries.get(key)
  return entry !== undefined && isJob(entry) ? entry : undefined
}

export function assignedWorker({ worker }: Job, workers: KeyTree<Worker>): Worker | undefined {
  return worker === undefined ? undefined : workers.get(worker)
}

export function infoOf<T, R>(job: Job, worker: Pick<Worker, 'peer'> | undefined, elements: JobElements): JobInfo<T, R> {
  const { id, state, attempt, progress, result, error, stack, addedAt, startedAt, finishedAt } = job
  return {
    id,
    data: elements.data.copy(job.spec.data) as T,
    state,
    attempt,
    ...(worker !== undefined && { worker: worker.peer }),
    ...(progress !== undefined && { progress }),
    ...(result !== undefined && { result: elements.result.copy(result) as R }),
    ...(error !== undefined && { error }),
    ...(stack !== undefined && { stack }),
    ...(addedAt !== undefined && { addedAt }),
    ...(startedAt !== undefined && { startedAt }),
    ...(finishedAt !== undefined && { finishedAt }),
  }
}
