import { beforeAll, expect, it } from 'vitest'
import { words } from '../released/words.ts'
import { files, read } from './workspace.ts'

// Programs and scripts that were written against a release keep working: names may be added, and none goes. What can be imported is checked when
// `released/*.ts` is compiled, with the programs themselves. `tools/released/main.ts` writes these files.

const releases = files('tools/test/released/*.json')
let now: Awaited<ReturnType<typeof words>>

beforeAll(async () => {
  now = await words()
})

it.each(releases)('flags, variables, metrics, events and codes of %s are there', (release) => {
  for (const [what, released] of Object.entries(JSON.parse(read(release)) as Record<string, string>)) {
    const missing = released.split(', ').filter((word) => !now[what]?.some((one) => one.split(', ').includes(word)))
    expect(missing, `${what} that are gone: bring them back, and call them deprecated`).toEqual([])
  }
})
