/**
 * Makes `<commit>.cjs.br`: the packages of a release in one file, for tests in which it meets the current version.
 *
 *     node packages/raft/test/releases/bundle.ts COMMIT
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { brotliCompressSync, constants } from 'node:zlib'
import { rolldown } from 'rolldown'

const ENTRY = `
export { canonical, cbor, createWatch } from '@mosaik/core'
export { createDiscovery } from '@mosaik/discovery'
export { createGroups, fileLog, groupKey, memoryLog } from '@mosaik/raft'
export * from '@mosaik/collections'
export * as compare from '@mosaik/collections/logic/values/compare.ts'
export * as entries from '@mosaik/raft/wire/entry-codec.ts'
export * as messages from '@mosaik/raft/wire/message-codec.ts'
export { bullmqBackend } from '@mosaik/adapters/bullmq.ts'
`
const commit = process.argv[2]
if (commit === undefined) throw new Error('name the commit of the release')
const git = (...args: string[]): unknown => execFileSync('git', args, { cwd: import.meta.dirname, stdio: 'inherit' })

/** Sources of ours are those of the release; third-party packages are required from outside. */
async function bundle(tree: string): Promise<string> {
  const build = await rolldown({
    input: 'entry',
    platform: 'node',
    external: (id) => id !== 'entry' && !/^(?:[./]|@mosaik\/)/.test(id),
    treeshake: { moduleSideEffects: false },
    plugins: [
      {
        name: 'released',
        resolveId(id) {
          const [, name, rest = ''] = /^@mosaik\/([^/]+)(.*)$/.exec(id) ?? []
          if (name === undefined) return id === 'entry' ? id : undefined
          return join(tree, 'packages', name, 'src', rest.endsWith('.ts') ? rest : `${rest}/index.ts`)
        },
        load: (id) => (id === 'entry' ? ENTRY : undefined),
      },
    ],
  })
  const { output } = await build.generate({ format: 'cjs', minify: true, comments: false })
  return output[0].code
}

const folder = mkdtempSync(join(tmpdir(), 'release-'))
const tree = join(folder, 'tree')
try {
  git('worktree', 'add', '--detach', tree, commit)
  const code = await bundle(tree)
  const packed = brotliCompressSync(code, {
    params: { [constants.BROTLI_PARAM_QUALITY]: 11, [constants.BROTLI_PARAM_LGWIN]: 22, [constants.BROTLI_PARAM_SIZE_HINT]: code.length },
  })
  writeFileSync(join(import.meta.dirname, `${commit}.cjs.br`), packed)
  console.log(`${commit}: ${code.length} bytes, ${packed.length} compressed`)
} finally {
  git('worktree', 'remove', '--force', tree)
  rmSync(folder, { recursive: true, force: true })
}
