import { quantile } from '../stats.ts'
import { now, tell } from './role.ts'

/** The calls that a role can repeat as a load. */
export interface Calls {
  /** Called before each load. */
  begin?(load: Load): void
  /** Whether this process leads the group that it calls. */
  leads?(): boolean
  /** Writes one item, and resolves when it is acknowledged. */
  write(): Promise<unknown>
  /** Writes a thousand items in one call. */
  batch?(): Promise<unknown>
  /** Makes a linearizable read. */
  read?(): Promise<unknown>
  /** Reads the local state, which may be stale. */
  stale?(): Promise<unknown>
}

/** The result of a closed-loop load: calls per second, and their latency in ms. */
export interface Closed {
  readonly rate: number
  readonly p50: number
  readonly p99: number
  /** Whether the caller led its group at the end. Undefined for the client of a server. */
  readonly leads?: boolean | undefined
}

/** A request to run closed loops for `ms`, or until `items` calls have been made. */
export interface Load {
  readonly type: 'load'
  readonly what: 'write' | 'batch' | 'read' | 'stale'
  readonly concurrency: number
  /** Options of each write or strong read of a group. Default: none. */
  readonly options?: 'timeout' | 'shared signal' | 'own signal' | 'unused signal'
  readonly ms?: number
  readonly items?: number
}

type Order =
  | Load
  /** Starts the probe: one write every `everyMs`, without waiting for earlier ones. */
  | { readonly type: 'probe'; readonly everyMs: number }
  /** Asks for the time of the first acknowledgement of a probe write that was issued at `at` or later. */
  | { readonly type: 'mark'; readonly at: number }
  /** Asks for the longest interval without an acknowledgement after the time `since`. */
  | { readonly type: 'gap'; readonly since: number }
  /** Sets a steady rate of writes per second; 0 stops them. */
  | { readonly type: 'pace'; readonly perSecond: number }
  /** Asks how many paced writes have been acknowledged. */
  | { readonly type: 'count' }

const MAX_UNDER_WAY = 4_096

/** Runs the loads that the parent process requests. */
export function serveLoads(calls: Calls): void {
  const paced = { perSecond: 0, acknowledged: 0 }
  const probe = new Probe(calls)
  process.on('message', (order: Order) => {
    if (order.type === 'load') void closed(calls, order).then((done) => tell({ type: 'loaded', ...done }))
    else if (order.type === 'probe') probe.begin(order.everyMs)
    else if (order.type === 'mark') probe.mark(order.at)
    else if (order.type === 'gap') tell({ type: 'gap', ms: probe.gapSince(order.since) })
    else if (order.type === 'count') tell({ type: 'counted', acknowledged: paced.acknowledged, at: now() })
    else if (order.type === 'pace') {
      const isRunning = paced.perSecond > 0
      paced.perSecond = order.perSecond
      if (!isRunning && order.perSecond > 0) void pace(calls, paced)
    }
  })
}

async function closed(calls: Calls, load: Load): Promise<Closed> {
  const { what, concurrency, ms = Infinity, items = Infinity } = load
  const call = calls[what]?.bind(calls)
  if (call === undefined) throw new Error(`this role does not support the load '${what}'`)
  calls.begin?.(load)
  const took: number[] = []
  const begun = performance.now()
  let issued = 0
  const loop = async (): Promise<void> => {
    for (let at = begun; at - begun < ms && issued < items;) {
      issued += 1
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
  readonly #acks: number[] = []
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

  gapSince(moment: number): number {
    const moments = [moment, ...this.#acks.filter((at) => at >= moment), now()].toSorted((a, b) => a - b)
    return moments.reduce((longest, at, i) => Math.max(longest, at - (moments[i - 1] ?? at)), 0)
  }

  #acknowledged(issued: number): void {
    const at = now()
    this.#acks.push(at)
    if (issued < this.#mark) return
    this.#mark = Infinity
    tell({ type: 'marked', at })
  }
}

async function pace(calls: Calls, paced: { perSecond: number; acknowledged: number }): Promise<void> {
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
        () => ((underWay -= 1), (paced.acknowledged += 1)),
        () => (underWay -= 1),
      )
    }
    await new Promise((resolve) => setTimeout(resolve, 1))
  }
}
