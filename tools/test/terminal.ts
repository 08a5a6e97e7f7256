import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { delimiter, dirname, join } from 'node:path'
import { TIME_FACTOR } from './time.ts'
import { root } from './workspace.ts'

/** A command that runs in a terminal of its own, at the root of the repository. */
export interface Terminal {
  /**
   * Waits for the first match in the complete lines of the output, past or future, and returns its first group or else
   * the whole match. Rejects with the output if the command ends first, or after 100 s × `TIME_FACTOR`.
   */
  first(matches: RegExp): Promise<string>
  /** Like `first`, but searches only after the previous match of `next`. */
  next(matches: RegExp): Promise<string>
  /** Resolves with the exit code. */
  readonly ended: Promise<number | null>
  /** Sends SIGINT to all of the command's processes, as Ctrl+C does. */
  interrupt(): void
  kill(): void
}

const TIMEOUT_MS = 100_000 * TIME_FACTOR
const SHIMS = join(import.meta.dirname, 'bin')
const open = new Set<ChildProcess>()
process.once('exit', killAll)

/**
 * Runs a shell command. `npx -y pnpm@12 script` and `pnpm script` run the script of package.json with the current Node,
 * and install nothing.
 */
export function type(command: string, env: NodeJS.ProcessEnv = {}): Terminal {
  const path = [SHIMS, dirname(process.execPath), join(root, 'node_modules/.bin'), process.env['PATH']].join(delimiter)
  // The command gets its own process group, so that its children can be killed with it.
  const child = spawn('sh', ['-c', command], { cwd: root, detached: true, env: { ...process.env, ...env, PATH: path } })
  open.add(child)
  let [printed, errors, cursor, isOver] = ['', '', 0, false]
  const checks = new Set<() => void>()
  const check = (): void => checks.forEach((one) => one())
  child.stdout.on('data', (chunk) => {
    printed += String(chunk)
    check()
  })
  child.stderr.on('data', (chunk) => (errors += String(chunk)))
  const ended = once(child, 'close').then(([code]) => {
    isOver = true
    check()
    return code as number | null
  })
  const find = (matches: RegExp, begin: () => number): Promise<RegExpExecArray> =>
    new Promise((resolve, reject) => {
      let isLate = false
      const look = (): void => {
        const found = matches.exec(printed.slice(begin(), isOver ? undefined : printed.lastIndexOf('\n') + 1))
        if (found === null && !isOver && !isLate) return
        checks.delete(look)
        clearTimeout(timer)
        if (found !== null) resolve(found)
        else
          reject(
            new Error(`the command ${isOver ? 'ended' : 'timed out'} without printing ${String(matches)}: ${command}\n${printed}${errors}`),
          )
      }
      const timer = setTimeout(() => {
        isLate = true
        look()
      }, TIMEOUT_MS)
      checks.add(look)
      look()
    })
  return {
    ended,
    first: async (matches) => textOf(await find(matches, () => 0)),
    async next(matches) {
      const found = await find(matches, () => cursor)
      cursor += found.index + found[0].length
      return textOf(found)
    },
    interrupt: () => kill(child, 'SIGINT'),
    kill: () => kill(child),
  }
}

/** Runs a program from its source. */
export function start(program: string, ...args: readonly string[]): Terminal {
  return type(['exec node --conditions=@mosaik/source', program, ...args].join(' '))
}

/** Waits for the first address that the command prints. */
export function addressOf(terminal: Terminal): Promise<string> {
  return terminal.first(/\/ip4\/\S+\/p2p\/\w+/)
}

export function killAll(): void {
  for (const child of open) kill(child)
  open.clear()
}

function kill({ pid, exitCode, signalCode }: ChildProcess, signal: NodeJS.Signals = 'SIGKILL'): void {
  if (pid !== undefined && exitCode === null && signalCode === null) process.kill(-pid, signal)
}

function textOf(found: RegExpExecArray): string {
  return found[1] ?? found[0]
}
