import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { TIME_FACTOR } from '../test/time.ts'
import type { Platform } from './platforms.ts'

/** Time limit of each wait, ms. It only catches a hang. */
export const PATIENCE_MS: number = 45_000 * TIME_FACTOR

export interface Process {
  /** Resolves with the first match in the output. Rejects if the process ends without one. */
  prints(pattern: RegExp): Promise<string>
  /** Resolves with the output when the process has ended with `code`. */
  exits(code: number): Promise<string>
  kill(signal: NodeJS.Signals): Promise<unknown>
}

export interface Processes extends AsyncDisposable {
  start(...args: readonly string[]): Process
  /** Returns the end of each process's output. */
  outputs(): string
}

/** Polls until `find` returns a value. */
export async function until<T>(what: string, find: () => T | undefined | Promise<T | undefined>): Promise<T> {
  for (const end = performance.now() + PATIENCE_MS; performance.now() < end; await delay(50)) {
    const found = await find()
    if (found !== undefined) return found
  }
  throw new Error(`waited ${PATIENCE_MS} ms for ${what}`)
}

/** Runs scripts of the directory `cwd` on a platform. They are killed when the result is disposed, or this process exits. */
export function createProcesses({ command: [program, ...flags] }: Platform, cwd: string): Processes {
  const env = {
    PATH: process.env['PATH'],
    MOSAIK_ZERO_CONFIG: 'machine',
    MOSAIK_MACHINE_DIR: 'machine',
    NODE_COMPILE_CACHE: 'compiled',
    NO_COLOR: '1',
    DENO_NO_UPDATE_CHECK: '1',
    DO_NOT_TRACK: '1',
  }
  const started: { readonly report: () => string; readonly kill: Process['kill'] }[] = []
  const killAll = (): Promise<unknown> => Promise.all(started.map(({ kill }) => kill('SIGKILL')))
  const onExit = (): void => void killAll()
  process.once('exit', onExit)
  return {
    start(...args) {
      const title = args.join(' ')
      // The output goes to a file, because Node under Wine cannot write to the host's pipes.
      const file = join(cwd, `output-${started.length}.txt`)
      const fd = openSync(file, 'w')
      const child = spawn(program, [...flags, ...args], { cwd, env, stdio: ['ignore', fd, fd] })
      closeSync(fd)
      let ending: unknown
      child.on('error', (error) => (ending = error)).on('exit', (code, signal) => (ending = code ?? signal))
      const output = (): string => readFileSync(file, 'utf8')
      const ended = (): Promise<unknown> => until(`the end of ${title}`, () => ending)
      const kill: Process['kill'] = (signal) => (child.kill(signal), ended())
      started.push({ report: () => `> ${title}\n${output().slice(-2_000)}`, kill })
      return {
        kill,
        prints: (pattern) =>
          until(
            `${pattern} from ${title}`,
            () => pattern.exec(output())?.[0] ?? (ending === undefined ? undefined : assert.fail(`${title} has ended`)),
          ),
        async exits(code) {
          assert.equal(await ended(), code, `${title} ended with ${String(ending)}`)
          return output()
        },
      }
    },
    outputs: () => started.map(({ report }) => report()).join('\n'),
    [Symbol.asyncDispose]: async () => {
      process.off('exit', onExit)
      await killAll()
    },
  }
}
