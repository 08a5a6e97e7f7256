import { spawnSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { root } from './workspace.ts'

const COMPILER_OPTIONS = ['--ignoreConfig', '--noEmit', '--strict', '--module', 'nodenext', '--target', 'esnext', '--types', 'node']

/**
 * Checks the built declarations of the packages whose directories match `pattern`. Returns one line for each internal member, and the
 * compiler's errors without `skipLibCheck`. Those appear if a declaration names a member or a type that the build has stripped.
 */
export function declarationFaults(pattern: string): string[] {
  const paths = globSync(resolve(pattern, 'dist/**/*.d.ts'))
  if (paths.length === 0) return [`${pattern} has no declarations`]
  const internal = paths.flatMap((path) => Array.from(readFileSync(path, 'utf8').matchAll(/@internal.*/g), ([tag]) => `${path}: ${tag}`))
  // The adapters import their libraries' declarations, which may be missing or need `skipLibCheck` themselves.
  const compiled = paths.filter((path) => !/\/adapters\/dist\/|\/dist\/adapters-/.test(path))
  if (compiled.length === 0) return internal
  const options = [...COMPILER_OPTIONS, '--typeRoots', join(root, 'node_modules/@types')]
  const { status, stdout, stderr } = spawnSync(join(root, 'node_modules/.bin/tsc'), [...options, ...compiled], { encoding: 'utf8' })
  return status === 0 ? internal : [...internal, stdout + stderr]
}
