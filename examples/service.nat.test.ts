import { execFile } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import type { TestContext } from 'vitest'
import { describeInLab } from '../packages/libp2p/test/nat/in-lab.ts'
import { latencyBound, TIME_FACTOR } from '../tools/test/time.ts'
import type { Figures } from './service/test/load.ts'

const TIMEOUT = 400_000

/** Runs a script of `examples/service/test` in namespaces of its own. Every process that it starts ends with it. */
async function play({ annotate }: TestContext, script: string, ...words: string[]) {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'shop-'))
  const sandbox = ['--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc']
  const command = [process.execPath, join(import.meta.dirname, 'service/test', script), directory.path, ...words]
  const { stdout } = await promisify(execFile)('unshare', [...sandbox, ...command], { timeout: TIMEOUT - 10_000, killSignal: 'SIGKILL' })
  const result = JSON.parse(stdout) as { acknowledged: number; steps: Record<string, Figures>; log: string[] }
  const lines = Object.entries(result.steps).map(
    ([step, { requests, failures, longestMs }]) => `${step}: ${requests} requests, ${failures.length} failed, longest ${longestMs} ms`,
  )
  await annotate([`${result.acknowledged} acknowledged writes, none lost`, ...lines].join('\n'))
  return result
}

function expectUnnoticed(steps: Record<string, Figures>, ...names: string[]) {
  for (const name of names) {
    expect(steps[name]!.failures, name).toEqual([])
    latencyBound(steps[name]!.longestMs, 1_000 / TIME_FACTOR)
  }
}

describeInLab("the service of 'examples/service/server.ts' loses no acknowledged write", () => {
  test.for(['memory', 'disks'])('behind one DNS name, with %s', { timeout: TIMEOUT }, async (storage, context) => {
    const { steps } = await play(context, 'kubernetes.ts', storage)
    expectUnnoticed(steps, 'start', 'rolling release', 'scale to five', 'scale to three', 'backup', 'after the restore')
    // Only the requests that the killed replica was serving fail: at most one of each client.
    expect(steps['kill -9']!.failures.length).toBeLessThanOrEqual(4)
    latencyBound(steps['kill -9']!.longestMs, 3_000 / TIME_FACTOR)
  })

  test('through a reload by pm2', { timeout: TIMEOUT }, async (context) => {
    const { steps } = await play(context, 'pm2.ts')
    expectUnnoticed(steps, 'start', 'reload')
  })
})
