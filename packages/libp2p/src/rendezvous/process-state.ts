import { readFileSync } from 'node:fs'
import type { MachineEntry } from './logic/machine-entry.ts'

/** Stands in for the start time of a process that cannot read it. */
const NO_START = 'once'
/** Stands in for the start time of a process that cannot check other processes at all. */
export const BLIND = 'blind'

interface DenoGlobal {
  readonly Deno?: { readonly permissions: { querySync(permission: { name: 'run' }): { readonly state: string } } }
}

/** Without `--allow-run`, Deno refuses `process.kill`, or blocks the process with a question in the terminal. */
const isBlind = (): boolean => ((globalThis as DenoGlobal).Deno?.permissions.querySync({ name: 'run' }).state ?? 'granted') !== 'granted'

/** Returns the token that tells this process apart from a later one with the same pid. */
export function ownStart(): string {
  return isBlind() ? BLIND : (statOf(process.pid)?.start ?? NO_START)
}

/** Checks the process that wrote a discovery file. `'ended'` needs evidence, because a sandbox may deny any of the checks. */
export function processState({ pid, start }: Pick<MachineEntry, 'pid' | 'start'>): 'running' | 'ended' | 'unknown' {
  if (isBlind()) return 'unknown'
  const stat = statOf(pid)
  if (stat !== undefined && (stat.isZombie || (/^\d+$/.test(start) && start !== stat.start))) return 'ended'
  try {
    process.kill(pid, 0)
    return 'running'
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH' ? 'ended' : 'unknown'
  }
}

function statOf(pid: number): { readonly isZombie: boolean; readonly start: string | undefined } | undefined {
  try {
    // The main thread's file has the same values as `/proc/<pid>/stat`, which QEMU invents for the process that it emulates.
    // The command name is in parentheses and may contain any character. The state follows, and 19 fields later the start time.
    const fields = readFileSync(`/proc/${pid}/task/${pid}/stat`, 'latin1').split(') ').at(-1)?.split(' ') ?? []
    return { isZombie: fields[0] === 'Z', start: fields[19] }
  } catch {
    return undefined
  }
}
