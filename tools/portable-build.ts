/**
 * Settings that all published builds share. They let the output work in users' bundlers, and report a clear error on an
 * unsupported runtime.
 */
import type { InputOptions, OutputOptions, Plugin } from 'rolldown'
import { type MinifyOptions, minifySync, parseSync, Visitor } from 'rolldown/utils'
import manifest from '../package.json' with { type: 'json' }
import { withLazyClasses } from './lazy-classes.ts'

const OLDEST_NODE = Number(manifest.engines.node.replace('>=', ''))

/**
 * Built-in modules that the output gets from `process.getBuiltinModule`. An `import` reads every export, which loads WebCrypto, file streams,
 * standard input and more. It also fails before any check can run if the runtime lacks an export, such as `hash` on Node 18.
 */
const BUILTIN_IMPORT =
  /^import ([\w$]+)?(?:, )?(\{.+\})? from "(?:node:)?(async_hooks|buffer|crypto|diagnostics_channel|dns\/promises|events|fs|module|net|os|path|perf_hooks|process|timers|tty|util|v8|worker_threads)";$/gm
/** Built-in modules that a node does not need in order to listen. A chunk that imports only functions loads them at the first call. */
const LAZY_BUILTIN_IMPORT = /^import \{ (.+) \} from "node:(dgram|fs\/promises|timers\/promises|tls|url|zlib)";$/gm

/** Replacements in the dependencies that are bundled. */
const PATCHES: readonly { readonly file: string; readonly from: string; readonly to: string }[] = [
  // This module reads its package.json for its user agent, and a user's bundle has no such file.
  {
    file: '@achingbrain/ssdp/dist/src/ssdp.js',
    from: "req('../../package.json')",
    to: JSON.stringify({ name: manifest.name, version: manifest.version }),
  },
  // The build of `mosaik` puts the script of Piscina's threads beside the chunks.
  { file: 'piscina/dist/index.js', from: "(__dirname, 'worker.js')", to: "(import.meta.dirname, 'pool-thread.cjs')" },
  // The value is unused, and the expression throws in a CommonJS bundle.
  { file: '@chainsafe/libp2p-quic/dist/src/napi.js', from: "new URL('.', import.meta.url).pathname", to: "''" },
  // libp2p's locks stay within one thread. Sharing them loads `cluster`, and opens a BroadcastChannel that keeps Deno from exiting.
  { file: 'mortice/dist/src/mortice.js', from: "import impl from './node.js'", to: 'const impl = () => new EventTarget()' },
  // Only a key without its public half needs this curve, and Mosaik passes none. Node can derive that half, too.
  {
    file: '@libp2p/crypto/dist/src/keys/ed25519/index.js',
    from: "import { ed25519 as ed } from '@noble/curves/ed25519.js'",
    to: `const ed = { getPublicKey: (privateKey) => crypto.createPublicKey(crypto.createPrivateKey({
      key: Buffer.concat([Buffer.from('302e020100300506032b657004220420', 'hex'), privateKey]), format: 'der', type: 'pkcs8',
    })).export({ format: 'der', type: 'spki' }).subarray(-32) }`,
  },
  // Only some peers of the public DHT have such keys, so the curve is loaded for the first signature. That check also refuses
  // a key that is not on the curve. Callers await it, because it is asynchronous in browsers too.
  {
    file: '@libp2p/crypto/dist/src/keys/secp256k1/index.js',
    from: "import { secp256k1 as secp } from '@noble/curves/secp256k1.js'",
    to: "const secp = { verify: async (...args) => (await import('@noble/curves/secp256k1.js')).secp256k1.verify(...args) }",
  },
  {
    file: '@libp2p/crypto/dist/src/keys/secp256k1/utils.js',
    from: "import { secp256k1 as secp } from '@noble/curves/secp256k1.js'",
    to: 'const secp = { Point: { fromBytes: (key) => ({ toBytes: () => key }) } }',
  },
  // This module only tests valid IPv4 addresses against fixed ranges, and `netmask` takes 1 % of a node's start.
  {
    file: '@libp2p/utils/dist/src/private-ip.js',
    from: "import { Netmask } from 'netmask'",
    to: `function Netmask(range) {
      const [base, bits] = range.split('/')
      const prefixOf = (ip) => ip.split('.').reduce((sum, octet) => sum * 256 + Number(octet), 0) >>> (32 - bits)
      this.contains = (ip) => prefixOf(ip) === prefixOf(base)
    }`,
  },
  // Importing nanoid loads WebCrypto, which a node does not need in order to listen.
  { file: '@libp2p/memory/dist/src/listener.js', from: "import { nanoid } from 'nanoid'", to: 'const nanoid = () => crypto.randomUUID()' },
  // Any fixed order will do, and the first `localeCompare` of a process loads a collator.
  { file: '@libp2p/peer-store/dist/src/utils/to-peer-pb.js', from: 'a.localeCompare(b)', to: 'Number(a > b) - Number(a < b)' },
  {
    file: '@libp2p/peer-store/dist/src/utils/dedupe-addresses.js',
    from: 'a.multiaddr.toString().localeCompare(b.multiaddr.toString())',
    to: 'Buffer.compare(a.multiaddr.bytes, b.multiaddr.bytes)',
  },
]

/**
 * Options for rolldown. A runtime parses and links a whole module graph before it runs any of it, so the output has only syntax and imports
 * that Node 18 accepts.
 */
export const portable = {
  platform: 'node',
  transform: { target: 'node18' },
  plugins: [patchedDependencies(), threadMain(), portableChunks()],
} satisfies InputOptions

/** Output that loads quickly. `withNotices` keeps the legal comments. One character beyond Latin-1 doubles the memory that a chunk's source takes. */
export const lean = { comments: { legal: false, jsdoc: false }, charset: 'ascii' } satisfies OutputOptions

/** Stands in for the `#` of private functions while the minifier runs, because it has no option to keep their names. */
const PRIVATE = '$private$'

/**
 * Shortens the chunks with these names, since parsing them takes almost half of a node's start. Stack traces keep the names
 * of all functions, classes and methods.
 */
export function shortened(names: readonly string[]): Plugin {
  const keepNames = { function: true, class: true }
  const minify = (file: string, code: string, options: MinifyOptions): string => {
    const result = minifySync(file, code, {
      module: true,
      compress: false,
      mangle: false,
      codegen: { removeWhitespace: false, asciiOnly: true },
      ...options,
    })
    if (result.errors.length > 0) throw new Error(`${file} cannot be minified: ${result.errors[0]?.message}`)
    return result.code
  }
  return {
    name: 'shortened-chunks',
    generateBundle(_, bundle) {
      for (const chunk of Object.values(bundle)) {
        if (chunk.type !== 'chunk' || chunk.isEntry || !names.includes(chunk.name)) continue
        const lazy = withLazyClasses(chunk.fileName, chunk.code)
        const compressed = minify(chunk.fileName, lazy, { compress: { keepNames, target: portable.transform.target } })
        const functions = new Set(compressed.match(/#\w+(?=\(| = .*=>)/g))
        const mangled = minify(
          chunk.fileName,
          compressed.replaceAll(/#\w+/g, (name) => (functions.has(name) ? PRIVATE + name.slice(1) : name)),
          { mangle: { keepNames, toplevel: true } },
        )
        const dense = minify(chunk.fileName, mangled.replaceAll(PRIVATE, '#'), { codegen: { removeWhitespace: true, asciiOnly: true } })
        chunk.code = inLines(chunk.fileName, dense)
      }
    },
  }
}

/** Starts a line at each statement and class member, because Node prints the whole line of an uncaught error. */
function inLines(file: string, code: string): string {
  const starts = [0]
  const add = ({ body }: { readonly body: readonly { readonly start: number }[] }): void => body.forEach(({ start }) => starts.push(start))
  new Visitor({ Program: add, BlockStatement: add, ClassBody: add }).visit(parseSync(file, code).program)
  return starts
    .sort((a, b) => a - b)
    .map((start, i) => code.slice(start, starts[i + 1]))
    .join('\n')
}

/** Returns the source of an executable that checks the runtime before it loads `program`, a relative path. */
export function launcher(program: string): string {
  return `#!/usr/bin/env node\n${runtimeCheck('console.error(message); process.exit(1)')}\nawait import('${program}')\n`
}

/**
 * Returns code that runs `refuse`, with `message` in scope, on an older Node or Bun. Deno is exempt, because the
 * Node version that it reports says little about its features.
 */
function runtimeCheck(refuse: string): string {
  return `{
  const { bun, deno, node } = (globalThis.process || {}).versions || {}
  if (bun ? /^(0|1\\.[0-4])\\./.test(bun) : !deno && parseInt(node) < ${OLDEST_NODE}) {
    const [name, oldest] = bun ? ['Bun', '1.5'] : ['Node', '${OLDEST_NODE}']
    const message = 'mosaik needs ' + name + ' ' + oldest + ' or newer, but this is ' + name + ' ' + (bun || node) + '; upgrade ' + name
    ${refuse}
  }
}`
}

function portableChunks(): Plugin {
  return {
    name: 'portable-chunks',
    // Every chunk checks the runtime: with `sideEffects: false`, a user's bundler skips entry files and drops imports
    // that bind no name.
    intro: runtimeCheck('throw new Error(message)'),
    renderChunk(code) {
      const portableCode = code
        .replaceAll(BUILTIN_IMPORT, (_line, whole: string | undefined, names: string | undefined, module: string) =>
          [whole, names?.replaceAll(' as ', ': ')]
            .flatMap((target) => (target === undefined ? [] : [`const ${target} = globalThis.process.getBuiltinModule("${module}");`]))
            .join(' '),
        )
        .replaceAll(LAZY_BUILTIN_IMPORT, (_line, names: string, module: string, offset: number) =>
          lazyImports(names, module, `builtin$${offset}`),
        )
        // `import.meta` is empty in a CommonJS bundle.
        .replaceAll('createRequire(import.meta.url)', 'createRequire(import.meta.url ?? __filename)')
      return { code: portableCode, map: null } // No source map is needed, because every line keeps its number.
    },
  }
}

/**
 * Returns one line of code that defines the import list `names` from `module`. The module is loaded at its first use,
 * and cached in `variable`.
 */
function lazyImports(names: string, module: string, variable: string): string {
  const definitions = names.split(', ').map((each) => {
    const [name = '', local = name] = each.split(' as ')
    const exported: unknown = Reflect.get(process.getBuiltinModule(module)!, name)
    const member = `(${variable} ??= globalThis.process.getBuiltinModule("${module}")).${name}`
    const isFunction = typeof exported === 'function' && !/^[A-Z]/.test(name)
    return `const ${local} = ${isFunction ? `(...args) => ${member}(...args)` : member};`
  })
  return `let ${variable}; ${definitions.join(' ')}`
}

/** Adds the entry point of the threads of `inThreads` to a build that contains their pool. */
function threadMain(): Plugin {
  return {
    name: 'thread-main',
    moduleParsed({ id }) {
      const main = id.replace(/job-threads\.ts$/, 'thread-main.ts')
      if (main !== id) this.emitFile({ type: 'chunk', id: main, fileName: 'chunks/thread-main.js', preserveSignature: 'strict' })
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
        return code.replaceAll(from, to)
      },
    },
  }
}
