import { execFileSync } from 'node:child_process'
import { statSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, type Plugin } from 'rolldown'
import type { TestProject } from 'vitest/node'
import { files, root } from './workspace.ts'

const DIRECTORY = join(root, 'tools/dist')
/** The bundled files. libp2p has a bundle of its own. */
const SOURCE = /^(?:packages|apps)\/(?!libp2p\/)[^/]+\/src\/.*(?<!\.d)\.ts$/

/** All that the bundle of libp2p is made from. The first pattern includes directories, which change when a file is deleted. */
const LIBP2P_INPUTS = ['packages/libp2p/src/**', 'packages/libp2p/*.{ts,json}', 'tools/build/*', 'package.json', 'pnpm-lock.yaml']

/** A module for `--import`, with which a process loads each source file from the bundle. */
const HOOK = `import module from 'node:module'
const root = new URL('../../', import.meta.url).href
module.registerHooks?.({
  resolve(specifier, context, next) {
    const found = next(specifier, context)
    const path = found.url.startsWith(root) ? found.url.slice(root.length) : ''
    return ${SOURCE}.test(path) ? { url: new URL(path + '.js', import.meta.url).href, format: 'module' } : found
  },
})
`

/** Each of these modules shares a chunk with its static imports, unless an earlier chunk has them. */
const CHUNKS = [
  ...['', 'internal/', 'system/', 'jwt/', 'testing/'].map((part) => `packages/core/src/${part}index.ts`),
  ...['sqlite', 'discovery', 'streams', 'functions', 'raft', 'collections', 'inspect'].map((name) => `packages/${name}/src/index.ts`),
  'packages/node/src/network.ts',
  ...['runtime', 'node', 'cli', 'tee'].map((name) => `packages/${name}/src/index.ts`),
  'packages/sim/src/worlds.ts',
  'apps/mosaik/src/commands/index.ts',
]

/** Lets a bundled module find its dependencies and its files from the place of its source. */
const inPlace: Plugin = {
  name: 'in-place',
  async resolveId(specifier, importer) {
    const { id = specifier } = (await this.resolve(specifier, importer)) ?? {}
    return SOURCE.test(relative(root, id)) ? id : { id, external: 'absolute' }
  },
  buildStart() {
    this.emitFile({ type: 'asset', fileName: 'hook.js', source: HOOK })
  },
  transform: {
    filter: { code: 'import.meta' },
    // The pattern spares an error message that shows `import.meta.url`.
    handler: (code, id) =>
      code.replaceAll(/import\.meta(?!\.url\)`)/g, `(${JSON.stringify({ url: pathToFileURL(id), dirname: dirname(id) })})`),
  },
}

/**
 * Builds `@mosaik/libp2p` before the tests. Tests and their child processes load the bundle, as
 * users do, which is quicker than loading its thousand modules. A bundle that is newer than all its inputs is kept, so
 * several runs of Vitest can use it at the same time.
 */
export function bundleLibp2p(): void {
  const changedAt = (path: string): number => statSync(join(root, path), { throwIfNoEntry: false })?.ctimeMs ?? 0
  const builtAt = changedAt('packages/libp2p/dist/index.js')
  if (files(...LIBP2P_INPUTS).every((path) => changedAt(path) < builtAt)) return
  const cwd = join(root, 'packages/libp2p')
  execFileSync(process.execPath, ['node_modules/rolldown/bin/cli.mjs', '--config', 'rolldown.config.ts'], { cwd, stdio: 'pipe' })
}

export async function setup({ vitest }: TestProject): Promise<void> {
  bundleLibp2p()
  if (vitest.projects.some(({ name }) => name === 'system')) await bundleSources()
}

/**
 * Bundles the other sources for the system tests. Every source file is an entry, so a test may
 * import any, and none is loaded twice.
 */
async function bundleSources(): Promise<void> {
  const sources = files('{packages,apps}/*/src/**/*.ts').filter((path) => SOURCE.test(path))
  const groups = CHUNKS.map((path, i) => ({ name: `${path.split('/')[1]}-${i}`, test: (id: string) => id === join(root, path) }))
  await build({
    input: Object.fromEntries(sources.map((path) => [path, join(root, path)])),
    platform: 'node',
    resolve: { conditionNames: ['@mosaik/bundled', '@mosaik/source', 'node', 'import', 'default'], mainFields: ['main'] },
    plugins: [inPlace],
    preserveEntrySignatures: 'strict',
    output: { dir: DIRECTORY, cleanDir: true, comments: false, keepNames: true, codeSplitting: { groups } },
  })
}
