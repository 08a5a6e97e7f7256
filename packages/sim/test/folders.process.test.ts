// @module-tag campaign
// In CI, seeds/choice.long.test.ts checks that a seed gives the same run twice.
import { execFile } from 'node:child_process'
import { cpSync, mkdtempDisposableSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'
import { root } from '../../../tools/test/workspace.ts'

// In this seed, jobs time out and store their stacks.
const PLAY = `const { hash, events } = await (await import('./packages/sim/src/worlds.ts')).WORLDS.jobs('5002')
console.log(hash, events)`

async function play(cwd) {
  const env = { ...process.env, NODE_OPTIONS: '--conditions=@mosaik/source --conditions=@mosaik/bundled' }
  return (await promisify(execFile)(process.execPath, ['--eval', PLAY], { cwd, env })).stdout
}

it('a seed gives the same run in another folder', async () => {
  using copy = mkdtempDisposableSync(join(tmpdir(), 'mosaik (a copy in a folder with a much longer name) '))
  cpSync(join(root, 'packages'), join(copy.path, 'packages'), { recursive: true, verbatimSymlinks: true })
  symlinkSync(join(root, 'node_modules'), join(copy.path, 'node_modules'))
  const [here, there] = await Promise.all([play(root), play(copy.path)])
  expect(here).toMatch(/^\w+ \d+/)
  expect(there).toBe(here)
})
