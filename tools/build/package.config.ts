import { readFileSync } from 'node:fs'
import { defineConfig } from 'rolldown'
import { dts } from 'rolldown-plugin-dts'
import license from 'rollup-plugin-license'
import { withNotices } from './notices.ts'
import { alias, lean, portable } from './portable-build.ts'

interface Manifest {
  readonly exports: Readonly<Record<string, string | { readonly '@mosaik/source': string; readonly default: string }>>
  readonly dependencies?: Readonly<Record<string, string>>
  readonly peerDependencies?: Readonly<Record<string, string>>
}

const { exports, dependencies, peerDependencies } = JSON.parse(readFileSync('package.json', 'utf8')) as Manifest
const entryPoints = Object.values(exports).flatMap((entryPoint) =>
  typeof entryPoint === 'string' ? [] : [[entryPoint.default.replace('./dist/', '').replace('.js', ''), entryPoint['@mosaik/source']]],
)

const needed = Object.keys({ ...dependencies, ...peerDependencies })
const input = Object.fromEntries(entryPoints) as Record<string, string>
const external = (id: string): boolean => id.startsWith('node:') || needed.some((name) => id === name || id.startsWith(`${name}/`))
const plugins = [...portable.plugins, withNotices(license, 'dist/THIRD-PARTY-LICENSES.txt')]
const output = { dir: 'dist', chunkFileNames: 'chunks/[name]-[hash].js' }

/**
 * Bundles the package in the current directory, with one file and its declarations for each entry point. Without
 * bundling, a node would load hundreds of modules at its start. The development dependencies that the sources import are
 * bundled too, because their packages are many times larger than the parts in use.
 */
export default defineConfig([
  { ...portable, input, external, plugins, resolve: { alias }, output: { ...output, ...lean, cleanDir: true } },
  { input, external, output, plugins: [dts({ generator: 'oxc', dtsOnly: true, oxc: { stripInternal: true } })] },
])
