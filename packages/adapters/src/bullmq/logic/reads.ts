// The rules that only read. `rules.ts` defines the term.
import { markOf } from './adding.ts'
import { logKey } from './editing.ts'
import { edgeCount, edgesOf, jobWithKey } from './flows.ts'
import type { QueueState } from './queue-state.ts'
import {
  type EdgeKind,
  type FinishedState,
  type JobMetrics,
  type Scheduler,
  type QueuedState,
  stateNamed,
  type StoredJob,
} from './records.ts'
import { sortable } from './store.ts'
import { copyOfJob, type JobCopy, limitedFor } from './working.ts'

export { schedulerOf } from './slots.ts'
export { isMaxed } from './working.ts'

/** Maximum number of ids that one step lists for one state. */
const MAX_LISTED = 10_000

export function metaOf(q: QueueState): Record<string, string> {
  return q.head.meta
}

export function lastEventId(q: QueueState): string {
  return q.events.lastId
}

export function jobWithId(q: QueueState, id: string): JobCopy | undefined {
  const job = q.job(id)
  return job && copyOfJob(q, job)
}

export function stateOf(q: QueueState, id: string): QueuedState | undefined {
  return q.job(id)?.state
}

/** Returns BullMQ's code for how a job has ended, with its result or its reason. */
export function endOf(q: QueueState, id: string): [number, string] {
  const job = q.job(id)
  if (job === undefined) return [-1, `Missing key for job ${q.name}:${id}. isFinished`]
  if (job.state === 'completed') return [1, job.returnvalue as string]
  return job.state === 'failed' ? [2, job.failedReason as string] : [0, '']
}

export function deduplicatedTo(q: QueueState, deduplicationId: string): string | null {
  return markOf(q, deduplicationId)?.id ?? null
}

/** Reads a range of indexes as Redis does: both ends are included, and a negative one counts from the end. */
function boundsOf(count: number, start: number, end: number): { readonly from: number; readonly length: number } {
  const from = start < 0 ? Math.max(0, count + start) : start
  return { from, length: Math.min(end < 0 ? count + end : end, count - 1) - from + 1 }
}

function span<T>(items: IteratorObject<T>, count: number, start: number, end: number): T[] {
  const { from, length } = boundsOf(count, start, end)
  return length > 0 ? [...items.drop(from).take(length)] : []
}

/** A range of the jobs of one state. With `after`, its indexes count from that place. */
export interface IdRange {
  readonly state: QueuedState | undefined
  readonly start: number
  readonly end: number
  readonly isAscending: boolean
  readonly after?: string | undefined
}

/** Makes one step of listing each range. Returns its first ids, and the range that remains. */
export function listIds(q: QueueState, ranges: readonly IdRange[]): { ids: string[]; rest: IdRange | undefined }[] {
  return ranges.map(({ state, start, end, isAscending, after }) => {
    const { from, length } = boundsOf(state === undefined ? 0 : q.count(state), start, end)
    if (state === undefined || !(length > 0)) return { ids: [], rest: undefined }
    const places = [...q.scan('place', [state], { after, reverse: !isAscending }).drop(from).take(Math.min(length, MAX_LISTED))]
    const rest = { state, start: 0, end: length - MAX_LISTED - 1, isAscending, after: places.at(-1)?.[0] }
    return {
      ids: places.map(([, uid]) => (q.jobWithUid(uid) as StoredJob).id),
      rest: places.length === MAX_LISTED && rest.end >= 0 ? rest : undefined,
    }
  })
}

/** Counts the jobs of a state whose `at` is from `from` to below `to`. */
function countBetween(q: QueueState, state: QueuedState, from: number, to: number): number {
  const prefix = q.prefix('place', state)
  const end = prefix + sortable(to)
  let count = 0
  for (const [key] of q.scan('place', [state], { after: prefix + sortable(from) })) {
    if (key >= end) break
    count++
  }
  return count
}

function countNamed(q: QueueState, name: string, dueBefore: number | undefined): number {
  const state = stateNamed(name)
  if (name === 'repeat') return q.scan('scheduler').reduce((count) => count + 1, 0)
  if (state === 'delayed' && dueBefore !== undefined) return countBetween(q, state, -Infinity, dueBefore)
  return state === undefined ? 0 : q.count(state)
}

export function countStates(q: QueueState, names: readonly string[], dueBefore?: number): number[] {
  return names.map((name) => countNamed(q, name, dueBefore))
}

export function countPriorities(q: QueueState, priorities: readonly number[]): number[] {
  return priorities.map((each) => (each === 0 ? q.count('wait') : countBetween(q, 'prioritized', each, each + 1)))
}

export function countEdges(q: QueueState, id: string, kinds: readonly EdgeKind[]): number[] {
  const job = q.job(id)
  return kinds.map((kind) => (job === undefined ? 0 : edgeCount(job, kind)))
}

export function logOf(q: QueueState, id: string, start: number, end: number, isAscending: boolean): { logs: string[]; count: number } {
  const job = q.job(id)
  const [first, next] = job?.logs ?? [0, 0]
  const rows = Array.from({ length: next - first }, (_, i) => (isAscending ? first + i : next - 1 - i))
  const logs = span(rows.values(), rows.length, start, end).map((row) => q.text(logKey(q, job as StoredJob, row)) ?? '')
  return { logs, count: rows.length }
}

export interface EdgePage {
  readonly edges: [child: string, value: string][]
  readonly total: number
  /** The children themselves, if they were asked for. */
  readonly jobs: JobCopy[]
}

export function pagesOfEdges(
  q: QueueState,
  id: string,
  pages: readonly (readonly [EdgeKind, start: number, end: number])[],
  withJobs: boolean = false,
): EdgePage[] {
  const job = q.job(id)
  return pages.map(([kind, start, end]) => {
    const total = job === undefined ? 0 : edgeCount(job, kind)
    const edges = job === undefined ? [] : span(edgesOf({ q, job }, kind), total, start, end)
    const children = withJobs ? edges.flatMap(([child]) => jobWithKey(q, child) ?? []) : []
    return { edges, total, jobs: children.map((child) => copyOfJob(child.q, child.job)) }
  })
}

export function jobMetricsOf(q: QueueState, state: FinishedState, start: number, end: number): [string[], string[], number] {
  const { count = 0, at = 0, countThen = 0, points = [] } = q.read<JobMetrics>('metrics', state) ?? {}
  return [[count, at, countThen].map(String), span(points.values(), points.length, start, end).map(String), points.length]
}

/** Returns the id and the next slot of each scheduler, in the order of the slots. */
export function listSchedulers(q: QueueState, start: number, end: number, isAscending: boolean): string[] {
  const all = Array.from(q.scan('scheduler'), ([, text]) => JSON.parse(text) as Scheduler).sort((a, b) => a.next - b.next)
  return span((isAscending ? all : all.reverse()).values(), all.length, start, end).flatMap(({ id, next }) => [id, String(next)])
}

/** Returns the rest of the rate limit's window. Without a limit and a window it is -2, as on Redis. */
export function rateLimitTtl(q: QueueState, given: number | undefined): number {
  const max = given || Number(q.head.meta['max'] ?? 0)
  return max ? limitedFor(q, max) : limitedFor(q, 0) || -2
}
