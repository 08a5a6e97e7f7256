/** Ends the command of `mosaik locks run`, with the processes that it has started. Otherwise a script's work would continue without the lock. */
import { type ChildProcess, execFile, spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { systemClock } from '@mosaik/core/system'

/**
 * Time between SIGTERM and SIGKILL, ms. One second after a request to stop, this program closes its
 * network, which frees the lock. The command must have ended by then.
 */
const KILL_MS = 800

/** Returns the children of a process, or undefined if it has ended. */
type ChildrenOf = (pid: number) => readonly number[] | undefined

/**
 * Resolves once all these processes have ended or have been sent SIGKILL. The others get SIGTERM only when the command has ended,
 * because its cleanup may need them, as a script needs the `tee` that takes its output.
 *
 * A process group of its own would be simpler, but Node creates one only with a new session. The command would lose its terminal there,
 * and would survive a signal to the group of this program.
 */
export function endCommand(child: ChildProcess): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>()
  const cancel = systemClock.after(KILL_MS, () => {
    const left = treeOf(tree)
    child.kill('SIGKILL')
    for (const pid of left) signalIfPossible(pid, 'SIGKILL')
    resolve()
  })
  // The list precedes the signal, because a process that has lost its parent can no longer be traced to the command.
  let tree = treeOf(child.pid === undefined ? [] : [child.pid])
  if (process.platform === 'win32') execFile('taskkill', ['/pid', String(child.pid), '/t', '/f'], () => child.kill())
  else child.kill('SIGTERM')
  child.once('exit', () => {
    tree = treeOf(tree)
    for (const pid of tree) signalIfPossible(pid, 'SIGTERM')
    if (tree.length > 0) return
    cancel()
    resolve()
  })
  return promise
}

function signalIfPossible(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch {
    // The process has just ended, or belongs to another user.
  }
}

/** Returns those of `roots` that still exist, and all their descendants. On Windows, `taskkill` finds them itself. */
function treeOf(roots: readonly number[]): number[] {
  if (process.platform === 'win32') return []
  // Small Linux images have no `ps`.
  const childrenOf = process.platform === 'linux' ? childrenInProc : childrenByPs()
  const tree = new Set(roots)
  // The loop also visits the processes that it adds.
  for (const pid of tree) {
    const children = childrenOf(pid)
    if (children === undefined) tree.delete(pid)
    for (const child of children ?? []) tree.add(child)
  }
  return [...tree]
}

/** Each thread lists the processes that it has started. */
function childrenInProc(pid: number): ReturnType<ChildrenOf> {
  const threads = unlessEnded(() => readdirSync(`/proc/${pid}/task`))
  return threads?.flatMap((id) => numbersIn(unlessEnded(() => readFileSync(`/proc/${pid}/task/${id}/children`, 'utf8')) ?? ''))
}

function childrenByPs(): ChildrenOf {
  const { stdout } = spawnSync('/bin/ps', ['-A', '-o', 'pid=', '-o', 'ppid='], { encoding: 'utf8' })
  const rows = String(stdout).split('\n').map(numbersIn)
  const all = new Set(rows.map(([pid]) => pid))
  const byParent = Map.groupBy(rows, ([, parent]) => parent)
  return (pid) => (all.has(pid) ? (byParent.get(pid) ?? []).map(([child]) => child as number) : undefined)
}

function numbersIn(text: string): number[] {
  return (text.match(/\d+/g) ?? []).map(Number)
}

function unlessEnded<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}
