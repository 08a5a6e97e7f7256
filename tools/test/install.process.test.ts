import { execFile } from 'node:child_process'
import {
  appendFileSync,
  chmodSync,
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { sized, TIME_FACTOR } from './time.ts'
import { createProjects } from '../projects.ts'
import type { Project } from '../projects.ts'
import { declarationFaults } from './declarations.ts'
import { deadLinks } from './links.ts'
import { blocks } from './markdown.ts'
import { startRegistry } from './registry.ts'
import { describeToolchains } from './toolchains.ts'
import { manifest, root } from './workspace.ts'

// The children load the installed package, also in other runtimes.
process.env.NODE_OPTIONS = '--conditions=@mosaik/bundled'

// The setup takes two installs and a build. `pnpm check:install` tries other package managers, Node versions and strict
// types.
vi.setConfig({ testTimeout: 60_000 * TIME_FACTOR, hookTimeout: 300_000 * TIME_FACTOR })

const run = promisify(execFile)
const projects = createProjects()
const fromGit = projects.create('from-git')
const fromArchive = projects.create('from-archive')
let repository: string

beforeAll(async () => {
  repository = await projects.repository()
  await fromGit.run('npm', 'install', '--allow-git=root', repository)
  await fromGit.run('npm', 'pack', './node_modules/mosaik', '--ignore-scripts')
  await fromArchive.run('npm', 'install', `../from-git/mosaik-${manifest('.').version}.tgz`)
})
afterAll(() => projects[Symbol.dispose]())

it('says which Node it needs before it builds anything', async () => {
  const clone = projects.create('clone')
  writeFileSync(join(clone.path, 'package.json'), '{ "engines": { "node": ">=99" } }')
  const prepared = run(process.execPath, [join(root, 'tools/build/prepare.js')], { cwd: clone.path, env: { _PACOTE_NO_PREPARE_: '1' } })
  await expect(prepared).rejects.toMatchObject({ code: 1, stderr: `mosaik needs Node 99 or newer; this is ${process.version}\n` })
})

it('the repository installs from git and from a packed archive, and runs examples/first.ts', async () => {
  await Promise.all([fromGit.runFirst(), fromArchive.runFirst()])
})

// This test and that of a registry install everything once more, so only the campaign runs them.
it(
  'an install from git without scripts fails as docs/installing.md quotes',
  { tags: ['campaign'], timeout: 300_000 * TIME_FACTOR },
  async () => {
    const project = projects.create('no-scripts')
    await project.run('npm', 'install', '--allow-git=root', '--ignore-scripts', repository)
    const { code } = blocks.find((block) => block.page === 'docs/installing.md' && block.code.includes('ERR_MODULE_NOT_FOUND'))
    await expect(project.runFirst()).rejects.toThrow(code.trim().replaceAll('…', realpathSync(project.path)))
  },
)

/** The other package managers, each with the npm package that has its executable. */
const MANAGERS = [
  ['pnpm', 'pnpm@12'],
  ['yarn', '@yarnpkg/cli-dist@4'],
  ['yarn', 'yarn@1'],
  ['bun', 'bun@1'],
]

describe('one layer alone', () => {
  const STREAMS = ['core', 'discovery', 'libp2p', 'streams']
  const clone = join(projects.path, 'my projects/mosaik')
  const released = join(projects.path, 'released')
  const [project, older] = ['new', 'older'].map((name) => projects.create(`my projects/${name}`))
  const commandsWith = (text: string): string => blocks.find(({ page, code }) => page === 'docs/installing.md' && code.includes(text)).code
  const expectStreams = async (each: Project, layers = STREAMS): Promise<void> => {
    expect(readdirSync(join(each.path, 'node_modules/@mosaik')).toSorted()).toEqual(layers)
    writeFileSync(join(each.path, 'main.ts'), blocks.find(({ page }) => page === 'packages/streams/README.md').code)
    expect(await each.run('node', 'main.ts')).toBe('attic 34\n')
  }

  beforeAll(async () => {
    rmSync(join(project.path, 'package.json'))
    await project.run('sh', '-ec', commandsWith('install.ts').replace('<URL of this repository>', repository.replace('git+', '')))
    // These are the archives as a release has them. Those in `vendor` do not install their lower layers.
    cpSync(join(clone, 'node_modules/.archives'), released, { recursive: true, filter: (path) => !path.endsWith('repacked') })
  })

  it('the commands of docs/installing.md install @mosaik/streams without Raft, and the program of its README runs', async () => {
    await expectStreams(project)
    const kibOf = async (each) => parseInt(await each.run('du', '-sk', 'node_modules'))
    expect(await kibOf(project)).toBeLessThan(await kibOf(fromArchive))
  })

  it('the declarations of the layers compile together, and have no internal member', () => {
    expect(declarationFaults(join(project.path, 'node_modules/@mosaik/*'))).toEqual([])
  })

  // Each run of the installer builds the layers, so CI tries only pnpm, and only the first run.
  it.each(sized(MANAGERS.slice(0, 1), MANAGERS))(
    '%s (%s) installs the layers of a service into an empty directory, and a later run keeps to it',
    { timeout: 300_000 * TIME_FACTOR },
    async (manager, source) => {
      const name = source.replaceAll(/\W/g, '')
      const tools = projects.create(name)
      await tools.run('npm', 'install', source)
      const service = projects.create(`my projects/${name}`)
      rmSync(join(service.path, 'package.json'))
      const shell = (line) => service.run('sh', '-ec', `PATH="${tools.path}/node_modules/.bin:$PATH"\n${line}`)

      await shell(commandsWith('--with=pnpm').replace('--with=pnpm', `--with=${manager}`))
      const layers = [...STREAMS, 'inspect', 'runtime'].toSorted()
      await expectStreams(service, layers)
      expect(await service.run('node', '--print', "typeof require('@mosaik/runtime').createNode")).toBe('function\n')
      if (sized(false, true)) {
        await shell('node ../mosaik/tools/install.ts functions')
        await expectStreams(service, [...layers, 'functions'].toSorted())
        expect(readdirSync(join(service.path, 'vendor'))).toHaveLength(layers.length + 1)
      }
      expect(readdirSync(service.path).filter((file) => file.includes('lock'))).toEqual([expect.stringContaining(manager)])
    },
  )

  it('a later run adds and updates layers, and npm ci needs no clone', async () => {
    // Release 0.10.0 has described these steps instead of the installer.
    const steps = `npx -y pnpm@12 --dir ../mosaik install
      npx -y pnpm@12 --dir ../mosaik --filter=@mosaik/streams... build
      npx -y pnpm@12 --dir ../mosaik --filter=@mosaik/streams... pack --pack-destination="$PWD/vendor"
      npm install ./vendor/*.tgz`
    // Those steps build the layers once more, so CI starts from a copy of the project that the installer has made.
    if (sized(false, true)) await older.run('sh', '-ec', steps)
    else cpSync(project.path, older.path, { recursive: true, verbatimSymlinks: true })
    await expectStreams(older)

    appendFileSync(join(clone, 'packages/streams/src/index.ts'), 'export const isUpdated: boolean = true\n')
    await older.run('node', '../mosaik/tools/install.ts', '@mosaik/functions')
    expect(readdirSync(join(older.path, 'vendor'))).toHaveLength(5)

    rmSync(clone, { recursive: true })
    const colleague = projects.create('colleague')
    for (const name of ['package.json', 'package-lock.json', 'vendor']) renameSync(join(older.path, name), join(colleague.path, name))
    await colleague.run('npm', 'ci')
    await expectStreams(colleague, [...STREAMS, 'functions'].toSorted())
    expect(await colleague.run('node', '--print', "require('@mosaik/streams').isUpdated + ''")).toBe('true\n')
  })

  it('npm publishes an archive only to a registry that is named, from which the layers install', { tags: ['campaign'] }, async () => {
    await using registry = await startRegistry()
    const publisher = projects.create('publisher')
    cpSync(released, join(publisher.path, 'release'), { recursive: true })
    const archive = `mosaik-${manifest('.').version}.tgz`
    cpSync(join(fromGit.path, archive), join(publisher.path, 'release', archive))
    // The registry is also npm's default, so that a missing guard publishes nowhere else.
    const shell = (line: string) => run('sh', ['-ec', line], { cwd: publisher.path, env: registry.environment(publisher.path) })

    for (const name of [archive, 'mosaik-core-*.tgz'])
      await expect(shell(`npm publish ./release/${name}`)).rejects.toThrow('none://name-your-registry-with--registry')
    expect(registry.published()).toEqual([])

    await shell(commandsWith('npm publish').split('\n')[1].replace('<URL of your registry>', registry.url))
    expect(registry.published().toSorted()).toEqual([...STREAMS.map((name) => `@mosaik/${name}`), 'mosaik'])

    const user = projects.create('from-registry')
    writeFileSync(join(user.path, '.npmrc'), `@mosaik:registry=${registry.url}`)
    await user.run('sh', '-ec', commandsWith('npm install @mosaik/streams'))
    await expectStreams(user)
  })

  it.each([
    ['a mistyped layer', ['stream'], {}, /^mosaik: "stream" is not a layer; choose from adapters, .* streams, /],
    ['no layer', [], {}, /no layer is named, and .* has none to update; choose from /],
    ['files without a package.json', ['streams'], { 'app/main.ts': '' }, /app has no package.json; .*npm init/],
    ['a damaged package.json', ['streams'], { 'app/package.json': '{' }, /package.json is not valid JSON/],
    ['an unknown package manager', ['--with=cargo', 'streams'], {}, /"cargo" is not a supported package manager; pass one of --with=npm/],
    ['a workspace of another manager', ['streams'], { 'package.json': '{ "packageManager": "vlt@1.0.0" }' }, /"vlt" is not a supported/],
    ['the clone', ['streams'], { 'app/package.json': '{ "name": "mosaik" }', 'app/tools/install.ts': '' }, /is the clone/],
  ])('the installer refuses %s, and changes nothing', async (name, words, files, message) => {
    const directory = join(projects.path, name)
    for (const path of ['app/.keep', ...Object.keys(files)]) {
      mkdirSync(dirname(join(directory, path)), { recursive: true })
      writeFileSync(join(directory, path), files[path] ?? '')
    }
    const before = readdirSync(directory, { recursive: true })
    const installed = run(process.execPath, [join(root, 'tools/install.ts'), ...words], { cwd: join(directory, 'app') })
    await expect(installed).rejects.toMatchObject({ code: 1, stdout: '', stderr: expect.stringMatching(message) })
    expect(readdirSync(directory, { recursive: true })).toEqual(before)
  })
})

it('a stack trace leads to code with its names, below the name of its source file', async () => {
  const stack = await fromArchive.run('node', '--eval', "try { require('mosaik').groupKey('') } catch (error) { console.log(error.stack) }")
  const [, url, line] = /\bgroupKey \((.*):(\d+):\d+\)/.exec(stack)
  const lines = readFileSync(new URL(url), 'utf8').split('\n').slice(0, Number(line))
  expect(lines.at(-1)).toContain('uniqueId(checkSecret(secret))')
  expect(lines.findLast((each) => each.startsWith('// '))).toBe('// packages/raft/src/group-key.ts')
})

it.each([0o700, 0o777])('an executable caches its compiled code only where no other user can write: mode %d', async (mode) => {
  const home = projects.create(`cache-${mode}`).path
  mkdirSync(join(home, 'mosaik'))
  chmodSync(join(home, 'mosaik'), mode)
  await run(process.execPath, [join(fromArchive.path, 'node_modules/.bin/mosaik'), '--version'], { env: { XDG_CACHE_HOME: home } })
  expect(readdirSync(join(home, 'mosaik'))).toHaveLength(mode === 0o700 ? 1 : 0)
})

it.each([
  ['git', fromGit],
  ['an archive', fromArchive],
])('the links and pictures of the manual that is installed from %s lead to installed files and headings', (_, project) => {
  const installed = join(project.path, 'node_modules/mosaik')
  const forUsers = readdirSync(join(root, 'docs')).filter((name) => name !== 'ARCHITECTURE.md')
  expect(readdirSync(join(installed, 'docs'))).toEqual(forUsers)
  expect(deadLinks(installed)).toEqual([])
})

it('the executables load their programs', async () => {
  expect(await fromArchive.run('node_modules/.bin/mosaik', '--version')).toBe(`${manifest('.').version}\n`)
})

it('the package has the copyright notices that its dependencies give only in their sources', () => {
  const licences = readFileSync(join(fromArchive.path, 'node_modules/mosaik/dist/THIRD-PARTY-LICENSES.txt'), 'utf8').split('\nName: ')
  const of = (name: string): string | undefined => licences.find((entry) => entry.startsWith(`${name}\n`))
  expect(of('xz-decompress')).toMatch(/xzwasm \(c\) .*\n.*\n.* walloc \(c\) /)
  expect(of('multiformats')).toMatch(/Copyright \(c\) 2018 base-x contributors\n.*\n.* MIT software license/)
})

it('the packed package runs jobs in threads', async () => {
  writeFileSync(join(fromArchive.path, 'double.mjs'), 'export default ({ data }) => 2 * data')
  const program = `
    import { createNetwork, defineWorkQueue, inThreads } from 'mosaik'
    await using network = await createNetwork('threads', { listen: [] })
    const jobs = network.collections.writer(defineWorkQueue('jobs', {}, { consensus: 'fast' }))
    jobs.work(inThreads(new URL('./double.mjs', import.meta.url)))
    console.log(String(await jobs.result((await jobs.add(21)).id)))`
  writeFileSync(join(fromArchive.path, 'threads.mjs'), program)
  expect(await fromArchive.run('node', 'threads.mjs')).toBe('42\n')
})

it('each adapter loads with only its own library, by import and by require', async () => {
  const project = projects.create('adapters')
  cpSync(join(fromArchive.path, 'node_modules/mosaik'), join(project.path, 'node_modules/mosaik'), { recursive: true })
  const libraries = {
    'socket.io': 'socket.io-adapter',
    'rate-limiter-flexible': 'rate-limiter-flexible',
    'graphql-subscriptions': 'graphql-subscriptions',
  }
  for (const entry of ['bullmq', 'session', 'keyv', 'outbox', 'unstorage', 'rate-limit', ...Object.keys(libraries)]) {
    const library = `node_modules/${libraries[entry]}`
    if (entry in libraries) symlinkSync(realpathSync(join(root, library)), join(project.path, library))
    const load = `const entry = 'mosaik/adapters/${entry}', required = require(entry)
      import(entry).then((imported) => console.log(imported === required && typeof Object.values(imported)[0]))`
    expect(await project.run('node', '--input-type=commonjs', '--eval', load), entry).toBe('function\n')
    rmSync(join(project.path, library), { force: true })
  }
})

it.each(['functions', 'coordination'])('a program that uses every declaration of %s compiles against the packed package', async (name) => {
  fromArchive.copyProgram(join(root, `tools/consumer/${name}.ts`))
  const types = { types: ['node'], typeRoots: [join(root, 'node_modules/@types')] }
  const compilerOptions = { ...types, module: 'nodenext', target: 'esnext', strict: true, noEmit: true, skipLibCheck: false }
  writeFileSync(join(fromArchive.path, `${name}.json`), JSON.stringify({ compilerOptions, files: [`${name}.ts`] }))
  expect(await fromArchive.run(join(root, 'node_modules/.bin/tsc'), '--project', `${name}.json`)).toBe('')
})

it('the declarations of the packed package compile, and have no internal member', () => {
  expect(declarationFaults(join(fromArchive.path, 'node_modules/mosaik'))).toEqual([])
})

describeToolchains(projects, fromArchive, sized('documented', 'all'))
