import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { launch } from '../apps/mosaik/test/ui/browser.ts'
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
  await project.run('npm', 'install', '--no-audit', archive, '@types/node@26', ...packages)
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
    MOSAIK_IN_MEMORY: 'true',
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
  beforeAll(async () => {
    await install(project, ['examples/nest/src/main.ts'], files, [
      ...nest,
      ...packages,
      'cache-manager@7',
      'keyv@5',
      '@nestjs/bullmq@12',
      'bullmq@6',
    ])
    await project.run('node', NEST, 'build')
  })

  it('shares its cache', async () => {
    await using stack = new AsyncDisposableStack()
    const servers = await startThree(stack, project.path, ['dist/main.js'])
    await expect.poll(async () => (await get(servers[0], '/report')) === (await get(servers[1], '/report'))).toBe(true)
    await servers[0].stop('SIGTERM')
    expect(await get(servers[1], '/visits')).toBe('{"visits":4}')
  })

  it('completes every job on disks, through a rolling release and a kill of each process', async () => {
    await using stack = new AsyncDisposableStack()
    const ports = await freePorts(6)
    const addresses = ports.slice(3).map((port) => `127.0.0.1:${port}`)
    const [servers, all, accepted] = [[], [], []]
    const start = (n) => {
      const own = { PORT: `${ports[n]}`, MOSAIK_LISTEN: addresses[n], MOSAIK_DATA_DIR: `${project.path}-queue-${n}` }
      const env = { ...own, MOSAIK_REPLICAS: '3', MOSAIK_BOOTSTRAP: addresses.toSpliced(n, 1).join() }
      all.push((servers[n] = stack.use(startWebProcess(project.path, ['dist/main.js'], env))))
      return servers[n].url
    }
    await Promise.all([0, 1, 2].map(start))
    let [orders, isOver] = [0, false]
    const load = [0, 1, 2].map(async (n) => {
      for (let order = ++orders; !isOver; order = ++orders) {
        // A closing Nest waits for a connection that stays busy, which a load balancer would have left.
        const request = { method: 'POST', headers: { connection: 'close' } }
        const response = await fetch(`http://127.0.0.1:${ports[n]}/mail/${order}`, request).catch(() => undefined)
        if (response?.ok) accepted.push(order)
        await delay(20)
      }
    })
    for (const [signal, n] of ['SIGTERM', 'SIGKILL'].flatMap((each) => [0, 1, 2].map((index) => [each, index]))) {
      const before = accepted.length
      await expect.poll(() => accepted.length, { timeout: 30_000 * TIME_FACTOR }).toBeGreaterThan(before + 60)
      await servers[n].stop(signal)
      await start(n)
    }
    isOver = true
    await Promise.all(load)
    const unsent = () => {
      const lines = new Set(all.flatMap(({ output }) => output))
      return accepted.filter((order) => !lines.has(`sent the receipt of order ${order}`))
    }
    await expect.poll(unsent, { timeout: 100_000 * TIME_FACTOR }).toEqual([])
    const counts = `import { createNetwork } from 'mosaik'; import { Queue } from 'bullmq'; import { bullmqBackend } from 'mosaik/adapters/bullmq'
      await using network = await createNetwork('shop', { env: true, client: true, bootstrap: ${JSON.stringify(addresses)} })
      const queue = new Queue('mail', { connection: {} }, bullmqBackend(network.database('shop')))
      while (await queue.getJobCountByTypes('waiting', 'active')) await new Promise((resolve) => setTimeout(resolve, 500))
      console.log(await queue.getFailedCount(), await queue.getCompletedCount() >= ${Math.min(1_000, accepted.length)} || 'too few')`
    expect(await project.run('env', 'NO_COLOR=1', 'node', '--input-type=module', '--eval', counts)).toBe('0 true\n')
  })

  it('keeps its data through a restart by --watch', () => expectReload(project, [NEST, 'start', '--watch'], 'src/main.ts'))
})

describe('Bull Board', () => {
  const project = projects.create('bull-board')
  const program = `
    import { createBullBoard } from '@bull-board/api'
    import { BullMQAdapter } from '@bull-board/api/bullMQAdapter'
    import { ExpressAdapter } from '@bull-board/express'
    import { Queue, setDefaultBackendFactory, Worker } from 'bullmq'
    import express from 'express'
    import { createNetwork } from 'mosaik'
    import { bullmqBackend } from 'mosaik/adapters/bullmq'

    const network = await createNetwork('board', { env: true, replicas: 1 })
    setDefaultBackendFactory(bullmqBackend(network.database('shop')))
    const queue = new Queue('mail', { connection: {} })
    new Worker('mail', async (job) => {
      if (job.attemptsMade === 0) throw new Error('the mailbox is full')
      console.log('sent')
    }, { connection: {} })
    await queue.add('receipt', {})
    const serverAdapter = new ExpressAdapter()
    createBullBoard({ queues: [new BullMQAdapter(queue)], serverAdapter })
    const server = express().use(serverAdapter.getRouter()).listen(0, '127.0.0.1', () => console.log('http://127.0.0.1:' + server.address().port))`
  beforeAll(() => install(project, [], { 'main.mjs': program }, ['@bull-board/api@9', '@bull-board/express@9', 'express@5', 'bullmq@6']))

  it('shows a failed job in a browser, and retries it', async () => {
    await using server = startWebProcess(project.path, ['main.mjs'], {})
    await using browser = await launch()
    const page = await browser.newPage()
    await page.goto(`${await server.url}/queue/mail?status=failed`)
    await page.getByText('the mailbox is full').first().waitFor()
    await page.getByRole('button', { name: 'Retry all' }).click()
    await page.getByRole('button', { name: 'Confirm' }).click()
    await expect.poll(() => server.output).toContain('sent')
  })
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
    const env = { HOST: '127.0.0.1', MOSAIK_REPLICAS: '2', MOSAIK_IN_MEMORY: 'true', MOSAIK_BOOTSTRAP: `127.0.0.1:${first}` }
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
