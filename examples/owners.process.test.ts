import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { killAll, type } from '../tools/test/terminal.ts'
import { TIME_FACTOR } from '../tools/test/time.ts'

const POD = 'examples/recipes/owners/pod.ts'

afterAll(killAll)

it('a room keeps its text while pods come and go, and Ctrl+C stops a pod', { timeout: 120_000 * TIME_FACTOR }, async () => {
  using host = mkdtempDisposableSync(join(tmpdir(), 'mosaik-owners-'))
  const node = `node --conditions=@mosaik/source ${POD}`
  const env = { MOSAIK_MACHINE_DIR: host.path }
  const staying = type(`exec ${node}`, env)
  await staying.first(/^type a room/m)
  for (const [word, text] of [
    ['hello', 'hello '],
    ['world', 'hello world '],
  ]) {
    const visitor = type(`echo lobby ${word} | ${node}`, env)
    expect(await visitor.first(/^lobby on 12D3\w+: (.*)$/m)).toBe(text)
    expect(await visitor.ended).toBe(0)
  }
  staying.interrupt()
  expect(await staying.ended).toBe(0)
})
