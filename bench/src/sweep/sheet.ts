import { setTimeout as delay } from 'node:timers/promises'
import { type Run, usageOf } from './program-usage.ts'
import { type RedisCommand, timeRedis } from './redis-baseline.ts'
import type { Rig } from './rig.ts'
import { settle, timeBest, timeOnce } from './stopwatch.ts'
import { inFlight } from './work.ts'

const ROW_MS = 100_000

/** Rows that are measured at a usual size N, and at ten times that. */
export interface Suite {
  readonly name: string
  readonly n: number
  /** What N counts. */
  readonly of: string
  /** Whether it measures starts, so that no first run warms its process. */
  readonly isCold?: boolean
  run(sheet: Sheet, rig: Rig, n: number): Promise<void>
}

/** One row at one size. Times are for one unit of work. */
export interface Figure {
  readonly name: string
  readonly us?: number
  readonly stallMs?: number
  readonly peakMib?: number
  readonly baseline?: string
  readonly baselineUs?: number | undefined
  readonly error?: string
}

/** The same work without Mosaik, or in an easier form. */
export type Baseline = readonly [name: string, work: (i: number) => unknown]

interface CallsOptions {
  /** The same call for Redis. */
  readonly redis?: RedisCommand
  /** Number of calls in flight. Default 64. */
  readonly width?: number
}

interface ProgramOptions extends Run {
  readonly units?: number
  /** Whether a Node that runs nothing is the baseline. */
  readonly hasBaseline?: boolean
}

/** Measures rows, and collects their figures. A row that fails gets its error, and the next one still runs. */
export class Sheet {
  readonly figures: Figure[] = []

  /** Runs `work` once. It does `units` units of work. */
  once(name: string, units: number, work: () => unknown, baseline?: Baseline): Promise<void> {
    return this.#add(name, async () => {
      const { us, stallMs } = await timeOnce(work)
      if (baseline === undefined) return { us: us / units, stallMs }
      const other = await timeOnce(() => baseline[1](0))
      return { us: us / units, stallMs, baseline: baseline[0], baselineUs: other.us / units }
    })
  }

  /** Repeats `work`, which must leave the size as it is, and takes the best round. */
  each(name: string, work: (i: number) => unknown, baseline?: Baseline): Promise<void> {
    return this.eachOf(name, 1, work, baseline)
  }

  /** Like `each`, for a call that does `units` units of work. */
  eachOf(name: string, units: number, work: (i: number) => unknown, baseline?: Baseline): Promise<void> {
    return this.#add(name, async () => {
      const { stallMs } = await timeOnce(() => work(0))
      const us = await timeBest(work)
      if (baseline === undefined) return { us: us / units, stallMs }
      return { us: us / units, stallMs, baseline: baseline[0], baselineUs: (await timeBest(baseline[1])) / units }
    })
  }

  /** Makes `total` calls. */
  calls(name: string, total: number, call: (i: number) => unknown, { redis, width }: CallsOptions = {}): Promise<void> {
    return this.#add(name, async () => {
      const { us, stallMs } = await timeOnce(() => inFlight(total, call, width))
      const other = redis && (await timeRedis(total, redis, width))
      return { us: us / total, stallMs, ...(other !== undefined && { baseline: 'Redis', baselineUs: other / total }) }
    })
  }

  /** Runs Node with `args`, and takes the CPU time and memory of that process. */
  program(name: string, args: readonly string[], { units = 1, hasBaseline = false, ...run }: ProgramOptions): Promise<void> {
    const usOf = ({ userCPUTime, systemCPUTime }: NodeJS.ResourceUsage): number => (userCPUTime + systemCPUTime) / units
    return this.#add(name, async () => {
      const usage = await usageOf(args, run)
      const figure = { us: usOf(usage), peakMib: usage.maxRSS / 1_024 }
      if (!hasBaseline) return figure
      return { ...figure, baseline: 'bare Node', baselineUs: usOf(await usageOf(['--input-type=module', '-e', ''], run)) }
    })
  }

  fail(name: string, error: unknown): void {
    this.figures.push({ name, error: String(error).slice(0, 200) })
  }

  async #add(name: string, measure: () => Promise<Omit<Figure, 'name'>>): Promise<void> {
    await settle()
    const late = delay(ROW_MS, undefined, { ref: false }).then(() => Promise.reject(new Error(`no end after ${ROW_MS / 1_000} s`)))
    try {
      const figure = await Promise.race([measure(), late])
      this.figures.push({ name, peakMib: process.resourceUsage().maxRSS / 1_024, ...figure })
    } catch (error) {
      this.fail(name, error)
    }
  }
}
