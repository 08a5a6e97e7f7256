import { readFileSync } from 'node:fs'
import { pause } from './pause.ts'

const TICKS_PER_SECOND = 100
const PAGE_BYTES = 4096
/** Indexes of fields in `/proc/<pid>/stat`, counted from the state, which follows the name in brackets. */
const USER_TIME = 11
const SYSTEM_TIME = 12
const RESIDENT_PAGES = 21

/** The CPU usage of some processes during an interval. Without `/proc`, the CPU figures are NaN. */
export interface Used {
  readonly seconds: number
  /** CPU seconds of all watched processes together. */
  readonly cpu: number
  /** Mean number of cores that unrelated processes kept busy. A high value makes the measurement unreliable. */
  readonly foreign: number
}

/** Starts measuring the processes' CPU time. The returned function gives the usage since this call. */
export function watchCpu(pids: readonly number[]): () => Used {
  const begun = { at: performance.now(), cpu: cpuOf(pids), own: ownCpu(), machine: machineCpu() }
  return () => {
    const seconds = (performance.now() - begun.at) / 1_000
    const cpu = cpuOf(pids) - begun.cpu
    const foreign = (machineCpu() - begun.machine - cpu - (ownCpu() - begun.own)) / seconds
    return { seconds, cpu, foreign: Math.max(0, foreign) }
  }
}

function cpuOf(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => {
    const stat = statOf(pid)
    return sum + (Number(stat?.[USER_TIME] ?? NaN) + Number(stat?.[SYSTEM_TIME] ?? NaN)) / TICKS_PER_SECOND
  }, 0)
}

/** Returns the resident memory of a process, in bytes. */
export const memoryOf = (pid: number): number => Number(statOf(pid)?.[RESIDENT_PAGES] ?? NaN) * PAGE_BYTES

function statOf(pid: number): readonly string[] | undefined {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, 'utf8')
    return text.slice(text.lastIndexOf(')') + 2).split(' ')
  } catch {
    return undefined
  }
}

/**
 * Returns the user and system time of all cores, in seconds. Interrupts are excluded, because they belong to no
 * process.
 */
function machineCpu(): number {
  try {
    const [, user, nice, system] = (/^cpu +(\d+) (\d+) (\d+)/.exec(readFileSync('/proc/stat', 'utf8')) ?? []).map(Number)
    return ((user ?? NaN) + (nice ?? NaN) + (system ?? NaN)) / TICKS_PER_SECOND
  } catch {
    return NaN
  }
}

function ownCpu(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}

const IDLE_STEP_MS = 100
const MAX_IDLE_STEPS = 50
/** Share of a core below which processes count as idle. */
const IDLE = 0.3

/** Waits until the processes have finished the work that a load has left behind. Throws if that takes more than 5 s. */
export async function untilIdle(pids: readonly number[]): Promise<void> {
  for (let step = 0; step < MAX_IDLE_STEPS; step += 1) {
    const used = watchCpu(pids)
    await pause(IDLE_STEP_MS)
    const { cpu, seconds } = used()
    if (Number.isNaN(cpu) || cpu / seconds < IDLE) return
  }
  throw new Error(`the processes are still busy ${(MAX_IDLE_STEPS * IDLE_STEP_MS) / 1_000} s after their load has ended`)
}
