import { readFileSync } from 'node:fs'
import { defineConfig } from 'rolldown'
import { portable } from './portable-build.ts'

interface Manifest {
  readonly exports: Readonly<Record<string, string | { readonly '@mosaik/source': string; readonly default: string }>>
  readonly dependencies?: Readonly<Record<string, string>>
}

const { exports, dependencies = {} } = JSON.parse(readFileSync('package.json', 'utf8')) as Manifest
const doors = Object.values(exports).flatMap((door) =>
  typeof door === 'string' ? [] : [[door.default.replace('./dist/', '').replace('.js', ''), door['@mosaik/source']]],
)

/** The package in the current directory: a file for each of its doors, since a node that starts would look for hundreds of modules otherwise. */
export default defineConfig({
  ...portable,
  input: Object.fromEntries(doors) as Record<string, string>,
  external: (id) => id.startsWith('node:') || Object.keys(dependencies).some((name) => id === name || id.startsWith(`${name}/`)),
  resolve: { alias: { 'cbor-x': 'cbor-x/encode' } }, // does not look for its native part
  output: { dir: 'dist', chunkFileNames: 'chunks/[name]-[hash].js', sourcemap: true, cleanDir: true },
})
