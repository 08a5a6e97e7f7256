import { afterEach, expect, it, vi } from 'vitest'

afterEach(() => void vi.restoreAllMocks())

function importOn(versions) {
  vi.resetModules()
  vi.spyOn(process, 'versions', 'get').mockReturnValue({ ...process.versions, ...versions })
  return import('../src/driver/runtime.ts')
}

it.each(['24.9.0', '24.12.0', '24.15.1', '25.9.0', '26.0.0'])('the import refuses Node %s, which cuts texts', (node) =>
  expect(importOn({ node })).rejects.toMatchObject({ code: 'ERR_UNSUPPORTED', message: expect.stringMatching(`${node}.*Node 26.1`) }),
)

it.each([
  { node: '24.16.0' },
  { node: '24.100.0' },
  { node: '26.1.0' },
  { node: '24.3.0', bun: '1.5.0' },
  { node: '24.2.0', deno: '2.9.6' },
])('the import accepts %o', (versions) => expect(importOn(versions)).resolves.toHaveProperty('sqlite'))
