// Decides which calls the queues still have room for, and which events must go, so that a full queue drains.
import { type Endpoint, MosaikError } from '@mosaik/core'
import { describeLargest, mebibytes, type QueueUsage, usageOf } from '../logic/usage.ts'
import type { QueueMap } from './queue-map.ts'

/**
 * Shares of a limit: from which room is *short*, and what the events of all queues may then keep, or the fresh ones of one
 * queue; up to which new jobs are admitted, the process of an untraced worker may add them, jobs start, and active jobs may add data.
 */
const SHARES = { short: 0.8, events: 1 / 64, fresh: 1 / 4, new: 0.9, untraced: 1.05, start: 1.2, active: 1.5 }
/**
 * A survey covers at most this many queues, and about this many jobs of each state. It holds for `ms` and 1 ms for each queue, unless
 * the memory changes by this share.
 */
const SURVEY = { queues: 10_000, jobs: 64, ms: 250, change: 0.03 }
const KEEPS_FINISHED =
  "%d of BullMQ's %d jobs have finished, and free space is low; set removeOnComplete and removeOnFail, or call queue.clean()"

/** The share up to which a call may add data. */
export type CallShare = 'new' | 'untraced' | 'active'

export interface MemoryUsage {
  readonly used: number
  readonly limit: number
}

/** The node's memory, and that of the Map against a process's `maxBytes`. */
export type RoomLimits = readonly [node: MemoryUsage, map: MemoryUsage]

export class QueueRoom {
  /** The bytes of fresh events that a queue of the last `eventsToShrink` may keep. */
  freshBytes: number = Infinity
  readonly #endpoint: Endpoint
  readonly #queues: QueueMap
  readonly #memory: () => MemoryUsage
  /** The node's usage when the database has begun to refuse data, as it does if a disk or a smaller voter is full. */
  #refusedAt = Infinity
  #survey:
    | { readonly usages: readonly QueueUsage[]; readonly largest: string; readonly until: number; readonly used: number; isNew: boolean }
    | undefined
  #hasWarned = false
  #quietUntil = -Infinity

  constructor(endpoint: Endpoint, queues: QueueMap, memory: () => MemoryUsage) {
    this.#endpoint = endpoint
    this.#queues = queues
    this.#memory = memory
  }

  limits(maxBytes: number | null): RoomLimits {
    return [this.#memory(), maxBytes === null ? { used: 0, limit: Infinity } : { used: this.#queues.bytes, limit: maxBytes }]
  }

  /** Whether a job may start after `bytes` were added. If not, it warns once a minute. */
  mayStart(limits: RoomLimits, bytes: number): boolean {
    const [refusal, now] = [this.refusal(limits, bytes, 'start'), this.#endpoint.clock.monotonic()]
    if (refusal === undefined || now < this.#quietUntil) return refusal === undefined
    this.#quietUntil = now + 60_000
    this.#endpoint.logger.warn("BullMQ's workers get no jobs until there is free space\n%s", refusal.message)
    return false
  }

  /** Whether a call may add `bytes` even if the database refuses data. */
  isExempt(limits: RoomLimits, bytes: number, share: CallShare): boolean {
    return share !== 'new' && !this.#exceeds(SHARES[share], limits, bytes)
  }

  /** Returns the error for a call that is not exempt, if its `bytes` do not fit. */
  refusal([node, map]: RoomLimits, bytes: number, share: CallShare | 'start'): Error | undefined {
    const full = [map, node].find(({ used, limit }) => used + bytes > SHARES[share] * limit)
    if (full === undefined) return undefined
    const usage =
      full === map
        ? `BullMQ's queues take ${map.used} bytes, and the maxBytes of bullmqBackend is ${map.limit}`
        : `the collections of the node ${this.#endpoint.id} take ${mebibytes(node.used)}, of which BullMQ has ${mebibytes(this.#queues.bytes)}, and its memoryLimit or heap allows ${mebibytes(node.limit)}`
    return this.#error(`${usage}; jobs may fill ${100 * SHARES[share]} % of that, and ${bytes} more bytes do not fit`)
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
    const least = Math.min(this.#refusedAt, ...limits.map(({ limit }) => limit))
    const kept = (SHARES.events * least) / survey.usages.length
    this.freshBytes = SHARES.fresh * least
    return survey.usages.flatMap(({ name, events }) => (events.bytes > kept ? [[name, kept] as const] : []))
  }

  #exceeds(share: number, [node, map]: RoomLimits, bytes: number): boolean {
    return node.used + bytes > share * Math.min(node.limit, this.#refusedAt) || map.used + bytes > share * map.limit
  }

  #error(problem: string): Error {
    const largest = this.#surveyed().largest || 'none has jobs'
    return new MosaikError('ERR_FULL', `${problem}. Of the largest queues, ${largest}. Remove jobs or other data, or raise the limit`)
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
    const finished = usages.reduce((sum, each) => sum + each.finished.count, 0)
    const waiting = usages.reduce((sum, each) => sum + each.waiting.count, 0)
    if (finished > waiting && !this.#hasWarned) this.#endpoint.logger.warn(KEEPS_FINISHED, finished, finished + waiting)
    this.#hasWarned ||= finished > waiting
    return (this.#survey = { usages, largest: describeLargest(usages), until: now + SURVEY.ms + names.length, used, isNew: true })
  }
}
