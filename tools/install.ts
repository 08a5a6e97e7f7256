/**
 * Installs layers from this clone into the project in the current directory: `node ../mosaik/tools/install.ts streams`.
 * It runs before the clone has any dependencies, so it imports only Node's modules.
 */
import { execSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, globSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseArgs } from 'node:util'

interface Manifest {
  readonly name?: string
  readonly version?: string
  readonly private?: boolean
  readonly packageManager?: string
  readonly engines?: { readonly node: string }
  readonly dependencies?: Readonly<Record<string, string>>
  readonly devDependencies?: Readonly<Record<string, string>>
  readonly optionalDependencies?: Readonly<Record<string, string>>
  readonly peerDependencies?: Readonly<Record<string, string>>
  readonly peerDependenciesMeta?: Readonly<Record<string, object>>
}

const SCOPE = '@mosaik/'
const CLONE = join(import.meta.dirname, '..')
const PROJECT = process.cwd()
const PNPM = 'npm exec --yes --package=pnpm@12 -- pnpm'
/** The directory in the clone that pnpm packs into. */
const PACKED = 'node_modules/.archives'
/** The directory in the clone that has the archives for the project. */
const REPACKED = `${PACKED}/repacked`
/** The supported package managers, each with its command that adds packages, and the files that show that a project uses it. */
const MANAGERS = [
  { name: 'npm', add: 'npm install', files: ['package-lock.json'] },
  { name: 'pnpm', add: 'pnpm add --ignore-workspace-root-check', files: ['pnpm-lock.yaml', 'pnpm-workspace.yaml'] },
  { name: 'yarn', add: 'yarn add', files: ['yarn.lock'] },
  { name: 'bun', add: 'bun add', files: ['bun.lock', 'bun.lockb'] },
] as const
type Manager = (typeof MANAGERS)[number]

/** The manifests of the public packages, by their names without the scope. */
const LAYERS: ReadonlyMap<string, Manifest> = new Map(
  globSync('packages/*/package.json', { cwd: CLONE })
    .toSorted()
    .map((path) => manifestIn(join(CLONE, dirname(path))))
    .filter((about) => about.private !== true)
    .map((about) => [layerOf(about.name ?? ''), about]),
)
const CHOICE = `choose from ${[...LAYERS.keys()].join(', ')}`
const USAGE = `Usage: node install.ts [--with=${MANAGERS.map(({ name }) => name).join('|')}] [layer...]
Installs layers into the current project, and updates those that it has; ${CHOICE}.
--with names the package manager. The default is the one that the project uses, or else npm.`

try {
  const options = { with: { type: 'string' }, help: { type: 'boolean', short: 'h' } } as const
  const { values, positionals } = parseArgs({ options, allowPositionals: true })
  if (values.help === true) console.log(USAGE)
  else install(positionals, values.with)
} catch (error) {
  console.error(`mosaik: ${error instanceof Error ? error.message : String(error)}`)
  process.exitCode = 1
}

function install(words: readonly string[], managerName: string | undefined): void {
  const oldest = Number(manifestIn(CLONE).engines?.node.replace('>=', ''))
  if (Number.parseInt(process.versions.node) < oldest) throw new Error(`this is Node ${process.version}; use Node ${oldest} or newer`)
  const unknown = words.find((word) => !LAYERS.has(layerOf(word)))
  if (unknown !== undefined) throw new Error(`${JSON.stringify(unknown)} is not a layer; ${CHOICE}`)
  checkProject()
  // Layers use each other's internals, so those that the project already has must come from the same commit.
  const before = installedArchives()
  const layers = withLowerLayers([...words.map(layerOf), ...before.keys()])
  if (layers.length === 0) throw new Error(`no layer is named, and ${PROJECT} has none to update; ${CHOICE}`)
  const manager = managerNamed(managerName ?? managerOfProject())
  checkInstalled(manager)

  build(layers)
  repack(layers)
  if (!existsSync('package.json')) createProject(manager)
  const archives = layers.map(copyArchive)
  try {
    run(PROJECT, `${manager.add} ${layers.map((layer, i) => `${SCOPE}${layer}@file:./${archives[i]}`).join(' ')}`)
  } finally {
    const used = new Set(installedArchives().values())
    for (const path of [...before.values(), ...archives]) if (!used.has(path) && path.startsWith('vendor/')) rmSync(path, { force: true })
  }
  console.log(`Installed ${layers.map((layer) => SCOPE + layer).join(', ')}.`)
  console.log('Commit the directory vendor, because package.json refers to its archives. You can delete the clone.')
}

/** Throws unless the current directory is a project, or is empty. */
function checkProject(): void {
  if (existsSync('tools/install.ts') && existsSync('package.json') && manifestIn(PROJECT).name === 'mosaik')
    throw new Error(`${PROJECT} is the clone; run this command in your project's directory`)
  // Without a package.json, a package manager would install into a project further up.
  if (!existsSync('package.json') && readdirSync('.').some((name) => !name.startsWith('.')))
    throw new Error(`${PROJECT} has no package.json; run this command in your project's directory, or run "npm init --yes" first`)
}

/** Returns the name of the package manager that the project uses, or the workspace around it. The default is npm. */
function managerOfProject(): string {
  for (let directory = PROJECT; ; directory = dirname(directory)) {
    const declared = existsSync(join(directory, 'package.json')) ? manifestIn(directory).packageManager?.split('@')[0] : undefined
    const found = declared ?? MANAGERS.find(({ files }) => files.some((file) => existsSync(join(directory, file))))?.name
    if (found !== undefined) return found
    if (directory === dirname(directory)) return 'npm'
  }
}

function managerNamed(name: string): Manager {
  const manager = MANAGERS.find((each) => each.name === name)
  if (manager !== undefined) return manager
  const choice = MANAGERS.map((each) => `--with=${each.name}`).join(', ')
  throw new Error(`${JSON.stringify(name)} is not a supported package manager; pass one of ${choice}`)
}

/** Throws unless the package manager runs, so that a missing one is noticed before the build. */
function checkInstalled({ name }: Manager): void {
  try {
    execSync(`${name} --version`, { stdio: ['inherit', 'ignore', 'inherit'] })
  } catch (cause) {
    throw new Error(`"${name} --version" failed; install ${name}, or choose another package manager with --with`, { cause })
  }
}

function createProject({ name }: Manager): void {
  writeFileSync('package.json', `${JSON.stringify({ private: true, type: 'module' }, undefined, 2)}\n`)
  // By default, Yarn 2 and newer write no node_modules, so that `node main.ts` would not find the layers.
  if (name === 'yarn' && !existsSync('.yarnrc.yml')) writeFileSync('.yarnrc.yml', 'nodeLinker: node-modules\n')
}

/** Returns the path of the archive of each layer that the project has installed from one. */
function installedArchives(): ReadonlyMap<string, string> {
  if (!existsSync('package.json')) return new Map()
  const { dependencies, devDependencies, optionalDependencies } = manifestIn(PROJECT)
  return new Map(
    Object.entries({ ...dependencies, ...devDependencies, ...optionalDependencies }).flatMap(([name, source]) => {
      const path = /^(?:file:(?:\.\/)?|\.\/)(.*\.tgz)$/.exec(source.replaceAll('\\', '/'))?.[1]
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
 * Packs the layers again, with their lower layers as optional peer dependencies. pnpm, Yarn and Bun look for an ordinary
 * dependency in the registry, even if the project has it. They take an optional peer only from the project.
 */
function repack(layers: readonly string[]): void {
  const target = join(CLONE, REPACKED)
  rmSync(target, { recursive: true, force: true })
  for (const layer of layers) {
    const directory = join(target, layer)
    mkdirSync(directory, { recursive: true })
    run(directory, `tar -xzf ../../${archiveName(layer)}.tgz --strip-components=1`)
    writeFileSync(join(directory, 'package.json'), JSON.stringify(withLayersAsPeers(manifestIn(directory)), undefined, 2))
  }
  run(target, `npm pack --ignore-scripts --loglevel=error ${layers.map((layer) => `./${layer}`).join(' ')}`)
}

function withLayersAsPeers(manifest: Manifest): Manifest {
  const dependencies = { ...manifest.dependencies }
  const peerDependencies = { ...manifest.peerDependencies }
  const peerDependenciesMeta = { ...manifest.peerDependenciesMeta }
  for (const [name, range] of Object.entries(dependencies)) {
    if (!name.startsWith(SCOPE)) continue
    delete dependencies[name]
    peerDependencies[name] = range
    peerDependenciesMeta[name] = { optional: true }
  }
  return { ...manifest, dependencies, peerDependencies, peerDependenciesMeta }
}

function archiveName(layer: string): string {
  return `mosaik-${layer}-${LAYERS.get(layer)?.version}`
}

/**
 * Copies a layer's archive to the project, and returns its path there. Commits between releases share a version, so the
 * name includes a hash: the package manager then notices an update, and a failed one leaves the archives in use unchanged.
 */
function copyArchive(layer: string): string {
  const name = archiveName(layer)
  const bytes = readFileSync(join(CLONE, REPACKED, `${name}.tgz`))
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
