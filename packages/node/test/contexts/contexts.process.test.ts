import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { LOOPBACK } from '../../../../tools/test/transports.ts'

it.each(Object.entries(LOOPBACK))("no callback runs in a stranger's context, and no request's store is kept (%s)", async (_, listen) => {
  const args = ['--expose-gc', '--conditions=@mosaik/source', join(import.meta.dirname, 'program.ts'), listen]
  const { seen, kept } = JSON.parse((await promisify(execFile)(process.execPath, args)).stdout) as { seen: object; kept: string[] }
  const all = (context: string, callbacks: string[]): object => Object.fromEntries(callbacks.map((name) => [name, [context]]))
  expect(seen).toEqual({
    ...all('none', ['watch listener', 'logger', 'validator', 'apply', 'query', 'abort listener']),
    ...all('owner', ['require', 'where', 'job', 'entry']),
    implementation: ['owner in a call'],
    'update of a': ['a'],
    'update of b': ['b'],
    'update of c': ['c'],
  })
  // Node's module cache keeps the context of an import.
  expect(kept.filter((name) => name !== 'import')).toEqual(['owner'])
})
