/**
 * Records a new release in `tools/test/released`. The tests then fail if a later version breaks its programs.
 *
 *     node tools/released/main.ts COMMIT
 *
 * It replaces `declarations.txt`, and `words.json` with the flags, variables, metrics, events and codes. A release has
 * passed the tests of the former record, so it contains all earlier releases. `programs` gains the examples that are new.
 */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { declarationsOf } from './declarations.ts'

/** Example programs that end by themselves and use much of the API. */
const PROGRAMS = [
  'examples/composing/layers.ts',
  'examples/composing/protocol.ts',
  'examples/recipes/outbox.ts',
  'examples/recipes/tenants.ts',
  'examples/tutorials/collections/presence.ts',
  'examples/tutorials/collections/ranges.ts',
  'examples/tutorials/collections/transactions.ts',
  'examples/tutorials/functions/keys.ts',
  'examples/tutorials/functions/streaming.ts',
  'examples/tutorials/locks/fence.ts',
  'examples/tutorials/queue/retries.ts',
  'examples/tutorials/streams/tickets.ts',
  'examples/tutorials/topic/cursors.ts',
]

const [commit] = process.argv.slice(2)
if (commit === undefined) throw new Error('no commit was given; run node tools/released/main.ts COMMIT')
const released = join(import.meta.dirname, '../test/released')
const folder = mkdtempSync(join(tmpdir(), 'released-'))
const tree = join(folder, 'tree')
const run = (command: string, ...args: readonly string[]): string => execFileSync(command, args, { cwd: tree, encoding: 'utf8' })
/** Returns a program without its comments and spaces. */
const codeOf = (program: string): string => program.replaceAll(/\/\*[^]*?\*\/|(?<!:)\/\/.*|\s/g, '')
try {
  execFileSync('git', ['worktree', 'add', '--detach', tree, commit], { cwd: import.meta.dirname })
  run('npx', '-y', 'pnpm@12', 'install', '--frozen-lockfile')
  writeFileSync(join(released, 'declarations.txt'), await declarationsOf(tree))

  const words = join(tree, 'tools/released/words.ts')
  mkdirSync(dirname(words), { recursive: true })
  cpSync(join(import.meta.dirname, 'words.ts'), words)
  const print = `import { words } from './tools/released/words.ts'; console.log(JSON.stringify(await words()))`
  const found = JSON.parse(run(process.execPath, '--conditions=@mosaik/source', '--input-type=module', '--eval', print)) as object
  const lines = Object.entries(found).map(
    ([what, all]) => `  ${JSON.stringify(what)}: ${JSON.stringify([...new Set(all as string[])].toSorted().join(', '))}`,
  )
  writeFileSync(join(released, 'words.json'), `{\n${lines.join(',\n')}\n}\n`)

  const { version } = JSON.parse(readFileSync(join(tree, 'package.json'), 'utf8')) as { version: string }
  const programs = join(released, 'programs')
  const known = new Set(readdirSync(programs).map((file) => codeOf(readFileSync(join(programs, file), 'utf8'))))
  for (const path of PROGRAMS) {
    // `tools` cannot import the package `mosaik`, so the copies import the scoped packages behind its entry points.
    const program = readFileSync(join(tree, path), 'utf8')
    const scoped = program.replaceAll(/from 'mosaik(\/testing)?'/g, "from '@mosaik/node$1'").replaceAll("from 'mosaik/", "from '@mosaik/")
    if (known.has(codeOf(scoped))) continue
    const suffix = existsSync(join(programs, basename(path))) ? `-${version}` : ''
    const copy = join(programs, basename(path, '.ts') + suffix)
    writeFileSync(`${copy}.ts`, scoped)
    const prints = run(process.execPath, '--conditions=@mosaik/source', path)
    if (prints !== '') writeFileSync(`${copy}.txt`, prints)
  }
} finally {
  execFileSync('git', ['worktree', 'remove', '--force', tree], { cwd: import.meta.dirname })
  rmSync(folder, { recursive: true, force: true })
}
