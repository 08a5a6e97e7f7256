/** What every published build shares, so that it survives other bundlers and tells users of other runtimes what it needs. */
import type { InputOptions, Plugin } from 'rolldown'
import manifest from '../package.json' with { type: 'json' }

const OLDEST_NODE = Number(manifest.engines.node.replace('>=', ''))

/** Exports of built-in modules that Node 18 or Bun lacks. A static import of one fails when the graph is linked, before any check can run. */
const RECENT_EXPORT = /\b(?:crc32|findPackageJSON|hash|styleText|zstd\w+)\b/

/** Replacements in the dependencies that are bundled. */
const PATCHES: readonly { readonly file: string; readonly from: string; readonly to: string }[] = [
  // It reads a manifest for its user agent, and a user's bundle has no such file.
  {
    file: '@achingbrain/ssdp/dist/src/ssdp.js',
    from: "req('../../package.json')",
    to: JSON.stringify({ name: manifest.name, version: manifest.version }),
  },
  // The value is unused, and the expression throws in a CommonJS bundle.
  { file: '@chainsafe/libp2p-quic/dist/src/napi.js', from: "new URL('.', import.meta.url).pathname", to: "''" },
  // Deno's global BroadcastChannel has no unref(), so the process would never exit.
  { file: 'mortice/dist/src/node.js', from: 'new BroadcastChannel(', to: 'new worker.BroadcastChannel(' },
]

/**
 * Options for rolldown. A runtime parses and links a whole module graph before it runs any of it, so the output has only syntax and imports
 * that Node 18 accepts.
 */
export const portable = {
  platform: 'node',
  transform: { target: 'node18' },
  plugins: [patchedDependencies(), portableChunks()],
} satisfies InputOptions

/** Returns the source of an executable that checks the runtime before it loads `program`, a relative path. */
export function launcher(program: string): string {
  return `#!/usr/bin/env node\n${runtimeCheck('console.error(message); process.exit(1)')}\nawait import('${program}')\n`
}

/** Returns code that runs `refuse`, with `message` in scope, on Bun and on an older Node. The Node version that Deno reports says little. */
function runtimeCheck(refuse: string): string {
  return `{
  const { bun, deno, node } = (globalThis.process || {}).versions || {}
  if (bun || (!deno && parseInt(node) < ${OLDEST_NODE})) {
    const found = bun ? 'Bun ' + bun + '; run the program with node' : 'Node ' + node + '; upgrade Node'
    const message = 'mosaik needs Node ${OLDEST_NODE} or newer, but this is ' + found
    ${refuse}
  }
}`
}

function portableChunks(): Plugin {
  return {
    name: 'portable-chunks',
    // Every chunk checks: with `sideEffects: false`, a user's bundler skips entry files and drops imports that bind no name.
    intro: runtimeCheck('throw new Error(message)'),
    renderChunk(code) {
      const portableCode = code
        .replaceAll(/^import \{(.+)\} from ("node:.+");$/gm, (line, names: string, module: string, offset: number) =>
          RECENT_EXPORT.test(names)
            ? `import builtin$${offset} from ${module}; const {${names.replaceAll(' as ', ': ')}} = builtin$${offset};`
            : line,
        )
        // `import.meta` is empty in a CommonJS bundle.
        .replaceAll('createRequire(import.meta.url)', 'createRequire(import.meta.url ?? __filename)')
      return { code: portableCode, map: null } // every line keeps its number
    },
  }
}

function patchedDependencies(): Plugin {
  return {
    name: 'patched-dependencies',
    transform: {
      filter: { id: PATCHES.map(({ file }) => new RegExp(`/node_modules/${file}$`)) },
      handler(code, id) {
        const { from, to } = PATCHES.find(({ file }) => id.replaceAll('\\', '/').endsWith(file))!
        if (!code.includes(from)) this.error(`${id} no longer contains ${from}; update or remove its patch`)
        return code.replace(from, to)
      },
    },
  }
}
