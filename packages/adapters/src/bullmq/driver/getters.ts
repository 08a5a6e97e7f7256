// The methods of a backend that only read.
import type { DependenciesOpts, IQueueBackend, JobJson, JobState } from 'bullmq'
import type { EdgePage } from '../logic/reads.ts'
import { EDGE_KINDS, type EdgeKind, type FinishedState, stateNamed } from '../logic/records.ts'
import { QueueConnection } from './connection.ts'
import { jobJsonOf } from './translation.ts'

const DEFAULT_PAGE = 20
const CURSORS = {
  processed: 'nextProcessedCursor',
  unprocessed: 'nextUnprocessedCursor',
  ignored: 'nextIgnoredCursor',
  failed: 'nextFailedCursor',
} as const

export class QueueGetters extends QueueConnection {
  async getJobData(id: string): Promise<JobJson | undefined> {
    const copy = await this.call('jobWithId', String(id))
    return copy && jobJsonOf(copy)
  }

  async getState(id: string): Promise<JobState | 'unknown'> {
    const state = await this.call('stateOf', String(id))
    return state === 'wait' ? 'waiting' : (state ?? 'unknown')
  }

  async isJobInState(name: string, id: string): Promise<boolean> {
    const state = stateNamed(name)
    if (state === undefined && name !== 'paused') throw new Error(`Unknown job state: ${name}`)
    return state !== undefined && (await this.call('stateOf', String(id))) === state
  }

  async isFinished(id: string, withValue: boolean = false): Promise<number | [number, string]> {
    const reply = await this.call('endOf', String(id))
    return withValue ? reply : reply[0]
  }

  isMaxed(): Promise<boolean> {
    return this.call('isMaxed')
  }

  getDeduplicationJobId(id: string): Promise<string | null> {
    return this.call('deduplicatedTo', String(id))
  }

  getJobLogs(id: string, start: number, end: number, asc: boolean): Promise<{ logs: string[]; count: number }> {
    return this.call('logOf', String(id), start, end, asc)
  }

  getRateLimitTtl(max?: number): Promise<number> {
    return this.call('rateLimitTtl', max)
  }

  getCounts(states: readonly string[], dueBefore?: number): Promise<number[]> {
    return this.call('countStates', states, dueBefore)
  }

  getCountsPerPriority(priorities: readonly number[]): Promise<number[]> {
    return this.call('countPriorities', priorities)
  }

  async getRanges(names: readonly string[], start: number = 0, end: number = 1, asc: boolean = false): Promise<[string][]> {
    const ranges = names.map((name) => ({ state: stateNamed(name), start: Number(start), end: Number(end), isAscending: asc }))
    const lists = (await this.call('listIds', ranges)).map(async ({ ids, rest }, i) => {
      for (let range = rest; range !== undefined;) {
        const [step] = await this.call('listIds', [range])
        ids.push(...(step?.ids ?? []))
        range = step?.rest
      }
      // These two are lists on Redis, which BullMQ reverses itself.
      return (asc && (ranges[i]?.state === 'wait' || ranges[i]?.state === 'active') ? ids.reverse() : ids) as [string]
    })
    return await Promise.all(lists)
  }

  getMetrics(state: FinishedState, start: number = 0, end: number = -1): Promise<[string[], string[], number]> {
    return this.call('jobMetricsOf', state, start, end)
  }

  getDependencyCounts(id: string, kinds: readonly string[]): Promise<number[]> {
    return this.call('countEdges', id, kinds as EdgeKind[])
  }

  async getProcessedChildrenValues(id: string): Promise<Record<string, string>> {
    return Object.fromEntries((await this.#pageOfEdges(id, 'processed', 0, -1)).edges)
  }

  async getIgnoredChildrenFailures(id: string): Promise<Record<string, string>> {
    return Object.fromEntries((await this.#pageOfEdges(id, 'ignored', 0, -1)).edges)
  }

  async #pageOfEdges(id: string, kind: EdgeKind, start: number, end: number, withJobs?: boolean): Promise<EdgePage> {
    return (await this.call('pagesOfEdges', id, [[kind, start, end]], withJobs))[0] as EdgePage
  }

  /** A cursor is the number of children that earlier pages had. */
  async getDependencies(id: string, pages: DependenciesOpts = {}): ReturnType<IQueueBackend['getDependencies']> {
    const paged = EDGE_KINDS.filter((kind) => pages[kind])
    const ranges = (paged.length > 0 ? paged : EDGE_KINDS).map((kind) => {
      const { cursor = 0, count = DEFAULT_PAGE } = pages[kind] ?? { count: Infinity }
      return [kind, cursor, cursor + count - 1] as const
    })
    const found = await this.call('pagesOfEdges', id, ranges)
    const result: Record<string, unknown> = {}
    for (const [i, [kind, , end]] of ranges.entries()) {
      const [{ edges, total }, next] = [found[i] as EdgePage, end + 1]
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
    const { edges, total, jobs } = await this.#pageOfEdges(
      id,
      isProcessed ? 'processed' : 'unprocessed',
      page.start,
      page.end,
      page.fetchJobs,
    )
    const items = edges.map(([child, value]) => (isProcessed ? { id: child, v: JSON.parse(value) as unknown } : { id: child }))
    return { cursor: '0', items, total, jobs: jobs.map(jobJsonOf) }
  }

  async getJobScheduler(id: string): Promise<[string[] | null, string | null]> {
    const found = await this.call('schedulerOf', String(id))
    return found === undefined ? [null, null] : [Object.entries(found.fields).flat(), String(found.next)]
  }

  async isJobScheduler(id: string): Promise<boolean> {
    return (await this.call('schedulerOf', id)) !== undefined
  }

  async getJobSchedulerData(id: string): Promise<Record<string, string>> {
    return (await this.call('schedulerOf', id))?.fields ?? {}
  }

  getJobSchedulersRange(start: number, end: number, asc: boolean): Promise<string[]> {
    return this.call('listSchedulers', start, end, asc)
  }

  async getJobSchedulersCount(): Promise<number> {
    return (await this.call('countStates', ['repeat']))[0] as number
  }

  getQueueMeta(): Promise<Record<string, string>> {
    return this.call('metaOf')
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
