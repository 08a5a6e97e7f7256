import { expect, it } from 'vitest'
import { files, manifest, read } from './workspace.ts'

const matches = (text: string, pattern: RegExp): string[] => Array.from(text.matchAll(pattern), ([, found = '']) => found)

const sources = files('packages/*/src/**/*.ts').map(read).join('\n')
const internals = new Set(matches(sources, /@category Internal\n \*\/\nexport (?:async )?\S+ (\w+)/g))
const exportLists = Object.values(manifest('.').exports ?? {})
  .flatMap((to) => (typeof to === 'string' ? [] : matches(read(to['@mosaik/source'] ?? ''), /^export (?:type )?\{([^}]*)\}/gm)))
  .join()

it('no internal name is public unless a release has exported it', () => {
  const released = matches(read('tools/test/released/declarations.txt'), /^declare namespace \S+ (.*)/gm).join()
  const known = new Set(released.match(/\w+/g))
  const exported = matches(exportLists, /(\w+)/g).filter((name) => internals.has(name))
  expect(exported).toContain('YoungMap')
  expect(
    exported.filter((name) => !known.has(name)),
    'export these from @mosaik/core/internal, or not at all',
  ).toEqual([])
})

it('every public export of an internal name is deprecated', () => {
  const current = matches(exportLists, /(?<!@deprecated \*\/\s+)\b(\w+)/g)
  expect(current.filter((name) => internals.has(name))).toEqual([])
})
