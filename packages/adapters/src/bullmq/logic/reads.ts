import { logKey } from './editing.ts'
import { edgeCount, edgesOf } from './flows.ts'
import type { QueueState } from './queue-state.ts'
import { type EdgeKind, type FinishedState, type JobMetrics, type Scheduler, type QueuedState, STATES, type StoredJob } from './records.ts'
import { sortable } from './store.ts'
import { isHalted, limitedFor } from './working.ts'

/** Returns the state that BullMQ means by a name. No job is in its state `paused`. */
export function stateNamed(name: string): QueuedState | undefined {
  return name === 'waiting' ? 'wait' : STATES.find((state) => state === name)
}

/** Selects items by index, as Redis does: both ends are included, and a negative one counts from the end. */
function span<T>(items: IteratorObject<T>, count: number, start: number, end: number): T[] {
  const from = start < 0 ? Math.max(0, count + start) : start
  const length = Math.min(end < 0 ? count + end : end, count - 1) - from + 1
  return length > 0 ? [...items.drop(from).take(length)] : []
}

export function idsInState(q: QueueState, state: QueuedState | undefined, start: number, end: number, isAscending: boolean): string[] {
  if (state === undefined) return []
  const places = span(q.scan('place', [state], { reverse: !isAscending }), q.count(state), start, end)
  const ids = places.map(([, uid]) => (q.jobWithUid(uid) as StoredJob).id)
  // These two are lists on Redis, which BullMQ reverses itself.
  return isAscending && (state === 'wait' || state === 'active') ? ids.reverse() : ids
}

/** Counts the jobs of a state whose `at` is from `from` to below `to`. */
export function countBetween(q: QueueState, state: QueuedState, from: number, to: number): number {
  const prefix = q.prefix('place', state)
  const end = prefix + sortable(to)
  let count = 0
  for (const [key] of q.scan('place', [state], { after: prefix + sortable(from) })) {
    if (key >= end) break
    count++
  }
  return count
}

export function countNamed(q: QueueState, name: string, dueBefore: number | undefined): number {
  const state = stateNamed(name)
  if (name === 'repeat') return q.scan('scheduler').reduce((count) => count + 1, 0)
  if (state === 'delayed' && dueBefore !== undefined) return countBetween(q, state, -Infinity, dueBefore)
  return state === undefined ? 0 : q.count(state)
}

export function logOf(q: QueueState, id: string, start: number, end: number, isAscending: boolean): { logs: string[]; count: number } {
  const job = q.job(id)
  const [first, next] = job?.logs ?? [0, 0]
  const rows = Array.from({ length: next - first }, (_, i) => (isAscending ? first + i : next - 1 - i))
  const logs = span(rows.values(), rows.length, start, end).map((row) => q.text(logKey(q, job as StoredJob, row)) ?? '')
  return { logs, count: rows.length }
}

export function pageOfEdges(
  q: QueueState,
  id: string,
  kind: EdgeKind,
  start: number,
  end: number,
): { edges: [string, string][]; total: number } {
  const job = q.job(id)
  const total = job === undefined ? 0 : edgeCount(job, kind)
  return { edges: job === undefined ? [] : span(edgesOf({ q, job }, kind), total, start, end), total }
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

/** Returns the time at which a worker should ask for a job. Delayed jobs become waiting ones even in a paused queue. */
export function workDueAt(q: QueueState): number {
  if (!isHalted(q) && q.count('wait') + q.count('prioritized') > 0) return -Infinity
  return q.first('delayed')?.at ?? Infinity
}
