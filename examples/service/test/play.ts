import { execFile } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { TestContext } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import type { Figures } from './load.ts'

interface Played {
  readonly acknowledged: number
  readonly steps: Record<string, Figures>
}

export const TIMEOUT: number = 150_000 * TIME_FACTOR

/** Runs a script of this directory in namespaces of its own. Every process that it starts ends with it. */
export async function play({ annotate }: TestContext, script: string, ...words: string[]): Promise<Played> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'shop-'))
  const sandbox = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc']
  const command = [process.execPath, join(import.meta.dirname, script), directory.path, ...words]
  const { stdout } = await promisify(execFile)('unshare', [...sandbox, ...command], { timeout: TIMEOUT - 10_000, killSignal: 'SIGKILL' })
  const result = JSON.parse(stdout) as Played
  const lines = Object.entries(result.steps).map(
    ([step, { requests, failures, longestMs }]) => `${step}: ${requests} requests, ${failures.length} failed, longest ${longestMs} ms`,
  )
  await annotate([`${result.acknowledged} acknowledged writes, none lost`, ...lines].join('\n'))
  return result
}
