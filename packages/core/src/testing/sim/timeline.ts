import { withoutContext } from '../../async/context.ts'
import { MosaikError } from '../../check/error.ts'
import { EventQueue, type EventOwner, type SimEvent } from './event-queue.ts'

// The real `setImmediate`, saved when this module loads, so that a test runner's fake timers do not stop the
// simulation.
const nextTurn: (task: () => void) => unknown = setImmediate

/**
 * Number of simulation steps per event-loop iteration. Running several steps in one iteration saves system calls.
 *
 * A step's microtasks must run before the next step starts. They do so even within one iteration, because each step is
 * a separate `setImmediate` callback, and Node drains the microtask queue after each such callback.
 */
const STEPS_PER_ITERATION = 32
/**
 * Detects endless loops: the simulation is assumed to be stuck after this many steps in which virtual time does not
 * advance.
 */
const STANDSTILL_STEPS = 1_000_000
/**
 * Steps at one instant after which virtual time moves by a microsecond, once. Code that waits for the rest of a period
 * may be left with a rounding error, and set its timer again and again. A real clock would move on meanwhile.
 */
const ROUNDING_STEPS = 20_000

interface Waiter {
  /** Virtual time at which the wait ends, in microseconds. */
  readonly until: number
  readonly onTime: () => void
  /**
   * Called if the simulation runs out of events before the wait ends, since the awaited result can then never arrive.
   * Undefined for a plain `sleep`, which needs no events to end.
   */
  readonly onDeadlock: ((error: Error) => void) | undefined
  readonly onFailure: (error: unknown) => void
}

/**
 * Virtual time. It advances only during a `sleep` or `drive` call. Each step runs one event, then the microtasks that
 * it caused, then the tasks queued with `endOfTurn`.
 */
export class Timeline {
  /** Current virtual time, in microseconds since the simulation started. */
  now = 0
  /** Called for every event just before it runs. */
  onEvent: (event: SimEvent) => void = () => undefined
  readonly #queue = new EventQueue()
  readonly #waiters = new Set<Waiter>()
  #turn: { owner: EventOwner | undefined; task: () => void }[] = []
  #order = 0
  #chains = 0
  #standstill = 0
  #closed = false

  /** Number of events and `endOfTurn` tasks that have not run yet. */
  get pending(): number {
    return this.#queue.size + this.#turn.length
  }

  /**
   * Runs `task` once after `delay` microseconds. It is deferred while `owner` is paused, and dropped if `owner` is
   * dead.
   */
  after(delay: number, owner: EventOwner | undefined, kind: string, task: () => void): SimEvent {
    return this.at(this.now + Math.max(0, Math.round(delay)), owner, kind, task)
  }

  at(time: number, owner: EventOwner | undefined, kind: string, task: () => void): SimEvent {
    const event: SimEvent = { at: Math.max(this.now, time), order: this.#order++, owner, kind, task }
    if (!this.#closed) this.#queue.push(event)
    return event
  }

  cancel(event: SimEvent): void {
    if (event.owner?.backlog.includes(event) === true) event.task = undefined
    else this.#queue.cancel(event)
  }

  /** Runs `task` after the microtasks of the current step, before virtual time advances. */
  endOfTurn(owner: EventOwner | undefined, task: () => void): void {
    this.#turn.push({ owner, task })
  }

  /**
   * Called when the paused process `owner` resumes. The events that became due during the pause are rescheduled for the
   * current time.
   */
  release(owner: EventOwner): void {
    for (const event of owner.backlog.splice(0)) {
      if (event.task === undefined) continue
      event.at = this.now // The event keeps its sequence number, so it runs before newer events that are due at the same time.
      this.#queue.push(event)
    }
  }

  /** Moves virtual time forward by `duration` microseconds at once. The events of that period run late, in their order. */
  jump(duration: number): void {
    this.#advance(this.now + Math.round(duration))
  }

  /** Advances virtual time by `duration` microseconds. */
  sleep(duration: number): Promise<void> {
    return new Promise((resolve, reject) =>
      this.#wait({ until: this.now + duration, onTime: resolve, onDeadlock: undefined, onFailure: reject }),
    )
  }

  /**
   * Advances virtual time until `promise` settles. Rejects if that takes more than `duration` microseconds, or if no
   * events remain.
   */
  drive<T>(promise: Promise<T>, duration: number, what: string): Promise<T> {
    const began = this.now
    return new Promise<T>((resolve, reject) => {
      const late = (): void =>
        reject(
          this.#error(
            'ERR_TIMEOUT',
            `${what} did not settle within ${(duration / 1e6).toFixed(3)} s of virtual time (the wait began at ${(began / 1e6).toFixed(3)} s)`,
          ),
        )
      const waiter: Waiter = { until: began + duration, onTime: late, onDeadlock: reject, onFailure: reject }
      const done = (): unknown => this.#waiters.delete(waiter)
      promise.then(
        (value) => (done(), resolve(value)),
        (error: unknown) => (done(), reject(error)),
      )
      this.#wait(waiter)
    })
  }

  /** Discards all events and rejects all waits with `ERR_CLOSED`. */
  close(): void {
    if (this.#closed) return
    this.#closed = true
    this.#queue.clear()
    this.#turn = []
    this.#fail(this.#error('ERR_CLOSED', 'the simulated world was closed'))
  }

  #wait(waiter: Waiter): void {
    if (this.#closed) return waiter.onFailure(this.#error('ERR_CLOSED', 'the simulated world is closed'))
    this.#waiters.add(waiter)
    while (this.#chains < STEPS_PER_ITERATION) {
      this.#chains += 1
      withoutContext(nextTurn, this.#pump)
    }
  }

  readonly #pump = (): void => {
    if (this.#waiters.size === 0) {
      this.#chains -= 1
      return
    }
    nextTurn(this.#pump)
    try {
      this.#step()
    } catch (error) {
      this.#fail(error)
    }
  }

  #step(): void {
    if (++this.#standstill > STANDSTILL_STEPS)
      throw this.#error(
        'ERR_TIMEOUT',
        `virtual time stands still: ${STANDSTILL_STEPS} events ran at one instant, which suggests an endless loop`,
      )
    if (this.#standstill === ROUNDING_STEPS) this.now += 1
    if (this.#turn.length > 0) return this.#runTurn()
    const event = this.#queue.peek()
    const first = this.#firstWaiter()
    if (event === undefined && first?.onDeadlock !== undefined && this.#onlyDeadlocked()) return this.#deadlock()
    if (first !== undefined && (event === undefined || event.at > first.until)) {
      this.#advance(first.until)
      this.#waiters.delete(first)
      return first.onTime()
    }
    if (event !== undefined) this.#happen(event)
  }

  #happen(event: SimEvent): void {
    this.#queue.pop()
    this.#advance(event.at)
    const { owner } = event
    if (owner?.state === 'dead') return void (event.task = undefined)
    if (owner?.state === 'paused') return void owner.backlog.push(event)
    this.onEvent(event)
    const task = event.task
    event.task = undefined
    task?.()
  }

  #runTurn(): void {
    const tasks = this.#turn
    this.#turn = []
    for (const { owner, task } of tasks) {
      if (owner?.state === 'dead') continue
      if (owner?.state === 'paused') owner.backlog.push({ at: this.now, order: this.#order++, owner, kind: 'turn', task })
      else task()
    }
  }

  #advance(time: number): void {
    if (time > this.now) this.#standstill = 0
    this.now = Math.max(this.now, time)
  }

  #firstWaiter(): Waiter | undefined {
    let first: Waiter | undefined
    for (const waiter of this.#waiters) if (first === undefined || waiter.until < first.until) first = waiter
    return first
  }

  #onlyDeadlocked(): boolean {
    for (const waiter of this.#waiters) if (waiter.onDeadlock === undefined) return false
    return true
  }

  #deadlock(): void {
    const error = this.#error('ERR_TIMEOUT', 'deadlock: no events remain, so the awaited promise will never settle')
    for (const waiter of this.#waiters) waiter.onDeadlock?.(error)
    this.#waiters.clear()
  }

  #fail(error: unknown): void {
    const waiters = [...this.#waiters]
    this.#waiters.clear()
    for (const waiter of waiters) waiter.onFailure(error)
  }

  #error(code: string, message: string): MosaikError {
    return new MosaikError(code as 'ERR_TIMEOUT', `${message}; virtual time is ${(this.now / 1e6).toFixed(6)} s`)
  }
}
