import { join } from 'node:path'
import { expect, it } from 'vitest'
import { waitNames, warnUnknownOptions } from '../../packages/core/src/internal/index.ts'
import { files, manifest, read, root } from './workspace.ts'

/** The values that no page names, by what programs need them for. */
const NEEDED = {
  'flags of their own': ['InvalidArgumentError', 'hostAndPort', 'wholeNumber'],
  'an endpoint of their own': ['systemDisk', 'systemHttp', 'systemProcesses', 'systemProgram'],
  'tests of their own stores and protocols': ['simDisk', 'streamPair'],
  'the suites under another test runner': ['logStoreCases', 'runStateMachineCase', 'stateMachineCases'],
  'the reasons for which links end': ['FunctionCloseReasons', 'StreamCloseReasons'],
  "the evidence in a peer's ticket": ['readTeeTicket'],
}

const entryPoints = Object.values(manifest('.').exports).flatMap((to) => to['@mosaik/source'] ?? [])

it('the docs name each exported value, unless programs need it anyway', { tags: ['slow'] }, async () => {
  const pages = files('README.md', 'docs/**/*.md', '{apps,packages}/*/README.md', 'packages/core/src/testing/README.md', 'examples/**/*.ts')
  const words = new Set(
    pages.filter((path) => !/ARCHITECTURE|packages\/sim|\btest\b/.test(path)).flatMap((path) => read(path).match(/\w+/g)),
  )
  const modules = await Promise.all(entryPoints.map((path) => import(join(root, path))))
  const unnamed = new Set(modules.flatMap((module) => Object.keys(module))).difference(words)
  expect(unnamed, "export a helper from its package's /internal").toEqual(new Set(Object.values(NEEDED).flat()))
})

it('no function offers an internal option', { tags: ['slow'] }, async () => {
  await Promise.all(entryPoints.map((path) => import(join(root, path))))
  const interfaces = files('packages/*/src/**/*.ts').flatMap((path) => read(path).match(/^export interface \w*Options\b[^]*?^\}/gm) ?? [])
  const internal = Array.from(interfaces.join('\n').matchAll(/@internal[^]*?\*\/\s*(?:readonly )?(\w+)/g), ([, name]) => name)
  expect(internal).toContain('timingInId')

  // The warning for a misplaced option names each function that offers it.
  const warnings = []
  const logger = { warn: (_format, text) => warnings.push(text) }
  for (const name of internal) warnUnknownOptions(logger, waitNames, { [name]: true })
  expect(warnings).toHaveLength(internal.length)
  expect(
    warnings.filter((text) => text.includes('is an option of')),
    "declare it as 'hidden' in optionNames",
  ).toEqual([])
})

it('nothing is deprecated', () => {
  expect(files('packages/*/src/**/*.ts').filter((path) => read(path).includes('@deprecated'))).toEqual([])
})
