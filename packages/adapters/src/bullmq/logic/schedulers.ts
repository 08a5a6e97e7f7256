import { createJob } from './adding.ts'
import type { QueueState } from './queue-state.ts'
import { RefusalCode, type Scheduler, type StoredJob } from './records.ts'
import { dropJob } from './removing.ts'
import { saveScheduler, schedulerOf, slotId } from './slots.ts'

// BullMQ computes the slots of a cron pattern itself. Those of `every` are the backend's duty.

/** Number of later slots that are tried when a job with the slot's id exists. */
const MAX_SKIPPED_SLOTS = 32

export interface Rhythm {
  readonly name: string
  readonly every?: number | undefined
  readonly offset?: number | null | undefined
  readonly startDate?: number | undefined
}

/** The options of a scheduler's next job. */
export interface IterationOptions {
  readonly priority?: number
  readonly lifo?: boolean
  readonly repeat?: { readonly every?: number; readonly offset?: number | null }
}

export interface SchedulerInput {
  readonly id: string
  /** The slot that BullMQ has computed. */
  readonly slot: number
  readonly rhythm: Rhythm
  /** The data and options of all its jobs, as JSON. */
  readonly data: string
  readonly template: string
  readonly options: IterationOptions
}

function nextSlot(now: number, last: number | undefined, every: number, offset: number, start?: number): number {
  const onGrid = Math.floor(now / every) * every + offset
  const coming = onGrid > now ? onGrid : onGrid + every
  if (last !== undefined) return Math.floor(last + every >= now ? last + every : coming)
  if (start) return Math.floor(Math.max(start, now))
  return Math.floor(offset > 0 ? coming : now)
}

function addUpcoming(q: QueueState, scheduler: Scheduler, options: IterationOptions): StoredJob {
  const { id, next, fields } = scheduler
  const [jobId, delay] = [slotId(id, next), Math.max(0, next - q.now)]
  const opts = JSON.stringify({ ...options, jobId, delay }, (_, value: unknown) => value ?? undefined) // Redis drops each null
  const body = { name: fields['name'] as string, data: fields['data'] ?? '{}', opts }
  saveScheduler(q, scheduler)
  q.head.lastId++
  return createJob(q, jobId, { body, timestamp: q.now, delay, priority: options.priority ?? 0, lifo: options.lifo, scheduler: id })
}

/** Creates or changes a scheduler. Returns the id and the delay of its upcoming job. */
export function upsertScheduler(
  q: QueueState,
  { id, slot, rhythm, data, template, options }: SchedulerInput,
): [string, number] | RefusalCode {
  const known = schedulerOf(q, id)
  const { every = 0 } = rhythm
  const last = Number(known?.fields['every']) === every ? known?.next : undefined
  let offset = rhythm.offset ?? options.repeat?.offset ?? 0
  let next = every ? nextSlot(q.now, last, every, offset, rhythm.startDate) : slot
  if (every) offset ||= next % every
  const upcoming = known && q.job(slotId(id, known.next))
  // As on Redis, the waiting job of a paused queue stays.
  const isWaiting = upcoming?.state === 'wait' && q.head.meta['paused'] === undefined
  const replaces = isWaiting || upcoming?.state === 'delayed' || upcoming?.state === 'prioritized'
  if (replaces) {
    dropJob(q, upcoming, 'bulk')
    next = last ?? next
  }
  for (let skipped = 0, other = q.job(slotId(id, next)); other !== undefined; other = q.job(slotId(id, next))) {
    if (every && skipped++ < MAX_SKIPPED_SLOTS) next += every
    else if (!every && replaces) dropJob(q, other, 'bulk')
    else return every ? RefusalCode.SlotsTaken : RefusalCode.IdTaken
  }
  const storedOffset = replaces ? (rhythm.offset ?? known?.fields['offset']) : offset
  const all = Object.entries({ ...rhythm, offset: storedOffset, ic: known?.fields['ic'] ?? 1, data, opts: template })
  const fields = all.flatMap(([name, value]) => ((value ?? '{}') === '{}' ? [] : [[name, String(value)] as const]))
  const job = addUpcoming(q, { ...known, id, next, fields: { ...Object.fromEntries(fields), name: rhythm.name } }, options)
  return [job.id, job.delay]
}

/** Adds a scheduler's next job, if `producer` is its upcoming one. Returns the new job's id. */
export function advanceScheduler(
  q: QueueState,
  id: string,
  slot: number,
  options: IterationOptions,
  producer: string | undefined,
): string | null {
  const scheduler = schedulerOf(q, id)
  if (scheduler === undefined || producer !== slotId(id, scheduler.next)) return null
  const { fields } = scheduler
  const every = Number(fields['every'] ?? options.repeat?.every ?? 0)
  scheduler.next = every ? nextSlot(q.now, scheduler.next, every, Number(fields['offset'] ?? options.repeat?.offset ?? 0)) : slot
  fields['ic'] = String(Number(fields['ic']) + 1)
  if (q.job(slotId(id, scheduler.next)) === undefined) return addUpcoming(q, scheduler, options).id
  q.emit('duplicated', { jobId: slotId(id, scheduler.next) })
  return null
}

/** Returns whether the scheduler existed. */
export function removeScheduler(q: QueueState, id: string): boolean {
  const scheduler = schedulerOf(q, id)
  if (scheduler === undefined) return false
  const job = q.job(slotId(id, scheduler.next))
  if (job?.state === 'delayed') {
    q.delete(job)
    q.emit('removed', { jobId: job.id, prev: 'delayed' })
  }
  q.remove(q.key('scheduler', id))
  return true
}
