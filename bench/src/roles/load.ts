import { quantile } from '../stats.ts'
import { now, tell } from './role.ts'

/** The calls that a role can repeat as a load. */
export interface Calls {
  /** Whether this process leads the group that it calls. */
  leads?(): boolean
  /** Writes one item, and resolves when it is acknowledged. */
  write(): Promise<unknown>
  /** Makes a linearizable read. */
  read?(): Promise<unknown>
}

/** The result of a closed-loop load: calls per second, and their latency in ms. */
export interface Closed {
  readonly rate: number
  readonly p50: number
  readonly p99: number
  /** Whether the caller led its group at the end. Undefined for the client of a server. */
  readonly leads?: boolean | undefined
}

/** A request to run closed loops for `ms`. */
export interface Load {
  readonly type: 'load'
  readonly what: 'write' | 'read'
  readonly concurrency: number
  readonly ms: number
}

type Order =
  | Load
  /** Starts the probe: one write every `everyMs`, without waiting for earlier ones. */
  | { readonly type: 'probe'; readonly everyMs: number }
  /** Asks for the time of the first acknowledgement of a probe write that was issued at `at` or later. */
  | { readonly type: 'mark'; readonly at: number }
  /** Sets a steady rate of writes per second; 0 stops them. */
  | { readonly type: 'pace'; readonly perSecond: number }

const MAX_UNDER_WAY = 4_096

/** Runs the loads that the parent process requests. */
export function serveLoads(calls: Calls): void {
  const paced = { perSecond: 0 }
  const probe = new Probe(calls)
  process.on('message', (order: Order) => {
    if (order.type === 'load') void closed(calls, order).then((done) => tell({ type: 'loaded', ...done }))
    else if (order.type === 'probe') probe.begin(order.everyMs)
    else if (order.type === 'mark') probe.mark(order.at)
    else if (order.type === 'pace') {
      const isRunning = paced.perSecond > 0
      paced.perSecond = order.perSecond
      if (!isRunning && order.perSecond > 0) void pace(calls, paced)
    }
  })
}

async function closed(calls: Calls, load: Load): Promise<Closed> {
  const { what, concurrency, ms } = load
  const call = calls[what]?.bind(calls)
  if (call === undefined) throw new Error(`this role does not support the load '${what}'`)
  const took: number[] = []
  const begun = performance.now()
  const loop = async (): Promise<void> => {
    for (let at = begun; at - begun < ms;) {
      await call()
      const then = performance.now()
      took.push(then - at)
      at = then
    }
  }
  await Promise.all(Array.from({ length: concurrency }, loop))
  const seconds = (performance.now() - begun) / 1_000
  const sorted = Float64Array.from(took).sort()
  return { rate: took.length / seconds, p50: quantile(sorted, 0.5), p99: quantile(sorted, 0.99), leads: calls.leads?.() }
}

/**
 * Writes in an open loop, and records when the writes are acknowledged. Times are ms on the machine's monotonic clock.
 */
class Probe {
  readonly #calls: Calls
  #mark = Infinity

  constructor(calls: Calls) {
    this.#calls = calls
  }

  begin(everyMs: number): void {
    setInterval(() => {
      const issued = now()
      this.#calls.write().then(
        () => this.#acknowledged(issued),
        () => {}, // A failed write does not count as an acknowledgement.
      )
    }, everyMs)
  }

  mark(at: number): void {
    this.#mark = at
  }

  #acknowledged(issued: number): void {
    const at = now()
    if (issued < this.#mark) return
    this.#mark = Infinity
    tell({ type: 'marked', at })
  }
}

async function pace(calls: Calls, paced: { perSecond: number }): Promise<void> {
  let underWay = 0
  let due = 0
  let last = performance.now()
  while (paced.perSecond > 0) {
    const at = performance.now()
    due = Math.min(due + ((at - last) / 1_000) * paced.perSecond, MAX_UNDER_WAY)
    last = at
    for (; due >= 1 && underWay < MAX_UNDER_WAY; due -= 1) {
      underWay += 1
      calls.write().then(
        () => (underWay -= 1),
        () => (underWay -= 1),
      )
    }
    await new Promise((resolve) => setTimeout(resolve, 1))
  }
}
