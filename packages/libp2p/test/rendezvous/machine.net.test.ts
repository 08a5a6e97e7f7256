import { chmodSync, mkdirSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Endpoint, generateSecretKey, type Logger, silentLogger, uniqueId } from '@mosaik/core'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { createEndpoint, type EndpointOptions } from '../../src/index.ts'
import { eventually } from '../support/raw-host.ts'

const directory = process.env['MOSAIK_MACHINE_DIR']!
const entries = (): string[] => readdirSync(directory)

afterEach(() => {
  vi.unstubAllEnvs().unstubAllGlobals().restoreAllMocks()
  rmSync(directory, { recursive: true, force: true })
})

async function start(network: string, options: EndpointOptions = {}): Promise<Endpoint> {
  const listen = ['/ip4/127.0.0.1/udp/0/quic-v1']
  const endpoint = await createEndpoint(network, { listen, zeroConfig: 'machine', logger: silentLogger, ...options })
  onTestFinished(() => endpoint.close())
  return endpoint
}

/** Collects the peers that an endpoint discovers. */
function shownTo(endpoint: Endpoint): Set<string> {
  const shown = new Set<string>()
  endpoint.rendezvous.onLocalPeer((addresses) => void shown.add(addresses[0]!.split('/').at(-1)!))
  return shown
}

/** Returns a logger and the warnings that it has received. */
function listening(): { readonly logger: Logger; readonly warnings: string[] } {
  const warnings: string[] = []
  const warn = (...args: unknown[]): void => void warnings.push(args.join(' '))
  return { logger: { ...silentLogger, warn, forComponent: () => ({ ...silentLogger, warn }) }, warnings }
}

it('finds earlier and later nodes of the same network, and no others', async () => {
  const first = await start('machine')
  const seenByFirst = shownTo(first)
  const second = await start('machine')
  await start('another machine')
  await start('machine', { zeroConfig: 'off' })
  expect([...shownTo(second)]).toEqual([first.id])
  await eventually('the first is shown the second', () => seenByFirst.size > 0)
  expect([...seenByFirst]).toEqual([second.id])
  expect(statSync(directory).mode & 0o777).toBe(0o700)
  expect(entries()).toHaveLength(3)
  await second.close()
  expect(entries()).toHaveLength(2)
})

it('takes a peer id for an address, also of a node that starts a moment later, and says where it has looked', async () => {
  const secretKey = generateSecretKey()
  const alone = await start('machine')
  const { id } = await start('elsewhere', { secretKey })
  const error = await alone.connect(id).catch(String)
  expect(error).toMatch(/ERR_UNREACHABLE|no address is known for .*among the peers known to this node, on this host;/)
  const dialled = alone.connect(id)
  await start('machine', { secretKey })
  expect(await dialled).toBe(id)
})

it('warns two nodes that have the same key', async () => {
  const secretKey = generateSecretKey()
  const [first, second] = [listening(), listening()]
  const { id } = await start('machine', { secretKey, logger: first.logger })
  await start('machine', { secretKey, logger: second.logger })
  await eventually('both are warned', () => first.warnings.length > 0 && second.warnings.length > 0)
  for (const { warnings } of [first, second]) expect(warnings).toEqual([expect.stringMatching(`${process.pid} .*same secret key.*${id}`)])
})

function failKill(code: string): void {
  vi.spyOn(process, 'kill').mockImplementation(() => {
    throw Object.assign(new Error(code), { code })
  })
}

function replaceStart(token: string): void {
  for (const name of entries()) renameSync(join(directory, name), join(directory, name.split('.').with(3, token).join('.')))
}

const beDenoWithoutRun = (): void => void vi.stubGlobal('Deno', { permissions: { querySync: () => ({ state: 'prompt' }) } })

it.each([
  ['it may not be signalled', true, () => failKill('EPERM')],
  ['the runtime would ask for permission', true, () => (beDenoWithoutRun(), failKill('ESRCH'))],
  ['it could not read its start time', true, () => replaceStart('once')],
  ['it has ended', false, () => failKill('ESRCH')],
  ['its pid was reused', process.platform !== 'linux', () => replaceStart('1')],
])('the file of a process is kept when %s: %s', async (_, isKept, arrange) => {
  const { id } = await start('machine')
  arrange()
  const [name] = entries()
  const shown = shownTo(await start('machine'))
  expect([entries().includes(name!), shown.has(id)]).toEqual([isKept, isKept])
})

it('does not warn of its own key in a file whose process it cannot check', async () => {
  const [secretKey, { logger, warnings }] = [generateSecretKey(), listening()]
  await start('machine', { secretKey })
  beDenoWithoutRun()
  await start('machine', { secretKey, logger })
  expect(warnings).toEqual([])
})

it('stays out of the public DHT without an error if the variable forbids it', async () => {
  vi.stubEnv('MOSAIK_ZERO_CONFIG', 'lan')
  const table = await (await start('machine')).rendezvous.join({ kind: 'public' })
  await table.provide(uniqueId('key'))
  for await (const addresses of table.find(uniqueId('key'))) expect(addresses).toBeUndefined()
})

it('goes on when the directory is removed', async () => {
  const seen = shownTo(await start('machine'))
  rmSync(directory, { recursive: true })
  const { id } = await start('machine')
  await eventually('the newcomer is shown', () => seen.has(id))
})

it('warns once where nothing can be written, and starts', async () => {
  mkdirSync(directory)
  writeFileSync(join(directory, 'file'), '')
  vi.stubEnv('MOSAIK_MACHINE_DIR', join(directory, 'file', 'below'))
  const { logger, warnings } = listening()
  const endpoint = await start('machine', { logger })
  expect(endpoint.addresses).not.toEqual([])
  expect(warnings).toEqual([expect.stringMatching(/may not find each other.*ENOTDIR/)])
})

it.each([
  ['can be written by others (mode 777 instead of 700)', () => chmodSync(directory, 0o777)],
  ['is not a directory', () => (rmSync(directory, { recursive: true }), writeFileSync(directory, ''))],
])('refuses a directory that %s', async (fault, spoil) => {
  mkdirSync(directory)
  spoil()
  await expect(start('machine')).rejects.toMatchObject({ code: 'ERR_STORAGE', message: expect.stringContaining(fault) as string })
})
