import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { issueJwt, jwtValidator } from '@mosaik/core/jwt'
import { createNetwork, defineMap, randomId } from '@mosaik/node'
import { expect, it, onTestFinished } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'

const KEY = { alg: 'HS256', key: '5e'.repeat(32) }
const SECRET = 'the secret of the database'
const SETUP = `
  import { issueJwt, jwtValidator } from '${new URL('../../../packages/core/src/jwt/index.ts', import.meta.url)}'
  const key = ${JSON.stringify(KEY)}
  export const options = () => ({ requireTicket: jwtValidator({ keys: [key] }) })
  export const start = ({ discovery, local }) => discovery.addTicket(issueJwt({ key, peer: local.id, expiresIn: '1h' }))`

it('serves a guarded database, stops gracefully, and starts again with its data', { timeout: 60_000 * TIME_FACTOR }, async () => {
  const home = mkdtempSync(join(tmpdir(), 'mosaik-serve-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  writeFileSync(join(home, 'setup.mjs'), SETUP)
  const shared = { MOSAIK_NETWORK_ID: randomId(), MOSAIK_NETWORK_SECRET: randomId(), MOSAIK_LISTEN: '127.0.0.1:0', MOSAIK_CLIENT: 'true' }
  const own = { MOSAIK_DATA_DIR: join(home, 'data'), MOSAIK_REPLICAS: '1', MOSAIK_CLI_COLLECTION_SECRET: SECRET, MOSAIK_ZERO_CONFIG: 'off' }
  const serve = async () => {
    const main = fileURLToPath(new URL('../src/main.ts', import.meta.url))
    const argv = [
      '--conditions=@mosaik/source',
      main,
      'serve',
      'shop',
      '--json',
      '--metrics',
      '127.0.0.1:0',
      '--setup',
      join(home, 'setup.mjs'),
    ]
    const env = { ...process.env, XDG_CONFIG_HOME: home, ...shared, ...own }
    const child = spawn(process.execPath, argv, { env, stdio: ['ignore', 'pipe', 'inherit'] })
    onTestFinished(() => void child.kill('SIGKILL'))
    const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
    const started = JSON.parse((await lines.next()).value)
    expect(JSON.parse((await lines.next()).value)).toMatchObject({ event: 'ready', databases: ['shop'] })
    return { child, ...started }
  }

  const first = await serve()
  await using client = await createNetwork(shared.MOSAIK_NETWORK_ID, { env: shared, bootstrap: first.addresses, logger: false })
  client.discovery.addTicket(issueJwt({ key: KEY, peer: client.local.id, expiresIn: '1h' }))
  const db = client.database('shop', { secret: SECRET, requireTicket: jwtValidator({ keys: [KEY] }) })
  const stock = db.writer(defineMap('stock'), { copy: false })
  await stock.insert('bolts', 7)
  expect((await fetch(new URL('/readyz', first.metrics))).status).toBe(200)
  expect(await (await fetch(first.metrics)).text()).toMatch(/^mosaik_groups_clients\{.*\} 1$/m)

  first.child.kill('SIGTERM')
  expect(await once(first.child, 'exit')).toEqual([0, null])
  const second = await serve()
  client.discovery.dial(...second.addresses)
  expect(second.peer).toBe(first.peer)
  expect(await stock.fetch('bolts')).toBe(7)
})

it('refuses an empty MOSAIK_DATA_DIR', { timeout: 60_000 * TIME_FACTOR }, () => {
  const own = { MOSAIK_NETWORK_ID: randomId(), MOSAIK_LISTEN: '127.0.0.1:0', MOSAIK_ZERO_CONFIG: 'off', MOSAIK_DATA_DIR: '' }
  const argv = ['--conditions=@mosaik/source', fileURLToPath(new URL('../src/main.ts', import.meta.url)), 'serve', 'shop']
  const { status, stderr } = spawnSync(process.execPath, argv, { env: { ...process.env, ...own }, timeout: 20_000 * TIME_FACTOR })
  expect([status, `${stderr}`]).toEqual([2, expect.stringContaining('MOSAIK_DATA_DIR is empty')])
})

it.each([
  ['shop', { MOSAIK_BOOTSTRAP: '127.0.0.1:1', MOSAIK_REPLICAS: '3' }, 'where to keep the data'],
  ['--sql 0 --group-secret key', { MOSAIK_PEERS: '127.0.0.1:1', MOSAIK_IN_MEMORY: 'true' }, 'how many replicas there are'],
])('serve %s refuses to start with only %j', { timeout: 60_000 * TIME_FACTOR }, (words, given, unknown) => {
  const own = { MOSAIK_NETWORK_ID: randomId(), MOSAIK_LISTEN: '127.0.0.1:0', MOSAIK_ZERO_CONFIG: 'off', MOSAIK_SQL_TOKEN: randomId() }
  const argv = ['--conditions=@mosaik/source', fileURLToPath(new URL('../src/main.ts', import.meta.url)), 'serve', ...words.split(' ')]
  const { status, stderr } = spawnSync(process.execPath, argv, { env: { ...process.env, ...own, ...given }, timeout: 20_000 * TIME_FACTOR })
  expect([status, `${stderr}`]).toEqual([2, expect.stringMatching(`does not know ${unknown}\\. .*MOSAIK_CLIENT`)])
})
