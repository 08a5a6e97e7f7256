import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { expect, it, onTestFinished } from 'vitest'
import { latencyBound } from '../../../../tools/test/time.ts'
import { createNetwork, defineFunction, peerIdOf, secretKey } from '../../src/index.ts'

const entries = (): string[] => readdirSync(process.env['MOSAIK_MACHINE_DIR']!)

const program = `
  import { createNetwork, secretKey } from '@mosaik/node'
  const listen = ['/ip4/127.0.0.1/udp/0/quic-v1', '/ip4/127.0.0.1/tcp/0']
  const network = await createNetwork('zero', { zeroConfig: 'machine', secretKey: secretKey('a seed'), listen })
  const began = performance.now()
  await network.discovery.catalog.until((catalog) => catalog.size > 0)
  console.log(performance.now() - began)
`

/** Runs the program in its own process until it has found a peer. Returns the process and the time that took, ms. */
async function run(): Promise<{ readonly child: ChildProcess; readonly tookMs: number }> {
  const child = spawn(process.execPath, ['--conditions=@mosaik/source', '--input-type=module', '--eval', program], {
    cwd: import.meta.dirname,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  onTestFinished(() => void child.kill('SIGKILL'))
  const [line] = (await once(createInterface(child.stdout), 'line')) as [string]
  return { child, tookMs: Number(line) }
}

it('finds a process by the name alone, and again when it was killed and runs anew with its key', async () => {
  await using network = await createNetwork('zero', { zeroConfig: 'machine', listen: ['/ip4/127.0.0.1/udp/0/quic-v1'] })
  const id = peerIdOf(secretKey('a seed'))
  const first = await run()
  const { startedAt } = await network.discovery.catalog.until((catalog) => catalog.has(id)).then((catalog) => catalog.get(id)!)
  first.child.kill('SIGKILL')
  await once(first.child, 'exit')
  const second = await run()
  await network.discovery.catalog.until((catalog) => (catalog.get(id)?.startedAt ?? 0) > startedAt)
  expect(entries()).toHaveLength(2) // the killed process's entry has been removed
  // An idle machine needs a tenth of this bound.
  for (const { tookMs } of [first, second]) latencyBound(tookMs, 2_000)
})

it("a new node's callAll reaches the handlers that its first search finds, and nobody if it is alone", async () => {
  const Ping = defineFunction('ping')
  await using first = await createNetwork('zero-calls', { zeroConfig: 'machine' })
  expect((await first.functions.caller(Ping).callAll()).size).toBe(0)
  first.functions.serve(Ping, () => 'pong')
  await using second = await createNetwork('zero-calls', { zeroConfig: 'machine' })
  expect([...(await second.functions.caller(Ping).callAll())]).toEqual([[first.local.id, { status: 'fulfilled', value: 'pong' }]])
})
