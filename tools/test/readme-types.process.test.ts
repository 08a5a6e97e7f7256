import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import * as mosaik from '../../packages/node/src/index.ts'
import { programs } from './markdown.ts'
import { TIME_FACTOR } from './time.ts'
import { files, manifest, packages, read, root } from './workspace.ts'

/** What an example of the API reference may use without declaring it. The reference's first page tells its readers. */
const ASSUMED = `
import { ${Object.keys(mosaik).join(', ')} } from 'mosaik'
declare const network: import('mosaik').Network
`

/** Returns the code after each `@example` in a source file. */
function examplesOf(path: string): { at: string; code: string }[] {
  const text = read(path)
  return Array.from(text.matchAll(/@example\b([^]*?)\*\//g), ({ 1: comment, index }) => {
    const at = `${path}:${text.slice(0, index).split('\n').length}`
    const code = /^```ts\n([^]*?)^```$/m.exec(comment.replaceAll(/^ *\* ?/gm, ''))?.[1]
    expect(code, `${at} needs a ts block`).toBeDefined()
    const isWholeProgram = /^import \{.*\} from 'mosaik'$/m.test(code)
    return { at, code: isWholeProgram ? code : code + ASSUMED }
  })
}

// programs.process.test.ts runs the programs of the READMEs, but Node ignores their types. `pnpm typecheck` covers those of `docs`.
it("the programs in the packages' READMEs, and the examples of the API reference, compile", { timeout: 120_000 * TIME_FACTOR }, () => {
  using project = mkdtempDisposableSync(join(tmpdir(), 'mosaik-readmes-'))
  const write = (name: string, text: string): void => writeFileSync(join(project.path, name), text)
  mkdirSync(join(project.path, 'node_modules/@mosaik'), { recursive: true })
  for (const folder of packages) symlinkSync(join(root, folder), join(project.path, 'node_modules', manifest(folder).name))
  symlinkSync(root, join(project.path, 'node_modules/mosaik'))
  for (const name of ['fastify', 'sorted-btree', 'zod']) {
    symlinkSync(join(root, 'node_modules', name), join(project.path, 'node_modules', name))
  }

  const shown = programs.filter(({ page }) => page.startsWith('packages/'))
  expect(shown.map(({ page }) => page)).toContain('packages/collections/README.md')
  const examples = files('packages/*/src/**/*.ts').flatMap(examplesOf)
  expect(examples.length).toBeGreaterThan(50)
  for (const { at, code } of [...shown, ...examples]) write(`${at.replaceAll(/\W/g, '-')}.mts`, code)
  // The imports resolve to the sources, which need the workspace's options and ambient declarations.
  const compilerOptions = { typeRoots: [join(root, 'node_modules/@types')] }
  const include = ['*.mts', join(root, 'packages/*/src/**/*.d.ts')]
  write('tsconfig.json', JSON.stringify({ extends: join(root, 'tsconfig.json'), compilerOptions, include }))

  const { status, stdout, stderr } = spawnSync(join(root, 'node_modules/.bin/tsc'), [], { cwd: project.path, encoding: 'utf8' })
  expect({ status, output: stdout + stderr }).toEqual({ status: 0, output: '' })
})
