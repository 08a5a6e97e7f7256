import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'

it('a thread that ends with open QUIC connections leaves the process alone', { timeout: 30_000 * TIME_FACTOR }, async () => {
  const program = join(import.meta.dirname, 'support/in-worker.ts')
  const { stdout } = await promisify(execFile)(process.execPath, ['--conditions=@mosaik/source', program])
  expect(stdout).toBe('alive\n')
})
