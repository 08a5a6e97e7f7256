import { globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build, type Plugin } from 'rolldown'
import { dts } from 'rolldown-plugin-dts'
import type { Manifest } from '../test/workspace.ts'

const HEAD = '// Written by `tools/released/main.ts`: the declarations of the newest release, with a namespace for each entry point.\n'

/** Returns the source file of each entry point of the published packages, by names such as `@mosaik/core/jwt`. */
function entryPointsOf(root: string): ReadonlyMap<string, string> {
  const sources = new Map<string, string>()
  for (const path of globSync(join(root, 'packages/*/package.json')).toSorted()) {
    const about = JSON.parse(readFileSync(path, 'utf8')) as Manifest
    if (about.private === true) continue
    for (const [entryPoint, to] of Object.entries(about.exports ?? {})) {
      if (typeof to !== 'string') sources.set(about.name + entryPoint.slice(1), join(path, '..', to['@mosaik/source'] ?? ''))
    }
  }
  return sources
}

/** Returns a module that exports each public entry point as a namespace: `core_jwt` for `@mosaik/core/jwt`. */
export function publicModule(root: string): string {
  return [...entryPointsOf(root)]
    .filter(([name]) => !name.endsWith('/internal'))
    .map(([name, source]) => `export * as ${name.replace('@mosaik/', '').replaceAll(/\W/g, '_')} from ${JSON.stringify(source)}\n`)
    .join('')
}

/** Only members can be left out as internal. A function that an entry point exports is recorded despite that tag. */
const keepExports: Plugin = {
  name: 'keep exports',
  transform: { order: 'pre', handler: (code) => code.replaceAll(/@internal(?=(?:(?!\*\/)[^])*\*\/\nexport )/g, '') },
}

/** Release 0.7.0 has exported these as internal names. Their declarations may change, so the record leaves them out. */
export const UNRECORDED: readonly string[] = [
  'ClientGroups',
  'GroupClient',
  'FeedClient',
  'FeedSink',
  'FeedSource',
  'FeedSubscription',
  'CLIENT_PROTOCOL',
]

const omitUnrecorded: Plugin = {
  name: 'omit unrecorded',
  transform: {
    order: 'pre',
    handler: (code) => code.replaceAll(/\/\*\* @deprecated \*\/ (\w+),?/g, (all, name: string) => (UNRECORDED.includes(name) ? '' : all)),
  },
}

/** Removes from each `Pick` the members that are no longer declared, because they are internal. */
function withoutInternalPicks(code: string): string {
  return code.replaceAll(/(?<=\bPick<(\w+), )"\w+"(?: \| "\w+")+/g, (keys, type: string) => {
    // Another type may have a member of the same name, so an interface that inherits no named members is searched alone.
    const members = new RegExp(`^interface ${type} (?:extends AsyncDisposable )?\\{[^]*?^\\}`, 'm').exec(code)?.[0] ?? code
    const isDeclared = (quoted: string): boolean => new RegExp(`\\b${quoted.slice(1, -1)}[?(:<]`).test(members)
    return keys.split(' | ').filter(isDeclared).join(' | ')
  })
}

/** Bundles the declarations of {@link publicModule}, one on each line, without comments and members tagged as internal. */
export async function declarationsOf(root: string): Promise<string> {
  const input = join(root, 'public.ts')
  writeFileSync(input, publicModule(root))
  try {
    const { output } = await build({
      input,
      cwd: root,
      write: false,
      resolve: { conditionNames: ['@mosaik/source'] },
      external: /^(?!@mosaik\/)[@a-z]/,
      plugins: [keepExports, omitUnrecorded, dts({ cwd: root, generator: 'oxc', dtsOnly: true, compilerOptions: { stripInternal: true } })],
    })
    const bare = output[0].code.replaceAll(/\/\*\*[^]*?\*\/|^\/\/.*/gm, '')
    return (
      HEAD +
      withoutInternalPicks(bare)
        .replaceAll(/\s*\n/g, '\n')
        .replaceAll(/\n(?: +|(?=[}\]]))/g, ' ')
        .trimStart()
    )
  } finally {
    rmSync(input)
  }
}
