import { expect, it } from 'vitest'
import { affectedTests } from './affected.ts'

const FILES = {
  'packages/low/src/index.ts': "export * from './part.ts'",
  'packages/low/src/part.ts': "/** See ../test/support.ts. */\nthrow new Error('see README.md')",
  'README.md': '',
  'packages/low/test/part.test.ts': "import '../src/part.ts'",
  'packages/low/test/other.test.ts': "import './support.ts'",
  'packages/low/test/support.ts': "import './deleted.ts'",
  'packages/low/test/stores/1.db': '',
  'packages/low/test/computed.ts': '',
  'packages/high/src/index.ts': "import '@mosaik/low'",
  'packages/high/test/child.ts': "import '../src/index.ts'",
  'packages/high/test/child.process.test.ts': "fork(join(import.meta.dirname, 'child.ts'))",
  'packages/high/test/shared.test.ts': "import '../../low/test/support.ts'",
  'apps/tool/src/main.ts': "log('@mosaik/low')",
  'apps/other/test/tool.process.test.ts': 'type(`node ${root}/apps/tool/src/main.ts --help`)',
  'tools/test/tidy.test.ts': '',
  'tools/test/programs.process.test.ts': '',
}
const repository = {
  paths: Object.keys(FILES),
  read: (path) => FILES[path],
  entryPoints: new Map([['@mosaik/low', 'packages/low/src/index.ts']]),
}

it.each([
  ['nothing', [], ''],
  ['a source', ['packages/low/src/part.ts'], 'part child tidy programs'],
  ['a source of a higher layer', ['packages/high/src/index.ts'], 'child tidy programs'],
  ['a program that a command names', ['apps/tool/src/main.ts'], 'tool tidy programs'],
  ['a test', ['packages/low/test/part.test.ts'], 'part tidy'],
  ['a helper', ['packages/low/test/support.ts'], 'other shared tidy'],
  ['a deleted helper', ['packages/low/test/deleted.ts'], 'other shared tidy'],
  ['a fixture', ['packages/low/test/stores/1.db'], 'part other tidy'],
  ['a program that no file names', ['packages/low/test/computed.ts'], 'part other tidy'],
  ['a page', ['README.md'], 'tidy programs'],
  ['the lockfile', ['pnpm-lock.yaml'], 'part other child shared tool tidy programs'],
  ['the setup of all tests', ['tools/test/setup.ts'], 'part other child shared tool tidy programs'],
])('a change of %s selects the tests that can notice it', (_, changed, expected) => {
  const names = affectedTests(changed, repository).map((path) => /([^/.]+)[^/]*$/.exec(path)[1])
  expect(names.join(' ')).toBe(expected)
})
