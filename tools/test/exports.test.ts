import { expect, it } from 'vitest'
import { UNRECORDED } from '../released/declarations.ts'
import { files, manifest, read } from './workspace.ts'

const matches = (text: string, pattern: RegExp): string[] => Array.from(text.matchAll(pattern), ([, found = '']) => found)

const sources = files('packages/*/src/**/*.ts').map(read).join('\n')
const internals = new Set(matches(sources, /@(?:category Internal|internal)\b.*\s+\*\/\nexport (?:async )?\S+ (\w+)/g))
const entryPoints = Object.values(manifest('.').exports).flatMap((to) => to['@mosaik/source'] ?? [])
const exportLists = [...entryPoints, 'packages/core/src/deprecated.ts']
  .flatMap((path) => matches(read(path), /^export (?:type )?\{([^}]*)\}/gm))
  .join()

it('no internal name is public unless a release has exported it', () => {
  const released = matches(read('tools/test/released/declarations.txt'), /^declare namespace \S+ (.*)/gm).join()
  const known = new Set([...released.match(/\w+/g), ...UNRECORDED])
  const exported = matches(exportLists, /(\w+)/g).filter((name) => internals.has(name))
  expect(exported).toEqual(expect.arrayContaining(['YoungMap', ...UNRECORDED]))
  expect(
    exported.filter((name) => !known.has(name)),
    'export these from @mosaik/core/internal, or not at all',
  ).toEqual([])
})

it('every public export of an internal name is deprecated', () => {
  const current = matches(exportLists, /(?<!@deprecated \*\/\s+)\b(\w+)/g)
  expect(current.filter((name) => internals.has(name))).toEqual([])
})
