import { PerformanceObserver } from 'node:perf_hooks'
import { now, threadCpuSeconds } from './role.ts'

const EVERY_MS = 1

/** The longest stalls of the event loop. */
export interface HeldUp {
  /** Longest stall in wall-clock ms, including time in which another process had the core. */
  readonly ms: number
  /** Longest stall in ms of the thread's own CPU time. */
  readonly cpuMs: number
  /** Longest garbage collection, in wall-clock ms. */
  readonly gcMs: number
}

/** Measures stalls of the event loop by how late a 1 ms timer fires. */
export class HoldUps {
  #ms = 0
  #cpuMs = 0
  #gcMs = 0

  constructor() {
    const collections = new PerformanceObserver((list) => {
      for (const { duration } of list.getEntries()) this.#gcMs = Math.max(this.#gcMs, duration)
    })
    collections.observe({ entryTypes: ['gc'] })
    let at = now()
    let cpu = threadCpuMs()
    setInterval(() => {
      const [nextAt, nextCpu] = [now(), threadCpuMs()]
      this.#ms = Math.max(this.#ms, nextAt - at - EVERY_MS)
      this.#cpuMs = Math.max(this.#cpuMs, nextCpu - cpu)
      at = nextAt
      cpu = nextCpu
    }, EVERY_MS)
  }

  /** Returns the longest stalls since the previous call. */
  longest(): HeldUp {
    const longest = { ms: this.#ms, cpuMs: this.#cpuMs, gcMs: this.#gcMs }
    this.#ms = 0
    this.#cpuMs = 0
    this.#gcMs = 0
    return longest
  }
}

const threadCpuMs = (): number => threadCpuSeconds() * 1_000
