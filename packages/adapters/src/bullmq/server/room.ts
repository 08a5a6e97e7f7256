// Decides which calls the queues still have room for, and which events must go, so that a full queue drains.
import { type Endpoint, MosaikError } from '@mosaik/core'
import type { Growth } from '../logic/calls.ts'
import { describeLargest, mebibytes, type QueueUsage, usageOf } from '../logic/usage.ts'
import type { QueueMap } from './queue-map.ts'

/** Shares of a limit: from which room is *short*, and up to which each kind of growth is admitted. */
const SHARES = { short: 0.8, new: 0.9, active: 1.1 }
/** The share of a limit for the events of one queue, within these bounds in bytes, and for those of all queues while room is short. */
const EVENTS = { each: 1 / 8, min: 64 * 1024, max: 64 * 1024 * 1024, short: 1 / 64 }
/**
 * A survey covers at most this many queues, and about this many jobs of each state. It holds for `ms` and 1 ms for each queue, unless
 * the memory changes by this share.
 */
const SURVEY = { queues: 10_000, jobs: 64, ms: 250, change: 0.03 }
const KEEPS_FINISHED =
  "%d of BullMQ's %d jobs have finished, and room is short; set removeOnComplete and removeOnFail, or call queue.clean()"

export interface MemoryUsage {
  readonly used: number
  readonly limit: number
}

/** The node's memory, and that of the Map against a process's `maxBytes`. */
export type RoomLimits = readonly [node: MemoryUsage, map: MemoryUsage]

export class QueueRoom {
  readonly #endpoint: Endpoint
  readonly #queues: QueueMap
  readonly #memory: () => MemoryUsage
  /** The node's usage when the database has begun to refuse data, as it does if a disk or a smaller voter is full. */
  #refusedAt = Infinity
  #survey:
    | { readonly usages: readonly QueueUsage[]; readonly largest: string; readonly until: number; readonly used: number; isNew: boolean }
    | undefined
  #hasWarned = false

  constructor(endpoint: Endpoint, queues: QueueMap, memory: () => MemoryUsage) {
    this.#endpoint = endpoint
    this.#queues = queues
    this.#memory = memory
  }

  limits(maxBytes: number | null): RoomLimits {
    return [this.#memory(), maxBytes === null ? { used: 0, limit: Infinity } : { used: this.#queues.bytes, limit: maxBytes }]
  }

  maxEventBytes([node, map]: RoomLimits): number {
    return Math.max(EVENTS.min, Math.min(EVENTS.max, EVENTS.each * Math.min(node.limit, map.limit)))
  }

  /** Whether a call may add `bytes` even if the database refuses data. */
  isExempt(growth: Growth, limits: RoomLimits, bytes: number): boolean {
    return growth === 'active' && !this.#exceeds(SHARES.active, limits, bytes)
  }

  /** Returns the error for a call that is not exempt, if its `bytes` do not fit. */
  refusal([node, map]: RoomLimits, bytes: number): Error | undefined {
    const rule = `jobs may fill ${100 * SHARES.new} % of that, and ${bytes} more bytes do not fit`
    if (map.used + bytes > SHARES.new * map.limit)
      return this.#error(`BullMQ's queues take ${map.used} bytes, and the maxBytes of bullmqBackend is ${map.limit}; ${rule}`)
    if (node.used + bytes <= SHARES.new * node.limit) return undefined
    return this.#error(
      `the collections of the node ${this.#endpoint.id} take ${mebibytes(node.used)}, and its memoryLimit or heap allows ${mebibytes(node.limit)}; ${rule}`,
    )
  }

  /** Notes that the database itself has refused data, and returns the error for the callers. */
  refused({ message }: Error): Error {
    this.#refusedAt = Math.min(this.#refusedAt, this.#memory().used)
    return this.#error(message)
  }

  accepted(): void {
    this.#refusedAt = Infinity
  }

  /** If room is short for `bytes`, returns the queues that have too many events, each with the bytes that it may keep. */
  eventsToShrink(limits: RoomLimits, bytes: number): (readonly [queue: string, bytes: number])[] {
    const survey = this.#exceeds(SHARES.short, limits, bytes) ? this.#surveyed() : undefined
    if (survey?.isNew !== true) return []
    survey.isNew = false
    const kept = (EVENTS.short * Math.min(this.#refusedAt, ...limits.map(({ limit }) => limit))) / survey.usages.length
    return survey.usages.flatMap(({ name, events }) => (events.bytes > kept ? [[name, kept] as const] : []))
  }

  #exceeds(share: number, [node, map]: RoomLimits, bytes: number): boolean {
    return node.used + bytes > share * Math.min(node.limit, this.#refusedAt) || map.used + bytes > share * map.limit
  }

  #error(problem: string): Error {
    const largest = this.#surveyed().largest || 'none has jobs'
    return new MosaikError(
      'ERR_FULL',
      `${problem}. Of the largest queues, ${largest}. Let the workers catch up, remove finished jobs, or raise the limit`,
    )
  }

  #surveyed() {
    const now = this.#endpoint.clock.monotonic()
    const { used } = this.#memory()
    if (this.#survey !== undefined && now < this.#survey.until && Math.abs(used - this.#survey.used) < SURVEY.change * used)
      return this.#survey
    const names = [...this.#queues.names().take(SURVEY.queues)]
    const usages = names.flatMap((name) => {
      try {
        return usageOf(this.#queues.peek(name), Math.ceil(SURVEY.jobs / names.length))
      } catch {
        return [] // the calls of a queue in a later format report that
      }
    })
    const [finished, waiting] = (['finished', 'waiting'] as const).map((part) =>
      usages.reduce((sum, each) => sum + each[part].count, 0),
    ) as [number, number]
    if (finished > waiting && !this.#hasWarned) this.#endpoint.logger.warn(KEEPS_FINISHED, finished, finished + waiting)
    this.#hasWarned ||= finished > waiting
    return (this.#survey = { usages, largest: describeLargest(usages), until: now + SURVEY.ms + names.length, used, isNew: true })
  }
}
