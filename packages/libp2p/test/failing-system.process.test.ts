import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'

const PROGRAM = fileURLToPath(new URL('support/failing-system.ts', import.meta.url))

it.concurrent.each(['sandbox', 'descriptors'])('an endpoint warns once and keeps working when system calls fail: %s', async (failure) => {
  const script = 'ulimit -n 256 && exec "$0" --conditions=@mosaik/source "$1" "$2"'
  const { stdout } = await promisify(execFile)('sh', ['-c', script, process.execPath, PROGRAM, failure], { timeout: 60_000 })
  expect(stdout).toBe('warned\nconnected\n')
})

it('a warning does not end a process whose standard error is a closed pipe', async () => {
  const program = `
    import { systemLogger } from '@mosaik/core/system'
    for await (const _ of process.stdin);
    for (let n = 0; n < 3; n++) await new Promise((resolve) => setImmediate(resolve, systemLogger.warn('unread')))`
  const child = spawn(process.execPath, ['--conditions=@mosaik/source', '--input-type=module', '--eval', program], {
    cwd: import.meta.dirname,
  })
  await once(child.stderr.destroy(), 'close')
  child.stdin.end()
  expect(await once(child, 'exit')).toEqual([0, null])
})
