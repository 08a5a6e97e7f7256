import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { REAL } from './real.ts'
import { COMMAND_NAMES } from './scene.ts'
import { simulate, SIMULATED } from './simulated.ts'

afterEach(() => vi.unstubAllEnvs())

it('every command and action has a test of its main case', () => {
  const tested = [...Object.keys(SIMULATED), ...Object.keys(REAL)]
  expect(tested.toSorted(), 'add the case to simulated.ts, or to real.ts if it needs sockets or files').toEqual(COMMAND_NAMES.toSorted())
})

it.each(Object.entries(SIMULATED))('mosaik %s', { tags: ['slow'] }, async (command, test) => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'mosaik-verb-'))
  for (const variable of ['HOME', 'XDG_CONFIG_HOME', 'APPDATA']) vi.stubEnv(variable, home.path)
  await simulate(async (scene, world) => {
    await test(scene, world)
    expect(scene.ran).toContain(command)
  })
})
