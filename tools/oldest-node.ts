/**
 * `node tools/oldest-node.ts [ARGUMENT…]` runs the tests of `pnpm test` and `pnpm test:slow` on the oldest Node that all of Mosaik supports. Arguments go to
 * Vitest, and `--project` replaces the default projects.
 *
 * pnpm's scripts always run on the Node that the workspace pins, so this program installs the other one and starts Vitest with it.
 */
import { execFileSync, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import manifest from '../package.json' with { type: 'json' }

const VERSION = '26.1.0'

const root = dirname(import.meta.dirname)
const directory = join(root, 'node_modules/.cache', `node-${VERSION}`)
const node = join(directory, 'node_modules/node/bin/node')

if (!existsSync(node)) {
  const binary = `node@npm:node-${process.platform}-${process.arch}@${VERSION}`
  const flags = ['--no-save', '--no-audit', '--no-fund', '--ignore-scripts', '--no-bin-links']
  execFileSync('npm', ['install', '--prefix', directory, ...flags, binary], { stdio: 'inherit' })
}

const given = process.argv.slice(2)
const projects = given.some((word) => word.startsWith('--project')) ? [] : manifest.scripts['test:slow'].match(/--project \S+/g)!
const args = ['run', '--config', 'vitest.workspace.ts', ...projects.flatMap((flag) => flag.split(' ')), ...given]
// With `TEST_NODE`, each test file fails unless it runs on that version.
const env = { ...process.env, PATH: dirname(node) + delimiter + process.env['PATH'], TEST_NODE: VERSION }

console.log(`testing on Node ${execFileSync('node', ['--print', 'process.versions.node'], { env, encoding: 'utf8' }).trim()}`)
const vitest = spawn(node, ['node_modules/vitest/vitest.mjs', ...args], { cwd: root, env, stdio: 'inherit' })
process.once('SIGTERM', () => vitest.kill())
vitest.once('exit', (code) => (process.exitCode = code ?? 1))
