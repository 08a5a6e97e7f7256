/**
 * Packs the package in the current directory as a release does, and checks the tarball. Each package's `check:package`
 * script runs this after its build.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { declarationFaults } from './test/declarations.ts'
import { deadLinks } from './test/links.ts'

const directory = mkdtempSync(join(tmpdir(), 'mosaik-pack-'))
const tarball = join(directory, 'package.tgz')
try {
  run('pnpm', 'pack', '--out', tarball)
  const files = run('tar', '-tzf', tarball).split('\n')
  for (const file of ['package/package.json', 'package/README.md', 'package/LICENSE']) {
    if (!files.includes(file)) throw new Error(`${file} is missing from the tarball`)
  }
  const manifest = run('tar', '-xzOf', tarball, 'package/package.json')
  const leftover = /"(?:workspace|catalog|link|file):[^"]*"/.exec(manifest)
  if (leftover !== null) throw new Error(`package.json in the tarball still contains ${leftover[0]}`)
  if ((JSON.parse(manifest) as { name: string }).name === 'mosaik') {
    run('tar', '-xzf', tarball, '-C', directory)
    const dead = deadLinks(join(directory, 'package'))
    if (dead.length > 0) throw new Error(`these links of the manual are dead in the tarball:\n${dead.join('\n')}`)
  }
  if (files.some((file) => file.endsWith('.d.ts'))) {
    const faults = declarationFaults('.')
    if (faults.length > 0) throw new Error(`the declarations have these faults:\n${faults.join('\n')}`)
  }
  run('publint', '--strict', tarball) // it also finds an entry point whose files are missing
  run('attw', tarball, '--profile', 'esm-only', '--no-emoji', '--no-color')
} catch (error) {
  process.stderr.write(`${process.cwd()}: ${error instanceof Error ? error.message : String(error)}\n`)
  process.exitCode = 1
} finally {
  rmSync(directory, { recursive: true, force: true })
}

function run(command: string, ...words: string[]): string {
  try {
    return execFileSync(command, words, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'], maxBuffer: 2 ** 26 })
  } catch (error) {
    const { stdout = '', stderr = '' } = error as { stdout?: string; stderr?: string }
    throw new Error(`${command} ${words[0]} failed\n${stdout}${stderr}`, { cause: error })
  }
}
