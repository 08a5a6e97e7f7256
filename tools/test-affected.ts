/**
 * `pnpm test:affected [COMMIT] [--list]` runs those of CI's tests that can be affected by the changes since COMMIT, including
 * the uncommitted ones. The default is `HEAD`. With `--list`, it only prints the files.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join, posix } from 'node:path'
import { parseArgs } from 'node:util'
import { affectedTests } from './test/affected.ts'
import { PROJECTS } from './test/tiers.ts'
import { manifest, packages, read, root } from './test/workspace.ts'

const { values, positionals } = parseArgs({ allowPositionals: true, options: { list: { type: 'boolean' } } })
const [since = 'HEAD'] = positionals

const added = git('ls-files', '-z', '--others', '--exclude-standard')
const changed = [...git('diff', '-z', '--name-only', '--no-renames', since, '--'), ...added]
const paths = [...git('ls-files', '-z'), ...added].filter((path) => existsSync(join(root, path)))
const entryPoints = new Map(['.', ...packages].flatMap(entryPointsOf))
const tests = affectedTests(changed, { paths, read, entryPoints }).filter((path) => !PROJECTS.campaign.includes(path))

if (values.list) console.log(tests.join('\n'))
else if (tests.length === 0) console.log(`No test can be affected by the changes since ${since}.`)
else {
  const projects = Object.entries(PROJECTS).flatMap(([name, all]) => (tests.some((path) => all.includes(path)) ? ['--project', name] : []))
  const args = ['node_modules/vitest/vitest.mjs', 'run', '--config', 'vitest.workspace.ts', ...projects, ...tests]
  process.exitCode = spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' }).status ?? 1
}

/** Returns the paths that a command of Git prints. If it fails, Git's own message is the last output. */
function git(...args: readonly string[]): string[] {
  try {
    const printed = execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] })
    return printed.split('\0').filter((path) => path !== '')
  } catch {
    process.exit(2)
  }
}

function entryPointsOf(folder: string): (readonly [specifier: string, path: string])[] {
  const { name, exports = {} } = manifest(folder)
  return Object.entries(exports).map(([entryPoint, target]) => {
    const source = typeof target === 'string' ? target : (target['@mosaik/source'] ?? '')
    return [posix.join(name, entryPoint), posix.join(folder, source)]
  })
}
