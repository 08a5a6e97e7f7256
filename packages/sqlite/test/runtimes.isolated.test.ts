import { afterEach, expect, it, vi } from 'vitest'

afterEach(() => void vi.restoreAllMocks())

function importOn(versions) {
  vi.resetModules()
  vi.spyOn(process, 'versions', 'get').mockReturnValue({ ...process.versions, ...versions })
  return import('../src/driver/runtime.ts')
}

it('the import refuses Node 26.0, which cuts texts', () =>
  expect(importOn({ node: '26.0.0' })).rejects.toMatchObject({
    code: 'ERR_UNSUPPORTED',
    message: expect.stringMatching('26.0.0.*Node 26.1'),
  }))

it.each([{ node: '26.1.0' }, { node: '26.0.0', bun: '1.5.0' }, { node: '26.0.0', deno: '2.9.6' }])('the import accepts %o', (versions) =>
  expect(importOn(versions)).resolves.toHaveProperty('sqlite'),
)
