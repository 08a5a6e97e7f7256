/** Ends the command of `mosaik locks run`, with the processes that it has started. Otherwise a script's work would continue without the lock. */
import { type ChildProcess, execFile, spawnSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { systemClock } from '@mosaik/core/system'

/**
 * Time between SIGTERM and SIGKILL, ms. One second after a request to stop, this program closes its
 * network, which frees the lock. The command must have ended by then.
 */
const KILL_MS = 800

interface Running {
  readonly pid: number
  readonly parent: number
}

/**
 * Resolves once all these processes have ended or have been sent SIGKILL.
 *
 * A process group of its own would be simpler, but Node creates one only with a new session. The command would lose its terminal there,
 * and would survive a signal to the group of this program.
 */
export function endCommand(child: ChildProcess): Promise<void> {
  // The list comes first, because a process that has lost its parent can no longer be traced to the command.
  const tree = treeOf(child.pid === undefined ? [] : [child.pid])
  const send = (signal: NodeJS.Signals, pids: readonly number[]): void => {
    child.kill(signal)
    for (const pid of pids) if (pid !== child.pid) signalIfPossible(pid, signal)
  }
  if (process.platform === 'win32') execFile('taskkill', ['/pid', String(child.pid), '/t', '/f'], () => child.kill())
  else send('SIGTERM', tree)
  return new Promise((resolve) => {
    const cancel = systemClock.after(KILL_MS, () => {
      send('SIGKILL', treeOf(tree))
      resolve()
    })
    child.once('exit', () => {
      if (treeOf(tree).length > 0) return
      cancel()
      resolve()
    })
  })
}

function signalIfPossible(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch {
    // The process has just ended, or belongs to another user.
  }
}

/** Returns those of `roots` that still exist, and all their descendants. */
function treeOf(roots: readonly number[]): number[] {
  const all = listProcesses()
  const childrenOf = Map.groupBy(all, ({ parent }) => parent)
  const tree = new Set(all.map(({ pid }) => pid).filter((pid) => roots.includes(pid)))
  // The loop also visits the processes that it adds.
  for (const pid of tree) for (const child of childrenOf.get(pid) ?? []) tree.add(child.pid)
  return [...tree]
}

function listProcesses(): Running[] {
  // On Windows, `taskkill` finds the descendants itself. Small Linux images have no `ps`.
  if (process.platform === 'win32') return []
  if (process.platform === 'linux') return globSync('/proc/[0-9]*/stat').flatMap(readStat)
  const { stdout } = spawnSync('/bin/ps', ['-A', '-o', 'pid=', '-o', 'ppid='], { encoding: 'utf8' })
  return Array.from(String(stdout).matchAll(/(\d+) +(\d+)/g), ([, pid, parent]) => ({ pid: Number(pid), parent: Number(parent) }))
}

/** The file begins with `pid (name) state parent`, and the name may have any character. */
function readStat(path: string): Running[] {
  try {
    const stat = readFileSync(path, 'latin1')
    const [, parent] = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    return [{ pid: Number.parseInt(stat), parent: Number(parent) }]
  } catch {
    return [] // the process has just ended
  }
}
