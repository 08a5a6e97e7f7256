/** The programs work with a network secret, and nothing that they or the library print contains it. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { format, inspect as show } from 'node:util'
import { createNetwork, defineMap, inspect, randomId } from '@mosaik/node'
import { expect, it, onTestFinished, vi } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import { cookieFor } from './ui/login.ts'

const [OLD, NEW, WRONG] = ['canary-4f1c9a7e52d8b3e6', 'canary-0b6d2e91c7a4f358', 'canary-93e7a1c05d2f68b4']
/** The common prefix of the secrets as text, hex, base64 and a list of bytes. */
const CANARY = /canary-|63\s?61\s?6e\s?61\s?72\s?79|Y2FuYXJ5|99,\s*97,\s*110,\s*97,\s*114,\s*121/
const LISTEN = '/ip4/127.0.0.1/udp/0/quic-v1'
const patience = { timeout: 30_000 * TIME_FACTOR }

it('keeps the secret out of all output', { timeout: 120_000 * TIME_FACTOR }, async () => {
  const home = mkdtempSync(join(tmpdir(), 'mosaik-secret-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  let all = ''
  const start = (file: string, argv: readonly string[], variables: Readonly<Record<string, string>> = {}) => {
    const env = { ...process.env, XDG_CONFIG_HOME: home, HOME: home, DEBUG: '*', MOSAIK_LISTEN: LISTEN, ...variables }
    const path = fileURLToPath(new URL(file, import.meta.url))
    const child = spawn(process.execPath, ['--conditions=@mosaik/source', path, ...argv, '-vv'], { env, stdio: ['ignore', 'pipe', 'pipe'] })
    onTestFinished(() => void child.kill('SIGKILL'))
    let stdout = ''
    child.stdout.on('data', (chunk) => void (stdout += chunk))
    for (const output of [child.stdout, child.stderr]) output.on('data', (chunk) => void (all += chunk))
    const printed = (pattern: RegExp): Promise<string> => vi.waitUntil(() => pattern.exec(stdout)?.[0], patience)
    return { printed, ended: once(child, 'close').then(([code]) => ({ code, stdout })) }
  }
  const mosaik = (command: string, variables = {}) => start('../src/main.ts', command.split(' '), variables)

  const name = randomId()
  const rotating = { MOSAIK_NETWORK_SECRET: NEW, MOSAIK_PREVIOUS_NETWORK_SECRET: OLD }
  const address = await start('../../bootstrap/src/main.ts', ['-n', name, '--json'], rotating).printed(/\/ip4\/[^"]+(?=")/)
  const log = (...args: unknown[]): void => void (all += format(...args))
  const logger = { debug: log, info: log, warn: log, error: log }
  const discovery = { bootstrap: [address], about: { label: 'ann' } }
  await using network = await createNetwork(name, { listen: [LISTEN], secret: [NEW, Buffer.from(OLD)], logger, discovery })
  await network.collections.writer(defineMap<string, number>('stock')).insert('bolts', 7)

  await mosaik(`context save prod -n ${name} --peers ${address} --network-secret ${OLD}`).ended
  expect((await mosaik('context ls --json').ended).stdout).toContain('"hasNetworkSecret":true')
  expect(await mosaik('map stock get bolts').ended).toEqual({ code: 0, stdout: '7\n' })
  await mosaik(`doctor ${address}`, { MOSAIK_NETWORK_SECRET: WRONG }).printed(/has a different network secret/)

  const page = new URL(await mosaik('ui --port 0').printed(/http:\/\/\S+(?=\s)/))
  expect((await fetch(new URL('api/overview', page))).status).toBe(401)
  const headers = cookieFor(page)
  const events = (await fetch(new URL('api/overview', page), { headers })).body!.pipeThrough(new TextDecoderStream())
  let overview = ''
  for await (const chunk of events) if ((overview += chunk).includes('"stock"') && overview.endsWith('\n\n')) break
  expect(overview).toContain('"ann"')
  all += overview
  all += show([network, network.discovery.endpoint], { depth: null, showHidden: true, getters: true, customInspect: false })
  all +=
    JSON.stringify(network) + show(await inspect(network, network.local.id), { depth: null }) + network.discovery.endpoint.metrics.text()
  expect(all).toContain('libp2p:')
  expect(CANARY.exec(all)?.[0]).toBeUndefined()
})
