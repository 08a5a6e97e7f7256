import { basename } from 'node:path'
import { defineConfig } from 'rolldown'
import type { Plugin } from 'rolldown'
import { dts } from 'rolldown-plugin-dts'
import license from 'rollup-plugin-license'
import { page } from './apps/mosaik/page/bundle.ts'
import manifest from './package.json' with { type: 'json' }
import { launcher, lean, portable } from './tools/portable-build.ts'

const name = (file: string): string => basename(file, '.js')
const doors = Object.values(manifest.exports).flatMap((door) =>
  typeof door === 'string' ? [] : [[name(door.default), door['@mosaik/source']]],
)
const programs = Object.entries(manifest.bin).map(([program, file]) => [name(file), `apps/${program.replace('mosaik-', '')}/src/main.ts`])

/** Writes the executables of `bin`, each of which loads the program of its name. */
const launchers: Plugin = {
  name: 'launchers',
  generateBundle() {
    for (const file of Object.values(manifest.bin).map((path) => basename(path))) {
      this.emitFile({ type: 'asset', fileName: `bin/${file}`, source: launcher(`../${file}`) })
    }
  },
}

/** What every node loads, in three chunks instead of thirty. Each takes the static imports of its entries, unless an earlier chunk has them. */
const STARTUP_CHUNKS = [
  { name: 'core', test: /packages[\\/]core[\\/]src[\\/](?:system[\\/])?index\.ts$/ },
  { name: 'libp2p', test: /packages[\\/]libp2p[\\/]src[\\/]index\.ts$/ },
  { name: 'layers', test: /packages[\\/]node[\\/]src[\\/]network\.ts$/ },
]

const shared = {
  platform: 'node',
  resolve: {
    conditionNames: ['@mosaik/source', 'node', 'import', 'default'],
    alias: { 'cbor-x': 'cbor-x/encode' }, // does not look for its native part
  },
  output: { dir: 'dist', chunkFileNames: 'chunks/[name]-[hash].js' },
} as const

/** The package `mosaik`: every door of every package and the programs in one bundle, with all inside but QUIC's binary; and the page that `mosaik ui` serves. */
export default defineConfig([
  {
    ...shared,
    ...portable,
    input: Object.fromEntries([...doors, ...programs]) as Record<string, string>,
    plugins: [...portable.plugins, launchers, license({ thirdParty: { output: 'dist/THIRD-PARTY-LICENSES.txt' } })],
    output: { ...shared.output, ...lean, codeSplitting: { groups: STARTUP_CHUNKS }, cleanDir: true },
  },
  { ...shared, input: Object.fromEntries(doors) as Record<string, string>, plugins: [dts({ generator: 'oxc', dtsOnly: true })] },
  {
    ...page,
    plugins: [license({ thirdParty: { output: 'dist/page-licenses.txt' } })],
    output: { ...page.output, file: 'dist/page.js' },
  },
])
