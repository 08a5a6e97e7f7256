/** Tests of the installed package with other runtimes, bundlers and test runners, which tools/toolchains.sh installs. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import about from '../../package.json' with { type: 'json' }
import { checkPlatform } from '../platforms/check.ts'
import { BUN } from '../platforms/platforms.ts'
import type { Project, Projects } from '../projects.ts'
import { COMMANDS } from './commands.ts'
import { blocks } from './markdown.ts'
import { canRun } from './prerequisite.ts'
import { TIME_FACTOR } from './time.ts'
import { root } from './workspace.ts'

const TOOLS = join(root, 'node_modules/.cache/toolchains/node_modules')
const BINS = { deno: '@deno/linux-x64-glibc/deno', esbuild: 'esbuild/bin/esbuild', jest: 'jest/bin/jest.js' }

const IMPORTS = `import { createNetwork, defineMap } from 'mosaik'`
/**
 * Source code in which two nodes, real or simulated, share a Map. The second dials only the addresses that contain
 * `part`.
 */
const SHARE = `
async function share(createNode, part = '') {
  const Prices = defineMap('prices', undefined, { consensus: 'fast' })
  const alice = await createNode('toolchains')
  const { addresses } = alice.local
  const bob = await createNode('toolchains', { discovery: { bootstrap: addresses.filter((address) => address.includes(part)) } })
  const prices = bob.collections.reader(Prices)
  const { version } = await alice.collections.writer(Prices).insert('ETH', { cents: [3200] })
  await prices.when.reaches(version)
  const price = prices.get('ETH')
  await Promise.all([alice.close(), bob.close()])
  return { price, transports: ['quic', 'tls'].filter((name) => addresses.some((address) => address.includes('/' + name))) }
}`
const MAIN = `${IMPORTS}${SHARE}
share(createNetwork, '/127.0.0.1/').then(({ price, transports }) => console.log(price.cents + ' ' + transports))`

/** Defines the tests of all tools, or of those that the docs' code blocks use. `project` has `mosaik` by the time they run. */
export function describeToolchains(projects: Projects, project: Project, which: 'documented' | 'all'): void {
  if (!canRun('toolchains', existsSync(TOOLS) ? undefined : 'other runtimes and bundlers; run tools/toolchains.sh on Linux x64')) return
  describe('toolchains', () => {
    beforeAll(() => {
      for (const [name, path] of Object.entries(BINS)) symlinkSync(join(TOOLS, path), join(project.path, 'node_modules/.bin', name))
    })
    itBundles(projects, project)
    itRunsOnDeno(project)
    // Only the campaign restarts whole groups on Bun, which takes most of the check's time.
    const bun = which === 'all' ? BUN : { ...BUN, without: ['sqlite', 'restart'] }
    it('Bun passes the platform check', async () => void (await checkPlatform(bun, project)))
    itRunsInJest(project)
    itRunsInJestWithSetup(projects, project, which === 'all' ? ['jest-29', 'jest'] : ['jest-29'])
    itReloads(project)
    if (which === 'documented') return
    if (!canRun('more toolchains', existsSync(join(TOOLS, 'node-18')) ? undefined : 'run tools/toolchains.sh --campaign')) return
    itRefusesRuntimes(project)
    itRestarts(project)
  })
}

function itBundles(projects: Projects, project: Project): void {
  it('webpack: a bundle that was built elsewhere finds QUIC beside itself', async () => {
    const build = projects.create('webpack')
    cpSync(join(project.path, 'node_modules/mosaik'), join(build.path, 'node_modules/mosaik'), { recursive: true })
    write(build, 'main.mjs', MAIN)
    const options = {
      mode: 'none',
      target: 'node',
      entry: './main.mjs',
      output: { path: join(project.path, 'out'), filename: '[name].cjs' },
    }
    await build.run('node', '--eval', `require('${TOOLS}/webpack')(${JSON.stringify(options)}, () => {})`)
    expect(await project.run('node', 'out/main.cjs')).toBe('3200 quic,tls\n')
  })

  it('@vercel/nft traces the scripts of threads', async () => {
    write(project, 'traced.mjs', IMPORTS)
    const trace = `require('${TOOLS}/@vercel/nft').nodeFileTrace(['traced.mjs']).then(({ fileList }) => console.log([...fileList].sort().join()))`
    expect(await project.run('node', '--eval', trace)).toMatch(/pool-thread\.cjs.*thread-main\.js/)
  })

  it.each([
    ['main.cjs', ''],
    ['main.mjs', '--format=esm --outfile=main.mjs'],
  ])('esbuild: %s runs beside node_modules with QUIC, and elsewhere with a warning', async (bundle, flags) => {
    write(project, 'main.ts', MAIN)
    expect(await runDocumented(project, 'npx esbuild', `${flags} --log-level=warning`)).not.toMatch(/\[WARNING]/)
    expect(await project.run('node', bundle)).toBe('3200 quic,tls\n')

    const elsewhere = projects.create('elsewhere')
    cpSync(join(project.path, bundle), join(elsewhere.path, bundle))
    expect(await elsewhere.run('node', bundle)).toMatch(/^3200 tls\n(?:.*listening without QUIC: .*@chainsafe\/libp2p-quic-.*\n){2}$/)
    // Only UPnP would load the code that read this file, so the test searches the bundle's text instead.
    expect(readFileSync(join(project.path, bundle), 'utf8').includes('../../package.json')).toBe(false)
    await expect(project.run(join(TOOLS, 'node-22/bin/node'), bundle)).rejects.toThrow('Error: mosaik needs Node 26 or newer')
  })
}

function itRefusesRuntimes(project: Project): void {
  const entries = Object.keys(about.exports)
    .filter((entry) => !entry.endsWith('.json'))
    .map((entry) => join('mosaik', entry))

  describe.each([
    ['node-18/bin/node', ['import'], 'Node 26', 'Node 18.20.8; upgrade Node'], // Node 18 cannot require() an ES module.
    ['node-22/bin/node', ['import', 'require'], 'Node 26', 'Node 22.24.0; upgrade Node'],
    ['bun-old/bin/bun', ['import', 'require'], 'Bun 1.5', 'Bun 1.3.0; upgrade Bun'],
  ])('%s', (path, loaders, oldest, found) => {
    const runtime = join(TOOLS, path)
    const sentence = `mosaik needs ${oldest} or newer, but this is ${found}\n`

    it.each(loaders)('%s of every entry names the cause', async (loader) => {
      const loads = entries.map((entry) => `try { await ${loader}('${entry}') } catch (error) { console.log(error.message) }`)
      write(project, 'load.cjs', `(async () => {\n${loads.join('\n')}\n})()`)
      expect(await project.run(runtime, 'load.cjs')).toBe(sentence.repeat(entries.length))
    })

    it('every program prints only the cause', async () => {
      for (const program of Object.keys(about.bin)) {
        const ended = project.run(runtime, `node_modules/.bin/${program}`, '--help')
        await expect(ended).rejects.toMatchObject({ cause: { code: 1, stdout: '', stderr: sentence } })
      }
    })
  })
}

function itRunsOnDeno(project: Project): void {
  it('Deno: two nodes share a Map over QUIC and over TLS, and the process exits', async () => {
    const each = `console.log(String((await share((name, options) => createNetwork(name, { ...options, listen: [listen] }))).price.cents))`
    write(project, 'main.ts', `${MAIN}\nfor (const listen of ['/ip4/127.0.0.1/udp/0/quic-v1', '/ip4/127.0.0.1/tcp/0/tls']) ${each}`)
    const printed = await runDocumented(project, 'deno run')
    expect(printed.trim().split('\n').toSorted()).toEqual(['3200', '3200', '3200 quic,tls'])
  })

  it('Deno: a dial over TLS succeeds although the event loop is blocked for longer than a near host may take', async () => {
    const program = `
      import { subscribe } from 'node:diagnostics_channel'
      import { createEndpoint } from 'mosaik/libp2p'
      await using alice = await createEndpoint('busy', { listen: ['/ip4/127.0.0.1/tcp/0/tls'] })
      await using bob = await createEndpoint('busy', { listen: [] })
      const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400) && console.log('blocked')
      subscribe('net.client.socket', () => queueMicrotask(block))
      console.log(String((await bob.connect(alice.addresses[0])) === alice.id))`
    write(project, 'main.ts', program)
    expect(await runDocumented(project, 'deno run')).toBe('blocked\ntrue\n')
  })

  it('Deno: SQLite refuses a text that it would cut, and iterate() throws the error of its statement', async () => {
    const program = `
      import { sqliteMachine } from 'mosaik/sqlite'
      import { openTestSql } from 'mosaik/sqlite/testing'
      console.log(await openTestSql().execute('SELECT ?', [String.fromCharCode(97, 0, 98)]).catch(({ name }) => name))
      const read = (db, sql) => [...db.prepare(sql).iterate()].length
      const machine = sqliteMachine({ name: 'rows', apply: read, query: read })
      machine.recover(Deno.makeTempDirSync({ dir: '.', prefix: 'data-' }))
      console.log(machine.query('VALUES (1), (2)'), machine.apply("SELECT json('1') UNION ALL SELECT json('{')", {}).message)
      machine.close()`
    write(project, 'main.ts', program)
    expect(await runDocumented(project, 'deno run')).toMatch(/^RangeError\n.*2.* malformed JSON\n$/)
  })

  it('Deno: with --allow-all, SQLite converts an imported file, and refuses a backup with a flipped bit', async () => {
    const program = `
      import { globSync, readFileSync, writeFileSync } from 'node:fs'
      import { DatabaseSync } from 'node:sqlite'
      import { createNetwork, groupKey } from 'mosaik'
      import { openSql } from 'mosaik/sqlite'
      const dataDir = Deno.makeTempDirSync({ dir: '.', prefix: 'data-' })
      const db = new DatabaseSync(dataDir + '/plain.db')
      db.exec("CREATE TABLE t (v); INSERT INTO t (rowid, v) VALUES (5, 'owes 100'), (9, zeroblob(3000000))")
      db.close()
      await using network = await createNetwork('pages', { listen: [], dataDir, logger: false })
      const sql = openSql(network, { key: groupKey('pages'), restore: { from: dataDir + '/plain.db' } })
      const value = async (query) => (await sql.execute(query)).rows[0][0]
      const backUp = () => sql.group.backup({ to: dataDir + '/backup.db' }).then(() => 'saved', ({ message }) => message)
      do await sql.execute('INSERT INTO t VALUES (1)').then(backUp)
      while (!(await value('SELECT sums FROM _mosaik')).includes('pages'))
      console.log(sql.group.level + ' ' + (await value('SELECT min(rowid) FROM t')), await backUp())
      const [path] = globSync(dataDir + '/groups/*/state/*.db')
      const bytes = readFileSync(path)
      bytes[bytes.indexOf('owes 100') + 5] ^= 8
      writeFileSync(path, bytes)
      console.log(await backUp())`
    write(project, 'main.ts', program)
    const printed = await project.run('sh', '-c', 'DENO_NO_UPDATE_CHECK=1 node_modules/.bin/deno run --allow-all main.ts')
    expect(printed).toMatch(/^7 5 saved\n.*has pages that this database has not written/)
  })
}

const JEST_FLAGS = `--runInBand --no-cache --no-watchman --testTimeout=${30_000 * TIME_FACTOR}`
const JEST_TESTS = `${SHARE}
test('real nodes', async () => expect((await share(createNetwork, '/127.0.0.1/')).price).toStrictEqual({ cents: [3200] }))
test('simulated nodes', async () => {
  const world = simWorld({ seed: 1 })
  expect((await world.run(() => share((name, options) => world.node(name, options)))).price).toStrictEqual({ cents: [3200] })
  await world.close()
})`
const REQUIRES = `const { createNetwork, defineMap } = require('mosaik')\nconst { simWorld } = require('mosaik/testing')`

const FAKE_TIMERS = `import { jest } from '@jest/globals'
jest.useFakeTimers()
const { createNetwork, groupKey } = await import('mosaik')
const { openSql } = await import('mosaik/sqlite')
const { openTestSql } = await import('mosaik/sqlite/testing')
async function write(sql) {
  await sql.execute('CREATE TABLE t (v)')
  for (const tx of [sql.transaction(), sql.transaction()]) {
    await (await tx).execute('INSERT INTO t VALUES (?)', [Uint8Array.of(7)])
    await (await tx).commit()
  }
  expect((await sql.execute('SELECT v FROM t')).rows.map(({ v }) => [...new Uint8Array(v)])).toEqual([[7], [7]])
}
test('the test database', () => write(openTestSql()))
test('a node with a data directory', async () => {
  const network = await createNetwork('fake', { listen: [], dataDir: 'data-fake' })
  await write(openSql(network, { key: groupKey('fake') }))
  await network.close()
})`

function itRunsInJest(project: Project): void {
  it('Jest runs tests that import and tests that require', async () => {
    write(project, 'import.test.mjs', `${IMPORTS}\nimport { simWorld } from 'mosaik/testing'${JEST_TESTS}`)
    write(project, 'require.test.cjs', REQUIRES + JEST_TESTS)
    write(project, 'fake.test.mjs', FAKE_TIMERS)
    // The platform check leaves data directories in this project.
    const flags = `--modulePathIgnorePatterns='<rootDir>/data-' ${JEST_FLAGS}`
    expect(await runDocumented(project, 'NODE_OPTIONS=', flags)).toMatch(/^Tests: +6 passed, 6 total$/m)
  })
}

/** Tests the setup file of the docs in CommonJS projects: a plain one, and one with the settings that NestJS generates. */
function itRunsInJestWithSetup(projects: Projects, installed: Project, packages: readonly string[]): void {
  const setup = blocks.find(({ page, language }) => page === 'docs/reference/testing.md' && language === 'js')!.code
  const nest = { moduleFileExtensions: ['js', 'json', 'ts'], rootDir: 'src', transform: { '^.+\\.(t|j)s$': 'ts-jest' } }
  const compilerOptions = { module: 'nodenext', isolatedModules: true, esModuleInterop: true, target: 'ES2023', skipLibCheck: true }
  describe.each(packages)('Jest runs a CommonJS project with the setup file: %s', (jestPackage) => {
    it.each([
      ['js', REQUIRES, { setupFilesAfterEnv: ['<rootDir>/jest.setup.mjs'] }],
      ['ts', `${IMPORTS}\nimport { simWorld } from 'mosaik/testing'`, { ...nest, setupFilesAfterEnv: ['<rootDir>/../jest.setup.mjs'] }],
    ])('%s', async (extension, imports, jest) => {
      const project = projects.create(`${jestPackage}-${extension}`)
      for (const folder of ['src', 'node_modules/.bin']) mkdirSync(join(project.path, folder), { recursive: true })
      symlinkSync(join(installed.path, 'node_modules/mosaik'), join(project.path, 'node_modules/mosaik'))
      symlinkSync(join(TOOLS, 'ts-jest'), join(project.path, 'node_modules/ts-jest'))
      symlinkSync(join(TOOLS, jestPackage, 'bin/jest.js'), join(project.path, 'node_modules/.bin/jest'))
      write(project, 'package.json', JSON.stringify({ jest }))
      write(project, 'tsconfig.json', JSON.stringify({ compilerOptions }))
      write(project, 'jest.setup.mjs', setup)
      write(project, `src/share.spec.${extension}`, imports + JEST_TESTS)
      expect(await runDocumented(project, 'NODE_OPTIONS=', JEST_FLAGS)).toMatch(/^Tests: +2 passed, 2 total$/m)
    })
  })
}

function itRestarts(project: Project): void {
  it.each([
    ['node --watch', ['--watch']],
    ['tsx watch', [join(TOOLS, 'tsx/dist/cli.mjs'), 'watch']],
  ])('%s restarts a node on the same port', async (_, args) => {
    const listenOn = (port: string): void => {
      const options = `{ listen: ['/ip4/127.0.0.1/udp/${port}/quic-v1'] }`
      write(project, 'watched.ts', `${IMPORTS}\nconsole.log((await createNetwork('watched', ${options})).local.addresses[0])`)
    }
    listenOn('0')
    const watcher = spawn(process.execPath, [...args, 'watched.ts'], { cwd: project.path, stdio: ['ignore', 'pipe', 'inherit'] })
    const closed = once(watcher, 'close')
    onTestFinished(async () => void (watcher.kill(), await closed))
    const ports: string[] = []
    for await (const line of createInterface(watcher.stdout)) {
      const port = /\/udp\/(\d+)\//.exec(line)?.[1]
      if (port === undefined) continue
      if (ports.push(port) === 2) break
      listenOn(port)
    }
    expect(ports).toEqual([expect.any(String), ports[0]])
  })
}

function itReloads(project: Project): void {
  it('Vite evaluates the module of the docs again, and it keeps its node', async () => {
    cpSync(join(root, 'examples/reload/network.ts'), join(project.path, 'network.ts'))
    const program = `
      import { createServer } from '${join(TOOLS, 'vite/dist/node/index.js')}'
      const vite = await createServer({ server: { middlewareMode: true, ws: false, watch: null }, appType: 'custom', logLevel: 'error' })
      const before = await vite.ssrLoadModule('/network.ts')
      vite.moduleGraph.invalidateAll()
      const after = await vite.ssrLoadModule('/network.ts')
      console.log(JSON.stringify({ reloaded: before !== after, sameNode: before.network === after.network }))
      await Promise.all([before.network.close(), after.network.close(), vite.close()])`
    write(project, 'reload.js', program)
    expect(await project.run('node', 'reload.js')).toBe('{"reloaded":true,"sameNode":true}\n')
  })
}

/** Runs the command of the docs that begins with `start`, followed by `flags`. */
function runDocumented(project: Project, start: string, flags = ''): Promise<string> {
  const { command } = COMMANDS.find((each) => each.command.startsWith(start))!
  return project.run('sh', '-c', `export PATH="node_modules/.bin:$PATH" DENO_NO_UPDATE_CHECK=1; ${command} ${flags}`)
}

function write(project: Project, name: string, text: string): void {
  writeFileSync(join(project.path, name), text)
}
