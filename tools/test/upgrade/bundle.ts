/**
 * Makes `previous.mjs.br`: the entry points `mosaik` and `mosaik/sqlite` of a release in one file, with its own copy of the
 * dependencies except QUIC's binary. ARCHIVE is the `mosaik-<version>.tgz` that `pnpm release` writes in a checkout of that
 * release.
 *
 *     node tools/test/upgrade/bundle.ts ARCHIVE
 */
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { brotliCompressSync } from 'node:zlib'
import { type Plugin, rolldown } from 'rolldown'

/** Leaves out the large chunks that only some options load, such as the DHTs and UPnP. */
const withoutOptionalChunks: Plugin = {
  name: 'without optional chunks',
  resolveId(id, importer = '', { kind }) {
    const isLazyChunk = kind === 'dynamic-import' && id.startsWith('./src-')
    return isLazyChunk && statSync(join(dirname(importer), id)).size > 200_000 ? { id: 'not-in-this-bundle', external: true } : undefined
  },
}

const archive = process.argv[2]
if (archive === undefined) throw new Error('name the archive of the release')
using directory = mkdtempDisposableSync(join(tmpdir(), 'release-'))
execFileSync('tar', ['-xzf', archive, '-C', directory.path])
const input = join(directory.path, 'package/dist/both.js')
writeFileSync(input, "export * from './index.js'; export * from './sqlite.js'")
const build = await rolldown({ input, platform: 'node', plugins: [withoutOptionalChunks] })
const { output } = await build.generate({ codeSplitting: false, minify: true, keepNames: true, comments: false })
const packed = brotliCompressSync(output[0].code)
writeFileSync(join(import.meta.dirname, 'previous.mjs.br'), packed)
console.log(`${output[0].code.length} bytes, ${packed.length} compressed`)
