import { MosaikError } from '@mosaik/core'
import { unwatchAbort, watchAbort } from '@mosaik/core/internal'
import { FULL } from '../machine/queue.ts'
import type { WorkQueueState } from '../machine/state.ts'
import { COUNTS_KEY } from '../remote.ts'
import type { Committed } from '../../../types/collection.ts'
import type { LocalCopy } from '../../../host/local-copy.ts'

/** Maximum number of `add` calls of one handle that wait for room. Further ones are refused at once. */
const MAX_WAITING = 65_536
/** Shortest deadline of a command, ms. With less, a call that finds room just in time would end with `ERR_UNKNOWN`. */
const MIN_SEND_MS = 1_000

export type AddReply = Committed<boolean | typeof FULL>

/** An `add` call that waits for room. */
export interface PendingAdd {
  readonly id: string
  readonly data: unknown
  /** Monotonic time at which the call gives up. */
  readonly deadline: number
  readonly signal: AbortSignal | undefined
  send(timeout: number): Promise<AddReply>
}

/**
 * The `add` calls of one handle that wait until the queue is below its capacity. They are sent in the order of calling,
 * and only as many at a time as there is room for, so that one finished job does not make all of them write.
 */
export class CapacityWaiters {
  readonly #replica: LocalCopy<WorkQueueState<unknown, unknown>>
  readonly #capacity: number
  readonly #ended: AbortSignal
  /** The calls, each with the function that wakes it. A call stays listed while it sends, so that it keeps its position. */
  readonly #waiters = new Map<PendingAdd, () => void>()
  #isAdmissionDue = false

  constructor(replica: LocalCopy<WorkQueueState<unknown, unknown>>, capacity: number, closed: AbortSignal) {
    this.#replica = replica
    this.#capacity = capacity
    replica.listen(() => this.#scheduleAdmission(), closed)
    this.#ended = AbortSignal.any([closed, replica.signal])
    this.#ended.addEventListener('abort', () => {
      for (const wake of this.#waiters.values()) wake()
    })
  }

  get isEmpty(): boolean {
    return this.#waiters.size === 0
  }

  /** Sends the call whenever it is its turn, until the queue accepts it. Rejects with `ERR_FULL` at its deadline. */
  async join(call: PendingAdd): Promise<AddReply> {
    const { clock, machine } = this.#replica
    if (this.#waiters.size >= MAX_WAITING) throw this.#fullError(call, `${MAX_WAITING} calls already wait for free space`)
    let isLate = false
    const wake = (): void => this.#waiters.get(call)?.()
    const cancel = clock.after(Math.max(0, Math.ceil(call.deadline - clock.monotonic())), () => ((isLate = true), wake()))
    const release = this.#replica.part?.follow(COUNTS_KEY)
    watchAbort(call.signal, wake)
    try {
      for (;;) {
        await new Promise<void>((resolve) => {
          this.#waiters.set(call, resolve)
          if (isLate || call.signal?.aborted === true || this.#ended.aborted) resolve()
          else this.#scheduleAdmission()
        })
        call.signal?.throwIfAborted()
        // `send` rejects if the handle has closed. A job that another call has added meanwhile needs no room.
        if (isLate && !this.#ended.aborted && machine.state.queue.job(call.id) === undefined)
          throw this.#fullError(call, 'no room became free before the deadline')
        const reply = await call.send(Math.max(MIN_SEND_MS, call.deadline - clock.monotonic()))
        if (reply.result !== FULL) return reply
      }
    } finally {
      cancel()
      release?.()
      unwatchAbort(call.signal, wake)
      this.#waiters.delete(call)
      this.#scheduleAdmission()
    }
  }

  #scheduleAdmission(): void {
    if (this.#isAdmissionDue || this.#waiters.size === 0) return
    this.#isAdmissionDue = true
    void Promise.resolve().then(() => this.#admit())
  }

  #admit(): void {
    this.#isAdmissionDue = false
    const counts = this.#counts
    let room = counts === null ? 0 : this.#capacity - counts.waiting - counts.delayed - counts.active - counts.failed
    for (const wake of this.#waiters.values()) {
      if (room-- <= 0) return
      wake()
    }
  }

  /** Null until the counts have arrived on a client without a copy. */
  get #counts(): WorkQueueState<unknown, unknown>['remoteCounts'] {
    const { part, machine } = this.#replica
    return part?.hasCopy === false ? machine.state.remoteCounts : machine.state.counts
  }

  #fullError({ data }: PendingAdd, why: string): MosaikError {
    const { name } = this.#replica
    return new MosaikError(
      'ERR_FULL',
      `the queue ${name} is at its capacity of ${this.#capacity} jobs, of which ${this.#counts?.failed ?? 'some'} have failed, and ${why}; start workers, remove failed jobs, or raise \`capacity\``,
      { datum: data, value: data },
    )
  }
}
