import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { createProjects } from '../../../tools/projects.ts'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import { read, root } from '../../../tools/test/workspace.ts'

vi.setConfig({ testTimeout: 180_000 * TIME_FACTOR, hookTimeout: 180_000 * TIME_FACTOR })
delete process.env.NODE_OPTIONS

const projects = createProjects()
const archive = join(projects.path, 'mosaik.tgz')
beforeAll(() => projects.create('pack').run('pnpm', '--dir', root, 'pack', '--out', archive))
afterAll(() => projects[Symbol.dispose]())

/** The tested versions of each library, from the manual. */
const ranges = Object.fromEntries(
  Array.from(read('docs/adapters/README.md').matchAll(/^\| ([@\w./-]+) \| `([>^].+)` \|$/gm), ([, name, range]) => [
    name,
    range.replaceAll('\\|', '|'),
  ]),
)
const oldest = (name) => `${name}@${/\d[\w.-]+/.exec(ranges[name])[0]}`
const newest = (name) => `${name}@${ranges[name].split('||').at(-1).trim()}`
// cache-manager needs Keyv 5, which is neither the oldest nor the newest.
const libraries = Object.keys(ranges).filter((name) => name !== 'cache-manager')
const shared = ['cookie-parser@1', 'socket.io-client@4']

it.each([
  [
    'the oldest versions',
    libraries.map(oldest),
    ['express@4', 'fastify@4', '@fastify/cookie@8', 'graphql@14', 'socket.io@4.7.5', 'ioredis@5', ...shared],
  ],
  ['the newest versions', libraries.map(newest), ['express@5', 'fastify@5', '@fastify/cookie@11', 'graphql@16', 'socket.io@4', ...shared]],
  ['the oldest cache-manager', [oldest('cache-manager'), 'keyv@5.0.0', 'unstorage@2.0.0-alpha.2'], []],
  ['the newest cache-manager, and Fastify 4', [newest('cache-manager'), 'keyv@5', '@fastify/rate-limit@9', 'unstorage@1'], ['fastify@4']],
])('%s install beside the package, and work', async (title, tested, others) => {
  const project = projects.create(title.replaceAll(/\W+/g, '-').toLowerCase())
  await project.run('npm', 'install', '--no-audit', archive, ...tested, ...others)
  cpSync(join(import.meta.dirname, 'versions-program.js'), join(project.path, 'main.js'))
  const names = tested.map((each) => each.slice(0, each.indexOf('@', 1)))
  expect((await project.run('node', '--no-deprecation', 'main.js', ...names)).trim().split('\n')).toEqual(names)
})
