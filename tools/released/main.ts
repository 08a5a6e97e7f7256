/**
 * Records the public names of a release. `tools/test/released.test.ts` and the type check then fail if a later version
 * lacks one of them.
 *
 *     node tools/released/main.ts COMMIT
 *
 * `COMMIT.ts` lists everything that can be imported, and `COMMIT.json` the flags, variables, metrics, events and codes.
 * `COMMIT/` gets copies of the release's example programs, unless another release has the same ones.
 */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { typesOf } from './types.ts'

/** Example programs that end by themselves and use much of the API. */
const PROGRAMS = [
  'examples/composing/layers.ts',
  'examples/composing/protocol.ts',
  'examples/tutorials/collections/changes.ts',
  'examples/tutorials/collections/presence.ts',
  'examples/tutorials/collections/ranges.ts',
  'examples/tutorials/collections/transactions.ts',
  'examples/tutorials/functions/deadline.ts',
  'examples/tutorials/functions/keys.ts',
  'examples/tutorials/functions/streaming.ts',
  'examples/tutorials/groups/durable.ts',
  'examples/tutorials/groups/counter.ts',
  'examples/tutorials/locks/fence.ts',
  'examples/tutorials/queue/retries.ts',
  'examples/tutorials/streams/tickets.ts',
  'examples/tutorials/streams/when.ts',
  'examples/tutorials/topic/cursors.ts',
]

const [commit] = process.argv.slice(2)
if (commit === undefined) throw new Error('no commit was given; run node tools/released/main.ts COMMIT')
const released = join(import.meta.dirname, '../test/released')
const folder = mkdtempSync(join(tmpdir(), 'released-'))
const tree = join(folder, 'tree')
const run = (command: string, ...args: readonly string[]): string => execFileSync(command, args, { cwd: tree, encoding: 'utf8' })
const has = (path: string, text: string): boolean => existsSync(path) && readFileSync(path, 'utf8') === text
try {
  execFileSync('git', ['worktree', 'add', '--detach', tree, commit], { cwd: import.meta.dirname })
  run('npx', '-y', 'pnpm@12', 'install', '--frozen-lockfile')
  writeFileSync(join(released, `${commit}.ts`), typesOf(tree))

  const words = join(tree, 'tools/released/words.ts')
  mkdirSync(dirname(words), { recursive: true })
  cpSync(join(import.meta.dirname, 'words.ts'), words)
  const print = `import { words } from './tools/released/words.ts'; console.log(JSON.stringify(await words()))`
  const found = JSON.parse(run(process.execPath, '--conditions=@mosaik/source', '--input-type=module', '--eval', print)) as object
  const lines = Object.entries(found).map(([what, all]) => `  ${JSON.stringify(what)}: ${JSON.stringify((all as string[]).join(', '))}`)
  writeFileSync(join(released, `${commit}.json`), `{\n${lines.join(',\n')}\n}\n`)

  const programs = new Map<string, string>()
  for (const path of PROGRAMS) {
    // `tools` cannot import the package `mosaik`, so the copies import the scoped packages behind its entry points.
    const program = readFileSync(join(tree, path), 'utf8')
    const scoped = program.replaceAll(/from 'mosaik(\/testing)?'/g, "from '@mosaik/node$1'").replaceAll("from 'mosaik/", "from '@mosaik/")
    programs.set(basename(path), scoped)
    const prints = run(process.execPath, '--conditions=@mosaik/source', path)
    if (prints !== '') programs.set(basename(path).replace(/ts$/, 'txt'), prints)
  }
  const same = readdirSync(released).find((name) => [...programs].every(([file, text]) => has(join(released, name, file), text)))
  if (same === undefined) {
    mkdirSync(join(released, commit), { recursive: true })
    for (const [file, text] of programs) writeFileSync(join(released, commit, file), text)
  } else console.log(`${commit} has the programs of ${same}; they are not copied again`)
} finally {
  execFileSync('git', ['worktree', 'remove', '--force', tree], { cwd: import.meta.dirname })
  rmSync(folder, { recursive: true, force: true })
}
