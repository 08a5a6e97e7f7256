import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { format } from 'node:util'
import { silentLogger } from '@mosaik/core'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { createNetwork, defineCell, defineMap, generateSecretKey, groupKey, healthHandler, memoryLog, peerIdOf } from '../../src/index.ts'

const listen = ['/ip4/127.0.0.1/tcp/0/tls']
const temporary = () => mkdtempDisposableSync(join(tmpdir(), 'data-'))

describe('MOSAIK_DATA_DIR', () => {
  const start = (directory, options) => {
    vi.stubEnv('MOSAIK_DATA_DIR', directory)
    onTestFinished(() => void vi.unstubAllEnvs())
    return createNetwork('data', { listen, logger: false, ...options })
  }

  it.each([
    ['/data', {}, /^MOSAIK_DATA_DIR is "\/data" but is not read, .* only in memory; pass env: true/],
    ['/data', { env: {} }, /is not read/],
    ['', { env: true }, /^MOSAIK_DATA_DIR is empty, .*; set it to a directory, or unset it/],
  ])('of %j keeps a replica with %j from starting', async (directory, options, message) => {
    await expect(start(directory, options)).rejects.toMatchObject({ code: 'ERR_INVALID_OPTION', message: expect.stringMatching(message) })
  })

  it.each([{ dataDir: false }, { groups: { storage: () => memoryLog() } }, { env: false }, { client: true }, { listen: [] }])(
    'does not stop a node with %j',
    async (options) => {
      await using unread = await start('/data', options)
      await using empty = await start('', { env: true, ...options })
      expect(unread.id).toBe(empty.id)
    },
  )
})

describe('a data directory', () => {
  it('keeps the identity, and every group and collection that has no store of its own', async () => {
    using root = temporary()
    const dataDir = join(root.path, 'not yet', 'there')
    const start = async () => {
      const network = await createNetwork('data', { listen, env: { MOSAIK_DATA_DIR: dataDir } })
      let total = 0
      const machine = {
        name: 'sum',
        apply: (n: number) => (total += n),
        query: () => total,
        snapshot: () => total,
        install: (n: number) => void (total = n),
      }
      const sum = network.groups.join({ key: groupKey('k'), machine, consensus: 'fast' })
      const options = { consensus: 'fast' } as const
      const maps = [1, 2].map((version) =>
        network.collections.writer(defineMap<string, number>('a/../b', undefined, { ...options, version })),
      )
      const cache = network.collections.writer(defineCell<string>('cache', undefined, options), { storage: memoryLog() })
      await network.ready()
      return { network, sum, maps, cache, total: () => total }
    }
    const first = await start()
    await Promise.all([first.sum.execute(7), ...first.maps.map((map, i) => map.insert('k', i)), first.cache.write('gone')])
    await first.network.close()

    const second = await start()
    await using network = second.network
    expect(network.local.id).toBe(first.network.local.id)
    expect([second.total(), ...second.maps.map((map) => map.get('k')), second.cache.read()]).toEqual([7, 0, 1, undefined])
    expect(statSync(join(dataDir, 'secret-key')).mode & 0o777).toBe(0o600)
  })

  it('is named in a warning if it has a standalone namesake of a collection in a database', async () => {
    using dataDir = temporary()
    const Stock = defineMap('stock')
    const warned = Promise.withResolvers()
    const logger = { debug() {}, info() {}, error() {}, warn: (...args) => warned.resolve(format(...args)) }
    const start = () => createNetwork('data', { listen: [], dataDir: dataDir.path, logger })
    {
      await using earlier = await start()
      await earlier.collections.writer(Stock).insert('tea', 1)
    }
    const [directory] = readdirSync(join(dataDir.path, 'groups'))
    await using network = await start()
    await network.database('shop').ready()
    network.database('shop').writer(Stock)
    expect(await warned.promise).toMatch(new RegExp(`stock: .*backup of the earlier release.*groups/${directory}$`, 's'))
  })

  it('is refused while another node has it, and is released by a start that fails', async () => {
    using dataDir = temporary()
    await expect(createNetwork('data', { listen: ['nonsense'], dataDir: dataDir.path })).rejects.toMatchObject({
      code: 'ERR_INVALID_OPTION',
    })
    await using _ = await createNetwork('data', { listen, dataDir: dataDir.path })
    await expect(createNetwork('data', { listen, dataDir: dataDir.path })).rejects.toMatchObject({
      code: 'ERR_STORAGE',
      message: expect.stringMatching(/locked by process \d+.*a separate writable directory for each process/),
    })
  })

  it('reads a key as an editor saves it, and never replaces one that is damaged or missing beside logs', async () => {
    using dataDir = temporary()
    const file = join(dataDir.path, 'secret-key')
    const idOfRun = async () => {
      await using network = await createNetwork('data', { listen, dataDir: dataDir.path })
      network.groups.join({ key: groupKey('k'), consensus: 'fast' })
      await network.ready()
      return network.local.id
    }
    const id = await idOfRun()
    const key = readFileSync(file, 'utf8').trim()
    writeFileSync(file, `\uFEFF${key.toUpperCase()}\r\n`)
    expect(await idOfRun()).toBe(id)
    writeFileSync(file, key.slice(1))
    await expect(idOfRun()).rejects.toThrow('does not hold a secret key of 64 hex digits')
    expect(readFileSync(file, 'utf8')).toBe(key.slice(1))
    rmSync(file)
    await expect(idOfRun()).rejects.toThrow("contains Raft logs, but the node's key file secret-key is missing")
  })

  it("names Node's permission model as the reason that it cannot be used", () => {
    using dataDir = temporary()
    const program = `import { createNetwork } from '@mosaik/node'; await createNetwork('data', { listen: [], dataDir: process.argv[1] })`
    const flags = ['--permission', '--allow-fs-read=*', '--allow-fs-write=*', '--conditions=@mosaik/source', '--input-type=module']
    const { stderr } = spawnSync(process.execPath, [...flags, '--eval', program, dataDir.path], { cwd: import.meta.dirname })
    expect(String(stderr)).toContain('run without --permission')
  })

  it("is refused under Node's permission model, also if threads are allowed", () => {
    using dataDir = temporary()
    const program = `import { createNetwork } from '@mosaik/node'
      await using network = await createNetwork('data', { listen: [], dataDir: process.argv[1] })`
    const permissions = ['--permission', '--allow-fs-read=*', '--allow-fs-write=*', '--allow-worker']
    const args = [...permissions, '--conditions=@mosaik/source', '--input-type=module', '--eval', program, dataDir.path]
    const { stderr } = spawnSync(process.execPath, args, { cwd: import.meta.dirname })
    expect(String(stderr)).toContain('run without --permission')
  })

  it('does not write down a key that the program gives', async () => {
    using dataDir = temporary()
    const secretKey = generateSecretKey()
    await using network = await createNetwork('data', { listen, dataDir: dataDir.path, secretKey })
    expect(network.local.id).toBe(peerIdOf(secretKey))
    expect(readdirSync(dataDir.path)).not.toContain('secret-key')
  })
})

it('a node listens on the port of its bootstrap address, or on another one if that is taken', async () => {
  const probe = createServer().listen(0)
  await once(probe, 'listening')
  const { port } = probe.address() as AddressInfo
  await probe[Symbol.asyncDispose]()
  await using first = await createNetwork('port', { bootstrap: `127.0.0.1:${port}` })
  await using second = await createNetwork('port', { bootstrap: `127.0.0.1:${port}` })
  expect([first, second].map(({ local }) => local.addresses.some((address) => address.includes(`/tcp/${port}/`)))).toEqual([true, false])
  await Promise.all([first.ready(), second.ready()])
  expect(second.discovery.catalog.value.has(first.local.id)).toBe(true)
})

it.each([
  [{}, 1],
  [{ env: {} }, 1],
  [{ listen: ['127.0.0.1:0'] }, 0],
  [{ env: { MOSAIK_NETWORK_SECRET: 'x'.repeat(32) } }, 0],
  [{ env: { MOSAIK_NETWORK_SECRET: 'none' } }, 0],
])('a node with %j says %d times that it stays on loopback, and warns of nothing', async (options, count) => {
  const [infos, warnings]: [string[], unknown[]] = [[], []]
  const logger = { ...silentLogger, info: (text: string) => void infos.push(text), warn: (text: unknown) => void warnings.push(text) }
  await using _ = await createNetwork('exposed', { zeroConfig: 'machine', logger: { ...logger, forComponent: undefined }, ...options })
  expect(infos.filter((text) => text.includes('only on loopback'))).toHaveLength(count)
  expect(warnings).toEqual([])
})

it.each([
  [{ secret: false, env: { MOSAIK_NETWORK_SECRET: 'x'.repeat(32) } }, 'secret: false would admit everyone'],
  [{ secret: [false], env: { MOSAIK_NETWORK_SECRET: 'x'.repeat(32) } }, 'secret: false would admit everyone'],
  [{ secret: undefined }, 'false to admit everyone, or leave the option out to keep the node on its host'],
  [{ secrt: 'x'.repeat(32), listen: ['0'] }, 'would keep nobody out; did you mean secret?'],
  [{ discovery: { secret: 'x'.repeat(32) } }, 'would keep nobody out'],
])('a node with %j does not start', async (options, message) => {
  await expect(createNetwork('guarded', { listen: [], ...options })).rejects.toThrow(message)
})

it('the handler serves its paths from node:http, and passes others on', async () => {
  await using network = await createNetwork('health', { listen })
  const health = healthHandler(network)
  await using server = createServer((request, response) => health(request, response, () => response.end('mine'))).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const get = async (path: string) => {
    const response = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`)
    return `${response.status} ${await response.text()}`
  }
  expect([await get('/healthz'), await get('/readyz'), await get('/orders')]).toEqual(['200 ok\n', '200 peers 0\n', '200 mine'])
  expect(await get('/metrics')).toMatch(/^200 [^]*^mosaik_/m)
  await network.close()
  expect(await get('/readyz')).toBe('503 peers 0\nthe node is stopping\n')
})

describe('closeOnSignal', () => {
  /** Starts a process that would run for ever, sends it `signal`, and returns its exit code and output. */
  async function signalled(signal: NodeJS.Signals | 'shutdown', setup: string, again?: NodeJS.Signals) {
    const program = `
      import { setTimeout as delay } from 'node:timers/promises'
      import { createNetwork, defineMap, defineWorkQueue } from '@mosaik/node'
      const start = (options) => createNetwork('signals', { listen: ${JSON.stringify(listen)}, ...options })
      setInterval(() => {}, 1_000)
      ${setup}
      console.log('started')`
    const child = spawn(process.execPath, ['--conditions=@mosaik/source', '--input-type=module', '--eval', program], {
      cwd: import.meta.dirname,
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      env: { ...process.env, shutdown_with_message: String(signal === 'shutdown') },
    })
    onTestFinished(() => void child.kill('SIGKILL'))
    let output = ''
    for (const stream of [child.stdout, child.stderr]) stream!.on('data', (text) => (output += text))
    const closed = once(child, 'close')
    await expect.poll(() => output).toContain('started')
    if (signal === 'shutdown') child.send(signal)
    else child.kill(signal)
    if (again !== undefined) {
      await expect.poll(() => output).toContain('draining')
      child.kill(again)
    }
    const [code, by] = await closed
    return { ended: code ?? by, output: output.replace('started\n', '') }
  }

  it.each(['SIGTERM', 'SIGINT'] as const)('at %s the node drains, hands its state to another node and exits with 0', async (signal) => {
    await using other = await createNetwork('signals', { listen })
    const copy = other.collections.reader(defineMap('m', undefined, { consensus: 'fast' }))
    const result = await signalled(
      signal,
      `const drain = async () => { console.log(network.isReady); await map.insert('last', 'write') }
       const network = await start({ bootstrap: '${other.local.addresses[0]}', closeOnSignal: { drain } })
       const map = network.collections.writer(defineMap('m', undefined, { consensus: 'fast' }))
       await network.ready()`,
    )
    expect(result).toEqual({ ended: 0, output: 'false\n' })
    await expect.poll(() => [copy.get('last'), other.discovery.catalog.value.size]).toEqual(['write', 0])
  })

  it('exits with 0 while the program awaits ready(), which rejects only if the program has its own listener', async () => {
    const setup = `
      const network = await start({ closeOnSignal: true, quorum: 2 })
      network.collections.writer(defineMap('m'))
      console.log('started')
      await network.ready()`
    expect(await signalled('SIGTERM', setup)).toEqual({ ended: 0, output: '' })
    const own = `process.on('SIGTERM', () => {}); ${setup}.catch(({ code }) => process.exit(code === 'ERR_CLOSED' ? 7 : 8))`
    expect(await signalled('SIGTERM', own)).toEqual({ ended: 7, output: '' })
  })

  it('starts no job during the drain, unless the drain awaits its result', async () => {
    const setup = `
      const drain = async () => {
        await mails.add('mail')
        await quotes.result((await quotes.add('quote')).id)
      }
      const network = await start({ closeOnSignal: { drain, timeout: '12h' } })
      const [mails, quotes] = ['mails', 'quotes'].map((name) => network.collections.writer(defineWorkQueue(name)))
      for (const queue of [mails, quotes]) queue.work(({ data }) => console.log(data))
      await network.ready()`
    expect(await signalled('SIGTERM', setup)).toEqual({ ended: 0, output: 'quote\n' })
  })

  it('waits for every network of the process', async () => {
    const setup = `await start({ closeOnSignal: true }); await start({ closeOnSignal: { drain: () => delay(300).then(() => console.log('drained')) } })`
    expect(await signalled('SIGTERM', setup)).toEqual({ ended: 0, output: 'drained\n' })
  })

  it('leaves the exit to a program that has its own listener', async () => {
    const setup = `
      process.once('SIGTERM', async () => { await ended; await delay(300); console.log('mine'); process.exit(7) })
      const ended = (await start({ closeOnSignal: true })).discovery.catalog.until(() => false).catch(() => {})`
    expect(await signalled('SIGTERM', setup)).toEqual({ ended: 7, output: 'mine\n' })
  })

  it('warns if that listener never ends the process', async () => {
    const setup = `
      process.on('SIGTERM', () => console.log('mine'))
      const warn = (...args) => { console.log(...args); process.exit(7) }
      await start({ closeOnSignal: true, logger: { debug() {}, info() {}, warn, error: warn } })`
    expect(await signalled('SIGTERM', setup)).toEqual({ ended: 7, output: expect.stringMatching(/^mine\n.*still runs.*SIGTERM/) })
  })

  const exitHook = `process.on('SIGTERM', function hook() {
    if (process.listeners('SIGTERM').length === 1) process.off('SIGTERM', hook).kill(process.pid)
  })`
  it.each([
    ['beside an exit hook', 'SIGTERM', exitHook],
    ['at SIGBREAK', 'SIGHUP', `process.on('SIGHUP', () => process.emit('SIGBREAK', 'SIGBREAK'))`],
    ["at pm2's message", 'shutdown', `process.on('message', () => {})`],
  ] as const)('drains and exits %s', async (_, signal, listener) => {
    const setup = `${listener}; await start({ closeOnSignal: { drain: () => console.log('drained') } })`
    expect(await signalled(signal, setup)).toEqual({ ended: 0, output: 'drained\n' })
  })

  it("leaves the exit to a program that handles pm2's message", async () => {
    const setup = `
      process.on('message', (message) => message === 'shutdown' && network.ready().catch(() => process.exit(7)))
      const network = await start({ closeOnSignal: true })`
    expect(await signalled('shutdown', setup)).toEqual({ ended: 7, output: '' })
  })

  it('exits with 1 when the drain takes too long, and at a second signal', async () => {
    const hang = (timeout: string) =>
      `await start({ closeOnSignal: { timeout: '${timeout}', drain: () => new Promise(() => console.log('draining')) } })`
    expect(await signalled('SIGTERM', hang('200ms'))).toEqual({ ended: 1, output: expect.stringContaining('longer than 200 ms') })
    expect(await signalled('SIGTERM', hang('10m'), 'SIGINT')).toEqual({ ended: 1, output: 'draining\n' })
  })

  it('handles no signal without the option, or after the network was closed', async () => {
    expect(await signalled('SIGTERM', `await start({}); await (await start({ closeOnSignal: true })).close()`)).toEqual({
      ended: 'SIGTERM',
      output: '',
    })
  })
})
