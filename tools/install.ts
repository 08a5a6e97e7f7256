/**
 * Installs layers from this clone into the project in the current directory: `node ../mosaik/tools/install.ts streams`.
 * It runs before the clone has any dependencies, so it imports only Node's modules.
 */
import { execSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, globSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

interface Manifest {
  readonly name?: string
  readonly version?: string
  readonly private?: boolean
  readonly packageManager?: string
  readonly engines?: { readonly node: string }
  readonly dependencies?: Readonly<Record<string, string>>
  readonly devDependencies?: Readonly<Record<string, string>>
  readonly optionalDependencies?: Readonly<Record<string, string>>
}

const SCOPE = '@mosaik/'
const CLONE = join(import.meta.dirname, '..')
const PROJECT = process.cwd()
const PNPM = 'npm exec --yes --package=pnpm@12 -- pnpm'
/** The directory in the clone that pnpm packs into. */
const PACKED = 'node_modules/.archives'
const OTHER_MANAGERS = {
  'pnpm-lock.yaml': 'pnpm',
  'pnpm-workspace.yaml': 'pnpm',
  'yarn.lock': 'yarn',
  'bun.lock': 'bun',
  'bun.lockb': 'bun',
}

/** The manifests of the public packages, by their names without the scope. */
const LAYERS: ReadonlyMap<string, Manifest> = new Map(
  globSync('packages/*/package.json', { cwd: CLONE })
    .toSorted()
    .map((path) => manifestIn(join(CLONE, dirname(path))))
    .filter((about) => about.private !== true)
    .map((about) => [layerOf(about.name ?? ''), about]),
)
const CHOICE = `choose from ${[...LAYERS.keys()].join(', ')}`

try {
  const words = process.argv.slice(2)
  if (words.includes('--help') || words.includes('-h'))
    console.log(`Usage: node install.ts [layer...]\nInstalls layers into the current project, and updates those that it has; ${CHOICE}`)
  else install(words)
} catch (error) {
  console.error(`mosaik: ${error instanceof Error ? error.message : String(error)}`)
  process.exitCode = 1
}

function install(words: readonly string[]): void {
  const oldest = Number(manifestIn(CLONE).engines?.node.replace('>=', ''))
  if (Number.parseInt(process.versions.node) < oldest) throw new Error(`this is Node ${process.version}; use Node ${oldest} or newer`)
  const unknown = words.find((word) => !LAYERS.has(layerOf(word)))
  if (unknown !== undefined) throw new Error(`${JSON.stringify(unknown)} is not a layer; ${CHOICE}`)
  checkProject()
  // Layers use each other's internals, so those that the project already has must come from the same commit.
  const before = installedArchives()
  const layers = withLowerLayers([...words.map(layerOf), ...before.keys()])
  if (layers.length === 0) throw new Error(`no layer is named, and ${PROJECT} has none to update; ${CHOICE}`)

  build(layers)
  if (!existsSync('package.json')) writeFileSync('package.json', `${JSON.stringify({ private: true, type: 'module' }, undefined, 2)}\n`)
  const archives = layers.map(copyArchive)
  try {
    run(PROJECT, `npm install ${archives.map((path) => `./${path}`).join(' ')}`)
  } finally {
    const used = new Set(installedArchives().values())
    for (const path of [...before.values(), ...archives]) if (!used.has(path) && path.startsWith('vendor/')) rmSync(path, { force: true })
  }
  console.log(`Installed ${layers.map((layer) => SCOPE + layer).join(', ')}.`)
  console.log('Commit the directory vendor, because package.json refers to its archives. You can delete the clone.')
}

/** Throws unless the current directory is an npm project, or is empty. */
function checkProject(): void {
  if (existsSync('tools/install.ts') && existsSync('package.json') && manifestIn(PROJECT).name === 'mosaik')
    throw new Error(`${PROJECT} is the clone; run this command in your project's directory`)
  // Without a package.json, npm would install into a project further up.
  if (!existsSync('package.json') && readdirSync('.').some((name) => !name.startsWith('.')))
    throw new Error(`${PROJECT} has no package.json; run this command in your project's directory, or run "npm init --yes" first`)
  for (let directory = PROJECT; !existsSync(join(directory, 'package-lock.json')); directory = dirname(directory)) {
    const [file, manager] = managerIn(directory)
    if (manager !== 'npm')
      throw new Error(
        `${join(directory, file)} shows that this project uses ${manager}, which would look for the lower layers in a registry; ` +
          `use the archive of the package mosaik or your own registry, as ${join(CLONE, 'docs/installing.md')} describes. ` +
          'If the project uses npm, run "npm install" first',
      )
    if (directory === dirname(directory)) return
  }
}

/** Returns the package manager of a directory, and the file that shows it. */
function managerIn(directory: string): readonly [file: string, manager: string] {
  const found = Object.entries(OTHER_MANAGERS).find(([file]) => existsSync(join(directory, file)))
  const declared = existsSync(join(directory, 'package.json')) ? manifestIn(directory).packageManager : undefined
  return found ?? ['package.json', declared?.split('@')[0] ?? 'npm']
}

/** Returns the path of the archive of each layer that the project has installed from one. */
function installedArchives(): ReadonlyMap<string, string> {
  if (!existsSync('package.json')) return new Map()
  const { dependencies, devDependencies, optionalDependencies } = manifestIn(PROJECT)
  return new Map(
    Object.entries({ ...dependencies, ...devDependencies, ...optionalDependencies }).flatMap(([name, source]) => {
      const path = /^file:(?:\.\/)?(.*\.tgz)$/.exec(source.replaceAll('\\', '/'))?.[1]
      return path !== undefined && name.startsWith(SCOPE) && LAYERS.has(layerOf(name)) ? [[layerOf(name), path]] : []
    }),
  )
}

function withLowerLayers(chosen: readonly string[]): readonly string[] {
  const layers = new Set(chosen)
  for (const layer of layers) {
    for (const name of Object.keys(LAYERS.get(layer)?.dependencies ?? {})) if (name.startsWith(SCOPE)) layers.add(layerOf(name))
    // Discovery accepts any endpoint, so it does not depend on the package that a program gets one from.
    if (layer === 'discovery') layers.add('libp2p')
  }
  return [...layers].toSorted()
}

function build(layers: readonly string[]): void {
  const filters = layers.map((layer) => `--filter=${SCOPE}${layer}`).join(' ')
  // libp2p declares the bundler, which all builds use.
  run(CLONE, `${PNPM} install --frozen-lockfile --ignore-scripts --filter=${SCOPE}libp2p ${filters}`)
  run(CLONE, `${PNPM} ${filters} run build`)
  run(CLONE, `${PNPM} ${filters} pack --pack-destination=${PACKED}`)
}

/**
 * Copies a layer's archive to the project, and returns its path there. Commits between releases share a version, so the
 * name includes a hash: npm then notices an update, and a failed one leaves the archives in use unchanged.
 */
function copyArchive(layer: string): string {
  const name = `mosaik-${layer}-${LAYERS.get(layer)?.version}`
  const bytes = readFileSync(join(CLONE, PACKED, `${name}.tgz`))
  const path = `vendor/${name}-${createHash('sha256').update(bytes).digest('hex').slice(0, 8)}.tgz`
  mkdirSync('vendor', { recursive: true })
  writeFileSync(path, bytes)
  return path
}

/** Windows runs npm only through a shell. No command contains a user's path, so nothing needs quotes. */
function run(cwd: string, command: string): void {
  try {
    execSync(command, { cwd, stdio: 'inherit' })
  } catch (cause) {
    throw new Error(`"${command}" failed in ${cwd}; fix the error that it printed, and run this command again`, { cause })
  }
}

function manifestIn(directory: string): Manifest {
  const path = join(directory, 'package.json')
  const text = readFileSync(path, 'utf8')
  try {
    return JSON.parse(text.trim()) as Manifest // trim() also removes a byte order mark
  } catch (cause) {
    throw new Error(`${path} is not valid JSON (${String(cause)}); correct it`, { cause })
  }
}

function layerOf(name: string): string {
  return name.startsWith(SCOPE) ? name.slice(SCOPE.length) : name
}
