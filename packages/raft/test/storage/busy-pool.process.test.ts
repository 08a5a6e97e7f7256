import { execFile } from 'node:child_process'
import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'

it("a log is written, rolled and pruned while libuv's pool is blocked, and keeps no process alive", async () => {
  await using directory = await mkdtempDisposable(`${tmpdir()}/mosaik-pool-`)
  const args = ['--conditions=@mosaik/source', `${import.meta.dirname}/busy-pool.ts`, directory.path]
  const env = { ...process.env, UV_THREADPOOL_SIZE: '1' }
  const { stdout } = await promisify(execFile)(process.execPath, args, { env, timeout: 10_000 * TIME_FACTOR })
  expect(stdout).toBe('20')
})
