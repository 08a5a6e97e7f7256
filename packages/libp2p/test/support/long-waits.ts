import { systemClock } from '@mosaik/core/system'

/**
 * An accelerated wall clock. Waits of five minutes or more end in order, each after one real millisecond, and the date
 * jumps to their end. Dials, responses and heartbeats take real time.
 */
export interface LongWaits {
  /** Milliseconds of the wall clock since the start. */
  readonly passed: number
  restore(): void
}

const LONG = 5 * 60_000

interface Wait {
  readonly due: number
  readonly act: () => void
}

export function skipLongWaits(): LongWaits {
  const { setTimeout, clearTimeout, Date } = globalThis
  const timeoutOf = AbortSignal.timeout
  const waits = new Map<unknown, Wait>()
  const start = Date.now()
  let passed = 0
  const wait = (handle: unknown, ms: number, act: () => void): void => void waits.set(handle, { due: passed + ms, act })
  const step = setInterval(() => {
    const [next] = [...waits].toSorted(([, a], [, b]) => a.due - b.due)
    if (next === undefined) return
    waits.delete(next[0])
    passed = Math.max(passed, next[1].due)
    next[1].act()
  }, 1)
  const later = (act: (...rest: unknown[]) => void, ms = 0, ...rest: unknown[]): unknown => {
    if (ms < LONG) return setTimeout(act, ms, ...rest)
    const handle = { ref: () => handle, unref: () => handle }
    wait(handle, ms, () => act(...rest))
    return handle
  }
  const cancel = (handle: unknown): void => void (waits.delete(handle) || clearTimeout(handle as NodeJS.Timeout))
  Object.assign(globalThis, { setTimeout: Object.assign(later, setTimeout), clearTimeout: cancel })
  const { after } = systemClock // It does not use the global timers.
  systemClock.after = (ms, task) => {
    if (ms < LONG) return after(ms, task)
    const handle = later(task, ms)
    return () => cancel(handle)
  }
  globalThis.Date = class extends Date {
    constructor(...args: []) {
      super(...((args.length === 0 ? [start + passed] : args) as unknown as []))
    }
    static override now = (): number => start + passed
  } as DateConstructor
  AbortSignal.timeout = (ms) => {
    if (ms < LONG) return timeoutOf.call(AbortSignal, ms)
    const controller = new AbortController()
    wait(controller, ms, () => controller.abort(new DOMException('time is up', 'TimeoutError')))
    return controller.signal
  }
  return {
    get passed() {
      return passed
    },
    restore() {
      clearInterval(step)
      Object.assign(globalThis, { setTimeout, clearTimeout, Date })
      AbortSignal.timeout = timeoutOf
      systemClock.after = after
    },
  }
}
