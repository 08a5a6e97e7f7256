import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { stripVTControlCharacters } from 'node:util'
import type { Command } from './parts.ts'

const ROOT = new URL('../../', import.meta.url)
const PROGRAMS = { node: process.execPath, vitest: fileURLToPath(new URL('node_modules/.bin/vitest', ROOT)) }
const KEPT_LINES = 2_000
/** Time that a command gets to end after SIGTERM, and that its pipes get to close after it has ended. */
const GRACE_MS = 5_000

export interface Result {
  /** Why the command failed; undefined if it exited with code 0. */
  readonly failure: string | undefined
  /** The last lines of both output streams. */
  readonly output: string
}

/** Runs a command in the repository's root and passes its output on. `signal` stops it, and the reason becomes the failure. */
export async function run({ program, args, env }: Command, signal: AbortSignal): Promise<Result> {
  const child = spawn(PROGRAMS[program], args, {
    cwd: ROOT,
    env: { ...process.env, MOSAIK_ZERO_CONFIG: 'machine', ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const lines: string[] = []
  for (const input of [child.stdout, child.stderr]) {
    createInterface({ input }).on('line', (line) => {
      console.log(`  ${line}`)
      if (lines.push(stripVTControlCharacters(line)) > KEPT_LINES) lines.shift()
    })
  }
  const stop = (): void => {
    child.kill()
    setTimeout(() => child.kill('SIGKILL'), GRACE_MS).unref()
  }
  signal.addEventListener('abort', stop)
  // A process that the command left behind may hold the pipes open.
  child.once('exit', () => setTimeout(() => [child.stdout, child.stderr].forEach((pipe) => pipe.destroy()), GRACE_MS).unref())
  const failure = await new Promise<string | undefined>((resolve) => {
    child.once('error', (error) => resolve(error.message))
    child.once('close', (code, killedBy) => resolve(code === 0 ? undefined : (killedBy ?? `exit code ${code}`)))
  })
  signal.removeEventListener('abort', stop)
  return { failure: signal.aborted ? String(signal.reason) : failure, output: lines.join('\n') }
}
