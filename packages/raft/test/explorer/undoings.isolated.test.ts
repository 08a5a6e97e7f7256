import { afterEach, expect, test, vi } from 'vitest'
import { sceneOf } from './scenes.ts'
import { UNDOINGS } from './undoings.ts'

afterEach(() => {
  vi.resetModules()
})

/** Returns the problem that a short exploration finds with the currently loaded rules, if any. */
async function find(scene: string): Promise<string | undefined> {
  vi.resetModules()
  const { Explorer } = await import('./explore.ts')
  return new Explorer(sceneOf(scene), { faults: 1, states: 1_000, seed: '1' }).run().finding?.problem
}

test.for(UNDOINGS)('finds $fault again when the old rule is put back', { tags: ['slow'] }, async ({ scene, module, rules }) => {
  expect(await find(scene)).toBeUndefined()
  const path = `../../src/logic/${module}.ts`
  vi.doMock(path, async (present) => {
    const exports = await present<object>()
    return { ...exports, ...rules(exports) }
  })
  try {
    expect(await find(scene)).toBeDefined()
  } finally {
    vi.doUnmock(path)
  }
})
