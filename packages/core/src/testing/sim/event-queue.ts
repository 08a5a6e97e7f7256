/**
 * The simulated process that an event belongs to. Its events are deferred while it is paused, and dropped once it is
 * dead.
 */
export interface EventOwner {
  readonly index: number
  state: 'running' | 'paused' | 'dead'
  /** Events that became due while the process was paused. */
  readonly backlog: SimEvent[]
}

/** A task scheduled for one instant of virtual time. */
export interface SimEvent {
  /** Due time in microseconds since the simulation started. */
  at: number
  /** Sequence number that orders events with the same due time. */
  readonly order: number
  readonly owner: EventOwner | undefined
  readonly kind: string
  /** The task to run. Undefined once the event has been cancelled. */
  task: (() => void) | undefined
}

const COMPACT_ABOVE = 1024

/**
 * A binary min-heap of events by due time. Cancelled events stay in the heap until they reach the top or outnumber the
 * live ones.
 */
export class EventQueue {
  #heap: SimEvent[] = []
  #cancelled = 0

  /** Number of events that have not been cancelled. */
  get size(): number {
    return this.#heap.length - this.#cancelled
  }

  push(event: SimEvent): void {
    this.#heap.push(event)
    this.#up(this.#heap.length - 1)
  }

  /** Cancels `event`, which must be in this queue. */
  cancel(event: SimEvent): void {
    if (event.task === undefined) return
    event.task = undefined
    this.#cancelled += 1
    if (this.#cancelled > COMPACT_ABOVE && this.#cancelled * 2 > this.#heap.length) this.#compact()
  }

  /** Returns the next event without removing it. */
  peek(): SimEvent | undefined {
    while (this.#heap.length > 0 && this.#heap[0]?.task === undefined) {
      this.#removeFirst()
      this.#cancelled -= 1
    }
    return this.#heap[0]
  }

  pop(): SimEvent | undefined {
    const first = this.peek()
    if (first !== undefined) this.#removeFirst()
    return first
  }

  clear(): void {
    this.#heap = []
    this.#cancelled = 0
  }

  #removeFirst(): void {
    const last = this.#heap.pop() as SimEvent
    if (this.#heap.length === 0) return
    this.#heap[0] = last
    this.#down(0)
  }

  #up(start: number): void {
    const heap = this.#heap
    const event = heap[start] as SimEvent
    let i = start
    while (i > 0) {
      const parent = (i - 1) >> 1
      if (!isBefore(event, heap[parent] as SimEvent)) break
      heap[i] = heap[parent] as SimEvent
      i = parent
    }
    heap[i] = event
  }

  #down(start: number): void {
    const heap = this.#heap
    const event = heap[start] as SimEvent
    const half = heap.length >> 1
    let i = start
    while (i < half) {
      let child = 2 * i + 1
      if (child + 1 < heap.length && isBefore(heap[child + 1] as SimEvent, heap[child] as SimEvent)) child += 1
      if (!isBefore(heap[child] as SimEvent, event)) break
      heap[i] = heap[child] as SimEvent
      i = child
    }
    heap[i] = event
  }

  #compact(): void {
    this.#heap = this.#heap.filter((event) => event.task !== undefined)
    this.#cancelled = 0
    for (let i = (this.#heap.length >> 1) - 1; i >= 0; i--) this.#down(i)
  }
}

function isBefore(a: SimEvent, b: SimEvent): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order)
}
