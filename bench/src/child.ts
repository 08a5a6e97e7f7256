import { fork, spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'

/** A role that runs in a child process. The child and its parent exchange plain objects over IPC. */
export interface Child {
  /**
   * Resolves with the next message of that type. Rejects, naming the row, if the process ends first or `timeoutMs`
   * (default 60 s) passes.
   */
  next<T = Record<string, unknown>>(type: string, timeoutMs?: number): Promise<T>
  tell(message: { readonly type: string; readonly [key: string]: unknown }): void
  readonly pid: number
  /** Sends SIGKILL, so the process cannot say goodbye to its peers. */
  kill(): void
  /** Closes the channel, which makes the role exit. Kills the process if it is still running after 5 s. */
  stop(): Promise<void>
}

interface Message {
  readonly type: string
}

const WAIT_MS = 60_000
const STOP_MS = 5_000

/** Starts a role in a process of its own. `row` names the benchmark in errors. */
export type Launcher = (row: string, role: string, options?: Readonly<Record<string, unknown>>) => Child

/** The roles' entry point as TypeScript. These roles import the workspace's packages. */
export const SOURCE_ROLES: string = fileURLToPath(new URL('./role.ts', import.meta.url))

/** Launches the roles of the file `entry`. `wrapper` is a command that runs Node, such as `ip netns exec NAME`. */
export function launcher(entry: string, wrapper: readonly string[] = []): Launcher {
  const [execPath, ...execArgv] = [...wrapper, process.execPath, ...process.execArgv] // keeps --conditions and --cpu-prof
  return (row, role, options = {}) => {
    const child = fork(entry, [role, JSON.stringify(options)], { execPath, execArgv, stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
    return childOf(row, role, child, {
      listen: (heard) => void child.on('message', heard),
      tell: (message) => void (child.connected && child.send(message)),
      hangUp: () => void (child.connected && child.disconnect()),
    })
  }
}

export const startChild: Launcher = launcher(SOURCE_ROLES)

/**
 * Like `startChild`, for a program that is not a Node role. The program exchanges lines of JSON over its standard
 * streams, and exits when its input ends.
 */
export function startProgram(row: string, role: string, command: string, args: readonly string[]): Child {
  const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  child.stdin.on('error', () => {}) // A write fails if the program has ended, which the exit event reports.
  return childOf(row, role, child, {
    listen: (heard) => void createInterface({ input: child.stdout }).on('line', (line) => heard(JSON.parse(line) as Message)),
    tell: (message) => void child.stdin.write(`${JSON.stringify(message)}\n`),
    hangUp: () => void child.stdin.end(),
  })
}

interface Talk {
  listen(heard: (message: Message) => void): void
  tell(message: Message): void
  hangUp(): void
}

function childOf(row: string, role: string, child: ChildProcess, { listen, tell, hangUp }: Talk): Child {
  const arrived: Message[] = []
  const waiting = new Set<() => void>()
  const wake = (): void => {
    for (const each of waiting) each()
    waiting.clear()
  }
  listen((message) => {
    arrived.push(message)
    wake()
  })
  child.on('error', () => wake()) // A send fails if the process has ended, which `next` reports.
  const isOver = (): boolean => child.pid === undefined || child.exitCode !== null || child.signalCode !== null
  const exited = new Promise<void>((resolve) => child.once('exit', () => (resolve(), wake())))
  return {
    async next<T>(type: string, timeoutMs: number = WAIT_MS): Promise<T> {
      let late = false
      const timer = setTimeout(() => ((late = true), wake()), timeoutMs)
      try {
        for (;;) {
          const at = arrived.findIndex((message) => message.type === type)
          if (at !== -1) return arrived.splice(at, 1)[0] as T
          if (isOver()) throw new Error(`${row}: the ${role} process ended before it sent '${type}'`)
          if (late) throw new Error(`${row}: the ${role} process did not send '${type}' within ${timeoutMs / 1000} s`)
          await new Promise<void>((resolve) => waiting.add(resolve))
        }
      } finally {
        clearTimeout(timer)
      }
    },
    pid: child.pid ?? 0,
    kill: () => void child.kill('SIGKILL'),
    tell,
    async stop() {
      hangUp()
      const timer = setTimeout(() => child.kill('SIGKILL'), STOP_MS)
      if (!isOver()) await exited
      clearTimeout(timer)
    },
  }
}
