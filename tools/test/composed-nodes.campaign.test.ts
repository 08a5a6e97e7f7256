/** CI runs the same programs against the sources, in `examples/composing.net.test.ts`. */
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { createProjects } from '../projects.ts'
import { operate } from './composed-nodes.ts'
import { TIME_FACTOR } from './time.ts'
import { read } from './workspace.ts'

vi.setConfig({ testTimeout: 300_000 * TIME_FACTOR, hookTimeout: 60_000 * TIME_FACTOR })

const SHARED = ['core', 'discovery', 'inspect', 'libp2p', 'runtime']
const projects = createProjects()
const clone = join(projects.path, 'mosaik')

beforeAll(async () => {
  const repository = await projects.repository()
  await projects.create('cloning').run('git', 'clone', repository.replace('git+', ''), clone)
})
afterAll(() => projects[Symbol.dispose]())

it.each([
  { layer: 'streams', asked: ['streams'], shown: 'temperatures' },
  { layer: 'collections', asked: ['raft', 'collections'], shown: 'stock' },
])('a project with only $layer runs the node of the manual, and has no other layer', async ({ layer, asked, shown }) => {
  const project = projects.create(layer)
  await project.run('node', join(clone, 'tools/install.ts'), 'runtime', ...asked)
  expect(readdirSync(join(project.path, 'node_modules/@mosaik')).toSorted()).toEqual([...SHARED, ...asked].toSorted())
  const program = join(project.path, 'main.ts')
  writeFileSync(program, read(`examples/composing/${layer}-node.ts`).replaceAll("'mosaik/", "'@mosaik/"))
  await operate([program], shown, layer === 'collections')
})
