import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { gunzipSync } from 'node:zlib'
import { expect } from 'vitest'
import { cookieFor } from '../../apps/mosaik/test/ui/login.ts'
import { TIME_FACTOR } from './time.ts'
import { root } from './workspace.ts'

const MOSAIK = ['--conditions=@mosaik/source', join(root, 'apps/mosaik/src/main.ts')]

/**
 * Runs a program of `docs/composing.md`, given by Node's arguments, as an operator would: probes it, points the `mosaik` command
 * of this workspace at it, and stops it. `shown` is the name of its stream or collection.
 */
export async function operate(program: readonly string[], shown: string, isBackedUp: boolean): Promise<void> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'mosaik-composed-'))
  using children = new DisposableStack()
  const start = async (args: readonly string[], variables: NodeJS.ProcessEnv, line: RegExp) => {
    const child = spawn(process.execPath, args, { cwd: root, env: { ...process.env, ...variables }, stdio: ['ignore', 'pipe', 'inherit'] })
    children.defer(() => child.kill('SIGKILL'))
    for await (const text of createInterface(child.stdout)) {
      const [, found] = line.exec(text) ?? []
      if (found !== undefined) return { child, found }
    }
    throw new Error(`${args.join(' ')} ended without printing ${line}`)
  }

  const port = await freePort()
  const own = { HEALTH_PORT: String(port), MOSAIK_DATA_DIR: join(folder.path, 'data'), MOSAIK_REPLICAS: '1' }
  const node = await start(program, own, /^ready at (\S+)/)
  const probe = (path: string) => fetch(`http://127.0.0.1:${port}${path}`)
  expect([(await probe('/healthz')).status, (await probe('/readyz')).status]).toEqual([200, 200])
  expect(await (await probe('/metrics')).text()).toMatch(/^mosaik_network_ready\{.*\} 1$/m)

  const ofTool = { MOSAIK_NETWORK_ID: 'my-app', MOSAIK_BOOTSTRAP: node.found, MOSAIK_ZERO_CONFIG: 'off', XDG_CONFIG_HOME: folder.path }
  const mosaik = (...words: string[]) =>
    promisify(execFile)(process.execPath, [...MOSAIK, ...words], { env: { ...process.env, ...ofTool } })
  expect((await mosaik('doctor')).stdout).toMatch(/\b1 node\b/)
  if (isBackedUp) {
    const file = join(folder.path, 'backup')
    await mosaik('backup', file)
    expect(gunzipSync(readFileSync(file)).toString('latin1')).toContain('tea')
  }
  const page = await start([...MOSAIK, 'ui', '--port', '0'], ofTool, /(http:\/\/\S+)/)
  await readOverviewUntil(page.found, shown)

  node.child.kill('SIGTERM')
  expect(await once(node.child, 'exit')).toEqual([0, null])
}

async function readOverviewUntil(page: string, text: string): Promise<void> {
  const url = new URL('api/overview', page).href
  const response = await fetch(url, { headers: cookieFor(page), signal: AbortSignal.timeout(30_000 * TIME_FACTOR) })
  let received = ''
  for await (const chunk of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
    received += chunk
    if (received.includes(text)) return
  }
  throw new Error(`${url} ended without ${text}: ${received}`)
}

async function freePort(): Promise<number> {
  await using server = createServer().listen(0)
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}
