import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

export type ChildEvent = Readonly<Record<string, unknown>>

/** The state of a child process. `failed` means that it exited unexpectedly or with an error. */
export type ChildState = 'running' | 'stopped' | 'killed' | 'done' | 'failed'

/** One child process of the demo. `lastEvent` returns the latest JSON event with a given name that it has printed. */
export interface Child {
  readonly name: string
  readonly pid: number
  readonly state: ChildState
  lastEvent(event: string): ChildEvent
  /** Kills the process with SIGKILL and waits for it to exit. */
  kill(): Promise<void>
  /** Suspends the process with SIGSTOP until `resume` is called. */
  pause(): void
  resume(): void
  /**
   * Tells a trader process to send its remaining orders, by closing its standard input. A trader started with
   * `--hold-after` waits for this.
   */
  release(): void
  /** Sends SIGTERM unless the process has already exited, and waits for it to exit. */
  leave(): Promise<void>
}

/** Directory of Node's compile cache. The child processes share it, because they all load the same modules. */
const CACHE = join(tmpdir(), 'node-compile-cache')
const NOTHING: ChildEvent = {}

/**
 * Starts a program with `--json`. Calls `onChange` after each event and when the process exits. Calls `onWarning` with
 * each line of stderr.
 *
 * The child has its own process group, so Ctrl+C reaches only the demo. The demo then stops its children.
 */
export function startChild(name: string, command: readonly string[], onChange: () => void, onWarning: (line: string) => void): Child {
  const child = spawn(process.execPath, [...process.execArgv, ...command, '--json'], {
    detached: true,
    env: { ...process.env, NODE_COMPILE_CACHE: CACHE },
    stdio: ['pipe', 'pipe', 'pipe'],
  })
  const lastEvent = new Map<string, ChildEvent>()
  let state: ChildState = 'running'
  let isAsked = false
  createInterface({ input: child.stdout }).on('line', (line) => {
    const fields = fieldsOf(line)
    if (fields === undefined) return onWarning(line)
    lastEvent.set(String(fields['event']), fields)
    onChange()
  })
  createInterface({ input: child.stderr }).on('line', onWarning)
  child.once('error', (error) => {
    state = 'failed'
    onWarning(error.message)
    onChange()
  })
  child.once('close', (code) => {
    if (state !== 'killed') state = code === 0 && (isAsked || lastEvent.has('totals')) ? 'done' : 'failed'
    onChange()
  })
  return {
    name,
    pid: child.pid ?? 0,
    get state() {
      return state
    },
    lastEvent: (event) => lastEvent.get(event) ?? NOTHING,
    kill: async () => {
      if (!hasEnded(child)) state = 'killed'
      await end(child, 'SIGKILL')
    },
    pause: () => {
      state = 'stopped'
      child.kill('SIGSTOP')
    },
    resume: () => {
      state = 'running'
      child.kill('SIGCONT')
    },
    release: () => void child.stdin.destroy(),
    leave: async () => {
      isAsked = true
      await end(child, 'SIGTERM')
    },
  }
}

/** Parses a line of stdout as an event. Returns undefined if it is not a JSON object. */
function fieldsOf(line: string): ChildEvent | undefined {
  try {
    const fields: unknown = JSON.parse(line)
    return typeof fields === 'object' && fields !== null ? (fields as ChildEvent) : undefined
  } catch {
    return undefined
  }
}

/** Returns whether the process has exited or never started. */
function hasEnded(child: ChildProcess): boolean {
  return child.pid === undefined || child.exitCode !== null || child.signalCode !== null
}

async function end(child: ChildProcess, signal: NodeJS.Signals): Promise<void> {
  if (hasEnded(child)) return
  const ended = once(child, 'close')
  child.kill(signal)
  await ended
}
