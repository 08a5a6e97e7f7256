import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { freePorts } from '../bench/src/ports.ts'
import { createProjects } from '../tools/projects.ts'
import { TIME_FACTOR } from '../tools/test/time.ts'
import { root } from '../tools/test/workspace.ts'
import { startWebProcess } from './express/test/replica.ts'

vi.setConfig({ testTimeout: 180_000 * TIME_FACTOR, hookTimeout: 180_000 * TIME_FACTOR })
for (const name of ['NODE_ENV', 'NODE_OPTIONS']) delete process.env[name]
Object.assign(process.env, { NEXT_TELEMETRY_DISABLED: '1', HOSTNAME: '127.0.0.1', MOSAIK_LISTEN: '127.0.0.1:0' })

const projects = createProjects()
const archive = join(projects.path, 'mosaik.tgz')
beforeAll(() => projects.create('pack').run('pnpm', '--dir', root, 'pack', '--out', archive))
afterAll(() => projects[Symbol.dispose]())

const get = async (server, path) => await (await fetch((await server.url) + path)).text()

async function install(project, examples, files, packages) {
  for (const example of examples) cpSync(join(root, example), join(project.path, ...example.split('/').slice(2)))
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(project.path, name)), { recursive: true })
    writeFileSync(join(project.path, name), text)
  }
  await project.run('npm', 'install', '--no-audit', archive, '@types/node@24', ...packages)
}

/** Counts a visit, edits the route while the server runs, and expects the count to continue. */
async function expectReload(project, args, file) {
  const [port] = await freePorts(1)
  await using server = startWebProcess(project.path, args, { PORT: `${port}`, MOSAIK_DATA_DIR: `${project.path}-data` }, true)
  await expect.poll(() => get(server, '/visits'), { timeout: 60_000 * TIME_FACTOR }).toBe('{"visits":1}')
  writeFileSync(join(project.path, file), readFileSync(join(project.path, file), 'utf8').replace('{ visits: (', '{ edited: ('))
  let answer
  await expect
    .poll(async () => (answer = await get(server, '/visits')), { timeout: 60_000 * TIME_FACTOR, interval: 500 })
    .toContain('edited')
  expect(JSON.parse(answer).edited).toBeGreaterThan(1)
}

/** Starts three replicas, of which only the first gets a request at first. */
async function startThree(stack, path, args, variables = {}) {
  const [first, ...ports] = await freePorts(4)
  const env = (n) => ({
    ...variables,
    PORT: `${ports[n]}`,
    MOSAIK_REPLICAS: '3',
    MOSAIK_BOOTSTRAP: `127.0.0.1:${first}`,
    MOSAIK_LISTEN: `127.0.0.1:${n === 0 ? first : 0}`,
  })
  const servers = [0, 1, 2].map((n) => stack.use(startWebProcess(path, args, env(n))))
  await Promise.all(servers.map(({ url }) => url))
  for (const [n, server] of servers.entries()) expect(await get(server, '/visits'), server.output.join('\n')).toBe(`{"visits":${n + 1}}`)
  return servers
}

describe('Next.js 16', () => {
  const project = projects.create('next')
  const NEXT = 'node_modules/next/dist/bin/next'
  const page = `
    import { defineMap } from 'mosaik'
    import { connection } from 'next/server'
    import { mosaik } from '../mosaik'
    export default async function Page() {
      await connection()
      await using visits = (await mosaik()).db.writer(defineMap<string, number>('visits'))
      return <p>{(await visits.increment('home')).result}</p>
    }`
  const slow = `
    import { setTimeout } from 'node:timers/promises'
    import { connection } from 'next/server'
    import { mosaik } from '../../mosaik'
    export default async function Page() {
      await connection()
      const { network, visits } = await mosaik()
      process.once('exit', () => console.log('peers at exit:', network.discovery.endpoint.connections.value.size))
      console.log('request begun')
      while (network.isReady) await setTimeout(10)
      return <p>{(await visits.increment('slow')).result}</p>
    }`
  beforeAll(() =>
    install(
      project,
      ['examples/next/mosaik.ts', 'examples/next/instrumentation.ts', 'examples/next/next.config.ts', 'examples/next/app/visits/route.ts'],
      {
        'app/page.tsx': page,
        'app/slow/page.tsx': slow,
        'app/layout.tsx': 'export default ({ children }: any) => <html><body>{children}</body></html>',
      },
      ['next@16', 'react@19', 'react-dom@19', '@types/react@19', 'typescript@5'],
    ),
  )

  it('builds without a node, and runs standalone with QUIC', async () => {
    await project.run('env', 'MOSAIK_DATA_DIR=built', 'node', NEXT, 'build')
    expect(existsSync(join(project.path, 'built'))).toBe(false)
    const image = join(projects.path, 'image')
    cpSync(join(project.path, '.next/standalone'), image, { recursive: true, verbatimSymlinks: true })
    await using stack = new AsyncDisposableStack()
    const servers = await startThree(stack, image, ['server.js'])
    expect(await get(servers[0], '/')).toContain('<p>4</p>')
    expect(servers[0].output.join('\n')).not.toMatch(/QUIC/)
  })

  it.each([
    ['next start', () => project.path, [NEXT, 'start', '--hostname', '127.0.0.1']],
    ['a standalone server', () => join(projects.path, 'image'), ['server.js']],
  ])('finishes a request and closes the node when %s is stopped', async (_, path, args) => {
    await using stack = new AsyncDisposableStack()
    const [server] = await startThree(stack, path(), args, { NEXT_MANUAL_SIG_HANDLE: 'true' })
    const response = get(server, '/slow')
    await expect.poll(() => server.output).toContain('request begun')
    expect(await server.stop('SIGTERM'), server.output.join('\n')).toBe(0)
    expect(await response).toContain('<p>1</p>')
    expect(server.output).toContain('peers at exit: 0')
  })

  it('keeps its node through a hot reload', () => expectReload(project, [NEXT, 'dev', '--hostname', '127.0.0.1'], 'app/visits/route.ts'))
})

describe.each([
  [11, 'commonjs', { module: 'commonjs', moduleResolution: 'node10' }, ['@nestjs/cache-manager@3', 'typescript@5']],
  [12, 'module', { module: 'nodenext' }, ['@nestjs/cache-manager@12', 'typescript@6']],
])('NestJS %d as %s', (version, type, modules, packages) => {
  const project = projects.create(`nest-${version}`)
  const NEST = 'node_modules/@nestjs/cli/bin/nest.js'
  const decorators = { experimentalDecorators: true, emitDecoratorMetadata: true }
  const compilerOptions = {
    ...modules,
    ...decorators,
    target: 'es2023',
    strict: true,
    skipLibCheck: true,
    types: ['node'],
    rootDir: 'src',
    outDir: 'dist',
  }
  const files = { 'package.json': JSON.stringify({ type }), 'tsconfig.json': JSON.stringify({ compilerOptions }) }
  const nest = ['cli', 'common', 'core', 'platform-express'].map((name) => `@nestjs/${name}@${version}`)
  beforeAll(() => install(project, ['examples/nest/src/main.ts'], files, [...nest, ...packages, 'cache-manager@7', 'keyv@5']))

  it('builds, and shares its cache', async () => {
    await project.run('node', NEST, 'build')
    await using stack = new AsyncDisposableStack()
    const servers = await startThree(stack, project.path, ['dist/main.js'])
    await expect.poll(async () => (await get(servers[0], '/report')) === (await get(servers[1], '/report'))).toBe(true)
    await servers[0].stop('SIGTERM')
    expect(await get(servers[1], '/visits')).toBe('{"visits":4}')
  })

  it('keeps its data through a restart by --watch', () => expectReload(project, [NEST, 'start', '--watch'], 'src/main.ts'))
})

describe('Nitro 2', () => {
  const project = projects.create('nitro')
  const files = {
    'nitro.config.ts': `export default { compatibilityDate: '2025-01-01', prerender: { routes: ['/about'] }, handlers: [{ route: '/**', handler: './page.ts' }] }`,
    'page.ts': 'export default defineCachedEventHandler(() => `${process.pid}`, { maxAge: 600 })',
  }
  beforeAll(() => install(project, ['examples/nitro/plugins/mosaik.ts'], files, ['nitropack@2']))

  it('prerenders without a node, and shares its cache', async () => {
    await project.run('env', 'MOSAIK_DATA_DIR=built', 'npx', 'nitro', 'build')
    expect(['built', '.output/public/about'].map((path) => existsSync(join(project.path, path)))).toEqual([false, true])
    await using stack = new AsyncDisposableStack()
    const [first, ...ports] = await freePorts(3)
    const env = { HOST: '127.0.0.1', MOSAIK_REPLICAS: '2', MOSAIK_BOOTSTRAP: `127.0.0.1:${first}` }
    const servers = ports.map((port, n) => {
      const own = { ...env, PORT: `${port}`, MOSAIK_LISTEN: `127.0.0.1:${n === 0 ? first : 0}` }
      return stack.use(startWebProcess(project.path, ['.output/server/index.mjs'], own))
    })
    // Each attempt takes a new page, since both servers cache their own as long as they have not met.
    let page = 0
    const isShared = async (path) => {
      const text = await get(servers[0], path)
      await get(servers[0], path)
      return /^\d+$/.test(text) && text === (await get(servers[1], path))
    }
    await expect.poll(() => isShared(`/${page++}`)).toBe(true)
  })
})
