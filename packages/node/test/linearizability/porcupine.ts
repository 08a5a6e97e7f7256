import { execFile, spawnSync } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Call } from './history.ts'

const run = promisify(execFile)

export interface Verdict {
  /** `Unknown`: the checker ran out of time. */
  readonly verdict: 'Ok' | 'Illegal' | 'Unknown'
  /** The first key that is not `Ok`. */
  readonly key: string
}

/** Writes the calls to `file`, and checks them. */
export type Checker = (calls: readonly Call[], file: string) => Promise<Verdict>

export const goMissing: string | undefined =
  spawnSync('go', ['version']).status === 0 ? undefined : 'needs Go 1.23 or later on the PATH, to build the Porcupine checker'

/** Compiles the checker into `directory`. The first time, Go downloads Porcupine. */
export async function buildChecker(directory: string): Promise<Checker> {
  const program = join(directory, 'checker')
  await run('go', ['build', '-buildvcs=false', '-o', program, '.'], { cwd: join(import.meta.dirname, 'checker') })
  return async (calls, file) => {
    await writeFile(file, JSON.stringify(calls))
    return JSON.parse((await run(program, [file])).stdout) as Verdict
  }
}
