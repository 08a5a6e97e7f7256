import { setTimeout as delay } from 'node:timers/promises'
import { now, tell, told } from './role.ts'
import { type Calls, type ServiceOptions, SYSTEMS } from './service-calls.ts'

const KEYS = 1_000
const LEAD_IN_MS = 80
/** A timer is up to this late by itself. Further lateness counts as latency, so that a stalled caller hides nothing. */
const TIMER_MS = 2

/** Calls in flight, calls per second at random times, one call for each key, or a single call. */
export type ServiceLoad = { readonly inFlight: number } | { readonly perSecond: number } | 'all keys' | 'once'

export interface Served {
  readonly rate: number
  /** Number of calls, including those before the measurement began. */
  readonly calls: number
  /** The latency of each call at a fixed rate, in ms. */
  readonly latencies: readonly number[]
}

/** One of three processes of a service. It is a replica of Mosaik or of the bare program, or a client of etcd or Redis. */
export async function run(options: ServiceOptions): Promise<void> {
  const calls = await SYSTEMS[options.system](options)
  tell({ type: 'ready' })
  for (;;) {
    const { operation, load, ms } = await told<{ operation: keyof Calls; load: ServiceLoad; ms: number }>('serve')
    const call = (n: number = Math.floor(Math.random() * KEYS)): unknown => calls[operation]?.(`order-${n}`)
    if (load === 'once') tell({ type: 'served', result: await call() })
    else if (load === 'all keys') await Promise.all(Array.from({ length: KEYS }, (_, n) => call(n))).then(() => tell({ type: 'served' }))
    else
      tell({ type: 'served', ...(await ('inFlight' in load ? closedLoop(call, load.inFlight, ms) : openLoop(call, load.perSecond, ms))) })
  }
}

export async function closedLoop(call: () => unknown, inFlight: number, ms: number): Promise<Served> {
  const from = now() + LEAD_IN_MS
  let [count, calls] = [0, 0]
  const lane = async (): Promise<void> => {
    for (let at = now(); at < from + ms; count += Number(at >= from)) {
      await call()
      calls++
      at = now()
    }
  }
  await Promise.all(Array.from({ length: inFlight }, lane))
  return { rate: (1_000 * count) / (now() - from), calls, latencies: [] }
}

async function openLoop(call: () => unknown, rate: number, ms: number): Promise<Served> {
  const timed = async (start: number): Promise<number> => {
    await call()
    return now() - start
  }
  const calls: Promise<number>[] = []
  for (let due = now(), end = due + ms; due < end; due -= (1_000 * Math.log(1 - Math.random())) / rate) {
    while (now() < due) await delay(Math.max(1, due - now()))
    calls.push(timed(Math.min(now(), due + TIMER_MS)))
  }
  return { rate, calls: calls.length, latencies: await Promise.all(calls) }
}
