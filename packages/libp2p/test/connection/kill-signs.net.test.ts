import { fork } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { silentLogger } from '@mosaik/core'
import { expect, it, onTestFinished, vi } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { refusesPorts } from '../../src/connection/host-probes.ts'
import { createEndpoint } from '../../src/index.ts'

/** Connects to a peer in a process of its own, and exchanges data with it for longer than a steady flow takes. */
async function busyPeer(transport: string) {
  const child = fork(new URL('../support/peer-process.ts', import.meta.url), [transport], { execArgv: ['--conditions=@mosaik/source'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  const [{ address }] = await once(child, 'message')
  const endpoint = await createEndpoint('process-test', { listen: ['/ip4/127.0.0.1/udp/0/quic-v1'], logger: silentLogger })
  onTestFinished(() => endpoint.close())
  const stream = await endpoint.open(address, '/echo/1.0')
  const { promise, resolve } = Promise.withResolvers<void>()
  const until = performance.now() + (transport === 'tls' ? 2_100 : 0)
  let hasEnded = false
  const onData = (): void => {
    if (performance.now() > until) resolve()
    setTimeout(() => hasEnded || stream.send(Uint8Array.of(1)), 50)
  }
  stream.attach({ onData, onDrain() {}, onEnd() {}, onClose: () => void (hasEnded = true) })
  stream.send(Uint8Array.of(1))
  await promise
  child.kill('SIGKILL')
  await endpoint.connections.until((peers) => peers.size === 0)
  return { endpoint, peer: stream.peerId }
}

it('a TLS connection that closes while data arrives shows a kill without a probe', async () => {
  const { endpoint, peer } = await busyPeer('tls')
  expect(endpoint.seemsKilled(peer)).toBe(true)
})

it('over QUIC, the refused port shows a kill', async () => {
  const { endpoint, peer } = await busyPeer('quic')
  expect(endpoint.seemsKilled(peer)).toBe(false)
  await vi.waitUntil(() => endpoint.seemsKilled(peer), 5_000 * TIME_FACTOR)
})

it('a refused port counts unless another port of the peer is open, and a silent one does not', async () => {
  await using server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  await using mute = createSocket('udp4').bind(0, '127.0.0.1')
  const ended = createServer().listen(0, '127.0.0.1')
  await Promise.all([server, mute, ended].map((each) => once(each, 'listening')))
  const [open, silent, closed] = [`tcp/${server.address().port}`, `udp/${mute.address().port}`, `tcp/${ended.address().port}`]
  await once(ended.close(), 'close')
  const cases = [[closed], [closed, silent], [closed, open], [silent], []]
  const results = await Promise.all(cases.map((ports) => refusesPorts(ports.map((port) => `/ip4/127.0.0.1/${port}`))))
  expect(results).toEqual([true, true, false, false, false])
})
