import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { programs } from './markdown.ts'
import { TIME_FACTOR } from './time.ts'
import { manifest, packages, root } from './workspace.ts'

// programs.process.test.ts runs these programs, but Node ignores their types. `pnpm typecheck` covers those of `docs`.
it('each program in the READMEs of the packages compiles under strict tsc', { timeout: 120_000 * TIME_FACTOR }, () => {
  using project = mkdtempDisposableSync(join(tmpdir(), 'mosaik-readmes-'))
  const write = (name: string, text: string): void => writeFileSync(join(project.path, name), text)
  mkdirSync(join(project.path, 'node_modules/@mosaik'), { recursive: true })
  for (const folder of packages) symlinkSync(join(root, folder), join(project.path, 'node_modules', manifest(folder).name))
  symlinkSync(root, join(project.path, 'node_modules/mosaik'))
  symlinkSync(join(root, 'node_modules/sorted-btree'), join(project.path, 'node_modules/sorted-btree'))

  const shown = programs.filter(({ page }) => page.startsWith('packages/'))
  expect(shown.map(({ page }) => page)).toContain('packages/collections/README.md')
  for (const { at, code } of shown) write(`${at.replaceAll(/\W/g, '-')}.mts`, code)
  // The imports resolve to the sources, which need the workspace's options and ambient declarations.
  const compilerOptions = { typeRoots: [join(root, 'node_modules/@types')] }
  const include = ['*.mts', join(root, 'packages/*/src/**/*.d.ts')]
  write('tsconfig.json', JSON.stringify({ extends: join(root, 'tsconfig.json'), compilerOptions, include }))

  const { status, stdout, stderr } = spawnSync(join(root, 'node_modules/.bin/tsc'), [], { cwd: project.path, encoding: 'utf8' })
  expect({ status, output: stdout + stderr }).toEqual({ status: 0, output: '' })
})
