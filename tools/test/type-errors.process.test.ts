import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { TIME_FACTOR } from './time.ts'
import { root } from './workspace.ts'

const PREAMBLE = `import type { GroupKey, Groups } from '${join(root, 'packages/raft/src/index.ts')}'
declare const groups: Groups
declare const key: GroupKey
const parts = { name: 'counter', apply(_: number) {}, install(_: number) {} }
const counter = () => ({ ...parts, query: (_: null) => 1, snapshot: () => 1 })
`

const MISTAKES = [
  ['machine: counter', 'Did you mean to call this expression?'],
  ['machine: { ...parts, query: (_: null) => 1 }', "Property 'snapshot' is missing"],
  ['machine: { ...parts, snapshot: () => 1 }', "Property 'query' is missing"],
  ['machine: { ...counter(), codecs: { command: 5 } }', "Type 'number' is not assignable to type 'Datum"],
  ['machine: { ...counter(), codecs: { commands: undefined } }', "'commands' does not exist"],
  ['machine: counter(), replica: 3', "Did you mean to write 'replicas'?"],
  ['replica: 3', "Did you mean to write 'replicas'?"],
]

it("the compiler names a mistake in join's options", { timeout: 120_000 * TIME_FACTOR }, () => {
  using project = mkdtempDisposableSync(join(tmpdir(), 'mosaik-mistakes-'))
  const calls = MISTAKES.map(([options]) => `groups.join({ key, ${options} })\n`)
  writeFileSync(join(project.path, 'main.mts'), PREAMBLE + calls.join(''))
  const compilerOptions = { typeRoots: [join(root, 'node_modules/@types')] }
  const include = ['main.mts', join(root, 'packages/*/src/**/*.d.ts')]
  writeFileSync(join(project.path, 'tsconfig.json'), JSON.stringify({ extends: join(root, 'tsconfig.json'), compilerOptions, include }))

  const { stdout } = spawnSync(join(root, 'node_modules/.bin/tsc'), ['--pretty'], { cwd: project.path, encoding: 'utf8' })
  expect(stdout.split('No overload matches this call').slice(1)).toEqual(MISTAKES.map(([, text]) => expect.stringContaining(text)))
})
