import type { DependenciesOpts, IQueueBackend, JobJson, JobState } from 'bullmq'
import { markOf } from '../logic/adding.ts'
import { edgeCount, jobWithKey } from '../logic/flows.ts'
import {
  countBetween,
  countNamed,
  idsInState,
  listSchedulers,
  logOf,
  jobMetricsOf,
  pageOfEdges,
  rateLimitTtl,
  stateNamed,
} from '../logic/reads.ts'
import { EDGE_KINDS, type EdgeKind, type FinishedState } from '../logic/records.ts'
import { schedulerOf } from '../logic/slots.ts'
import { copyOfJob, isMaxed } from '../logic/working.ts'
import { QueueConnection } from './connection.ts'
import { jobJsonOf } from './translation.ts'

const DEFAULT_PAGE = 20
const CURSORS = {
  processed: 'nextProcessedCursor',
  unprocessed: 'nextUnprocessedCursor',
  ignored: 'nextIgnoredCursor',
  failed: 'nextFailedCursor',
} as const

/** The methods of a backend that only read. */
export class QueueGetters extends QueueConnection {
  async getJobData(id: string): Promise<JobJson | undefined> {
    const copy = await this.call((q) => {
      const job = q.job(String(id))
      return job && copyOfJob(q, job)
    })
    return copy && jobJsonOf(copy)
  }

  async getState(id: string): Promise<JobState | 'unknown'> {
    const state = await this.call((q) => q.job(String(id))?.state)
    return state === 'wait' ? 'waiting' : (state ?? 'unknown')
  }

  async isJobInState(name: string, id: string): Promise<boolean> {
    const state = stateNamed(name)
    if (state === undefined && name !== 'paused') throw new Error(`Unknown job state: ${name}`)
    return await this.call((q) => state !== undefined && q.job(String(id))?.state === state)
  }

  async isFinished(id: string, withValue: boolean = false): Promise<number | [number, string]> {
    const reply = await this.call((q): [number, string] => {
      const job = q.job(String(id))
      if (job === undefined) return [-1, `Missing key for job ${this.toKey(id)}. isFinished`]
      if (job.state === 'completed') return [1, job.returnvalue as string]
      return job.state === 'failed' ? [2, job.failedReason as string] : [0, '']
    })
    return withValue ? reply : reply[0]
  }

  isMaxed(): Promise<boolean> {
    return this.call(isMaxed)
  }

  getDeduplicationJobId(id: string): Promise<string | null> {
    return this.call((q) => markOf(q, String(id))?.id ?? null)
  }

  getJobLogs(id: string, start: number, end: number, asc: boolean): Promise<{ logs: string[]; count: number }> {
    return this.call((q) => logOf(q, String(id), start, end, asc))
  }

  getRateLimitTtl(max?: number): Promise<number> {
    return this.call((q) => rateLimitTtl(q, max))
  }

  getCounts(states: readonly string[], dueBefore?: number): Promise<number[]> {
    return this.call((q) => states.map((state) => countNamed(q, state, dueBefore)))
  }

  getCountsPerPriority(priorities: readonly number[]): Promise<number[]> {
    return this.call((q) => priorities.map((each) => (each === 0 ? q.count('wait') : countBetween(q, 'prioritized', each, each + 1))))
  }

  getRanges(states: readonly string[], start: number = 0, end: number = 1, asc: boolean = false): Promise<[string][]> {
    return this.call((q) => states.map((state) => idsInState(q, stateNamed(state), Number(start), Number(end), asc) as [string]))
  }

  getMetrics(state: FinishedState, start: number = 0, end: number = -1): Promise<[string[], string[], number]> {
    return this.call((q) => jobMetricsOf(q, state, start, end))
  }

  getDependencyCounts(id: string, kinds: readonly string[]): Promise<number[]> {
    return this.call((q) => {
      const job = q.job(id)
      return kinds.map((kind) => (job === undefined ? 0 : edgeCount(job, kind as EdgeKind)))
    })
  }

  getProcessedChildrenValues(id: string): Promise<Record<string, string>> {
    return this.call((q) => Object.fromEntries(pageOfEdges(q, id, 'processed', 0, -1).edges))
  }

  getIgnoredChildrenFailures(id: string): Promise<Record<string, string>> {
    return this.call((q) => Object.fromEntries(pageOfEdges(q, id, 'ignored', 0, -1).edges))
  }

  /** A cursor is the number of children that earlier pages had. */
  async getDependencies(id: string, pages: DependenciesOpts = {}): ReturnType<IQueueBackend['getDependencies']> {
    const paged = EDGE_KINDS.filter((kind) => pages[kind])
    const found = await this.call((q) =>
      (paged.length > 0 ? paged : EDGE_KINDS).map((kind) => {
        const { cursor = 0, count = DEFAULT_PAGE } = pages[kind] ?? { count: Infinity }
        return { kind, next: cursor + count, ...pageOfEdges(q, id, kind, cursor, cursor + count - 1) }
      }),
    )
    const result: Record<string, unknown> = {}
    for (const { kind, next, edges, total } of found) {
      if (kind === 'processed') result[kind] = Object.fromEntries(edges.map(([child, value]) => [child, JSON.parse(value)]))
      else result[kind] = kind === 'ignored' ? Object.fromEntries(edges) : edges.map(([child]) => child)
      if (paged.length > 0) result[CURSORS[kind]] = next < total || kind === 'failed' ? next : 0
    }
    return result
  }

  /** `key` ends with a job's id, and with `:processed` or `:dependencies`. */
  async paginate(key: string, page: { start: number; end: number; fetchJobs?: boolean }): ReturnType<IQueueBackend['paginate']> {
    const id = key.slice(this.qualifiedName.length + 1, key.lastIndexOf(':'))
    const isProcessed = key.endsWith(':processed')
    const { edges, total, jobs } = await this.call((q) => {
      const found = pageOfEdges(q, id, isProcessed ? 'processed' : 'unprocessed', page.start, page.end)
      const children = page.fetchJobs ? found.edges.flatMap(([child]) => jobWithKey(q, child) ?? []) : []
      return { ...found, jobs: children.map((child) => copyOfJob(child.q, child.job)) }
    })
    const items = edges.map(([child, value]) => (isProcessed ? { id: child, v: JSON.parse(value) as unknown } : { id: child }))
    return { cursor: '0', items, total, jobs: jobs.map(jobJsonOf) }
  }

  async getJobScheduler(id: string): Promise<[string[] | null, string | null]> {
    const found = await this.call((q) => schedulerOf(q, String(id)))
    return found === undefined ? [null, null] : [Object.entries(found.fields).flat(), String(found.next)]
  }

  isJobScheduler(id: string): Promise<boolean> {
    return this.call((q) => schedulerOf(q, id) !== undefined)
  }

  getJobSchedulerData(id: string): Promise<Record<string, string>> {
    return this.call((q) => schedulerOf(q, id)?.fields ?? {})
  }

  getJobSchedulersRange(start: number, end: number, asc: boolean): Promise<string[]> {
    return this.call((q) => listSchedulers(q, start, end, asc))
  }

  getJobSchedulersCount(): Promise<number> {
    return this.call((q) => countNamed(q, 'repeat', undefined))
  }

  getQueueMeta(): Promise<Record<string, string>> {
    return this.call((q) => ({ ...q.head.meta }))
  }

  async getQueueMetaFields(names: readonly string[]): Promise<(string | null)[]> {
    const meta = await this.getQueueMeta()
    return names.map((name) => meta[name] ?? null)
  }

  async getQueueMetaField(name: string): Promise<string | null> {
    return (await this.getQueueMeta())[name] ?? null
  }

  async hasQueueMetaField(name: string): Promise<boolean> {
    return Object.hasOwn(await this.getQueueMeta(), name)
  }
}
