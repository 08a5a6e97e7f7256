// Keeps the idle workers of each queue in a line, and wakes one for each job. It also holds the readers that wait for events.
import type { Clock } from '@mosaik/core'
import type { QueueState } from '../logic/queue-state.ts'
import { countStartable } from '../logic/working.ts'
import type { QueueReply } from '../wire.ts'
import type { QueueMap } from './queue-map.ts'

/** Time within which a woken worker must ask for its job, before the next one is woken, ms. A request counts as recent for as long. */
const TURN_MS = 100
/** The delay before a search for the writes of other nodes, in ms. It grows with the queues, so that the search takes a fixed share of time. */
const SEARCH_MS = { min: 5, perQueue: 0.2 }
const MAX_TIMER_MS = 60_000

type Wait = PromiseWithResolvers<QueueReply>

interface Line {
  /** The holder of each idle worker, in the order of their arrival. */
  readonly workers: Map<Wait, string>
  /** The id of the last event that each reader has. */
  readonly readers: Map<Wait, string>
  /** The workers that were woken and have not asked yet, and those that have just asked, each with the end of its `TURN_MS`. */
  readonly woken: Map<string, number>
  readonly asking: Map<string, number>
  /** `QueueMap.versionOf` at the last review. */
  version?: string | undefined
  cancelTimer?: (() => void) | undefined
}

export class QueueWaits {
  readonly #clock: Clock
  readonly #queues: QueueMap
  readonly #lines = new Map<string, Line>()
  #isSearchDue = false

  constructor(clock: Clock, queues: QueueMap) {
    this.#clock = clock
    this.#queues = queues
    queues.map.listen(() => this.#searchSoon())
  }

  forTurn(queue: string, holder: string, signal: AbortSignal): Promise<QueueReply> {
    const { workers, woken, asking } = this.#lineOf(queue)
    for (const recent of [woken, asking]) recent.delete(holder)
    return this.#wait(queue, workers, holder, signal)
  }

  forEvents(queue: string, after: string, signal: AbortSignal): Promise<QueueReply> {
    return this.#wait(queue, this.#lineOf(queue).readers, after, signal)
  }

  /** See `Caller.rivalsOf`. */
  readonly rivalsOf = (queue: string, holder: string): number => {
    const line = this.#lines.get(queue)
    return line === undefined
      ? 0
      : line.workers.size + line.woken.size + line.asking.size - Number(line.woken.has(holder) || line.asking.has(holder))
  }

  /** Notes that a worker's request for a job has committed. A review must follow. */
  hasAsked(queue: string, holder: string): void {
    const { woken, asking } = this.#lineOf(queue)
    woken.delete(holder)
    asking.set(holder, this.#clock.monotonic() + TURN_MS)
  }

  /**
   * Wakes workers for the jobs of a round that has not committed yet, so that their requests travel during the commit.
   * Those requests run in a later round. If this round fails, they find no job, and the workers return to the line.
   */
  wakeEarly(q: QueueState): void {
    const line = this.#lines.get(q.name)
    if (line === undefined || line.workers.size === 0) return
    this.#wakeWorkers(q, line)
  }

  /** Ends the waits of a queue that are due, and sets its timer. */
  review(queue: string): void {
    const line = this.#lines.get(queue)
    if (line === undefined) return
    const { workers, readers, woken, asking } = line
    const now = this.#clock.monotonic()
    for (const recent of [woken, asking]) for (const [holder, until] of recent) if (until <= now) recent.delete(holder)
    const dueIn = workers.size + readers.size === 0 ? Infinity : this.#wake(queue, line)
    const ms = Math.min(dueIn, (woken.values().next().value ?? Infinity) - now, asking.size > 0 ? TURN_MS : Infinity)
    line.cancelTimer?.()
    line.cancelTimer = ms === Infinity ? undefined : this.#clock.after(Math.ceil(Math.min(ms, MAX_TIMER_MS)), () => this.review(queue))
    if (workers.size + readers.size + woken.size + asking.size === 0) this.#lines.delete(queue)
  }

  /** Returns the time until the queue needs a review although it has not changed. */
  #wake(queue: string, line: Line): number {
    if (!this.#queues.map.isOnline) return TURN_MS
    try {
      const q = this.#queues.peek(queue)
      line.version = this.#queues.versionOf(queue)
      for (const [after, readers] of Map.groupBy(line.readers, ([, id]) => id)) {
        const entries = q.events.entriesAfter(after)
        for (const [reader] of entries.length > 0 ? readers : []) if (line.readers.delete(reader)) reader.resolve(entries)
      }
      return this.#wakeWorkers(q, line)
    } catch (error) {
      for (const waits of [line.workers, line.readers]) for (const [wait] of waits) if (waits.delete(wait)) wait.reject(error)
      return Infinity
    }
  }

  /** A worker's request also ends the delays that are over, even in a paused queue. */
  #wakeWorkers(q: QueueState, { workers, woken }: Line): number {
    const dueIn = (q.first('delayed')?.at ?? Infinity) - q.now
    const wanted = countStartable(q) + Number(dueIn <= 0)
    for (const [wait, holder] of workers) {
      if (woken.size >= wanted) return dueIn > 0 ? dueIn : Infinity
      workers.delete(wait)
      woken.set(holder, this.#clock.monotonic() + TURN_MS)
      wait.resolve([])
    }
    return Infinity
  }

  #wait(queue: string, waits: Map<Wait, string>, value: string, signal: AbortSignal): Promise<QueueReply> {
    const wait: Wait = Promise.withResolvers()
    waits.set(wait, value)
    signal.addEventListener('abort', () => {
      wait.resolve([])
      if (waits.delete(wait) && waits.size === 0) this.review(queue)
    })
    this.review(queue)
    return wait.promise
  }

  #lineOf(queue: string): Line {
    if (!this.#lines.has(queue)) this.#lines.set(queue, { workers: new Map(), readers: new Map(), woken: new Map(), asking: new Map() })
    return this.#lines.get(queue) as Line
  }

  /** This node's own commits name their queues. Those of a restore, or of another node that runs the rules, do not. */
  #searchSoon(): void {
    if (this.#lines.size === 0 || this.#isSearchDue) return
    this.#isSearchDue = true
    this.#clock.after(Math.ceil(SEARCH_MS.min + SEARCH_MS.perQueue * this.#lines.size), () => {
      this.#isSearchDue = false
      for (const [queue, { version }] of this.#lines)
        if (!this.#queues.map.isOnline || version !== this.#queues.versionOf(queue)) this.review(queue)
    })
  }
}
