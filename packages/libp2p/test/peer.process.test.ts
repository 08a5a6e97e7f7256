import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { createMetrics, silentLogger, splitAddress } from '@mosaik/core'
import type { ByteStream, Endpoint, Metrics, PeerId } from '@mosaik/core'
import { describe, expect, it, type TestContext } from 'vitest'
import { canRun } from '../../../tools/test/prerequisite.ts'
import { latencyBound, TIME_FACTOR } from '../../../tools/test/time.ts'
import { createEndpoint } from '../src/index.ts'

/** How soon a killed or stopped process must be noticed over QUIC. */
const NOTICED_MS = 4000
/**
 * How soon a killed process must be noticed over TLS, where the kernel reports it. Most of this is for the process to
 * exit on a busy machine.
 */
const AT_ONCE_MS = 250

/** More connections than Node's default backlog of 511 holds. */
const CROWD = 600
const SOMAXCONN = '/proc/sys/net/core/somaxconn'
const hasLongQueues = existsSync(SOMAXCONN) && Number(readFileSync(SOMAXCONN, 'utf8')) >= CROWD

interface Peer {
  readonly child: ChildProcess
  readonly address: string
  readonly id: PeerId
}

async function startPeer(t: TestContext, transport: 'quic' | 'tcp' | 'tls'): Promise<Peer> {
  const child = fork(join(import.meta.dirname, 'support/peer-process.ts'), [transport], { execArgv: ['--conditions=@mosaik/source'] })
  t.onTestFinished(() => void child.kill('SIGKILL'))
  const [{ address }] = (await once(child, 'message')) as [{ address: string }]
  return { child, address, id: splitAddress(address).peerId! }
}

async function startEndpoint(t: TestContext, transport: 'quic' | 'tcp', metrics?: Metrics): Promise<Endpoint> {
  const listen = [transport === 'tcp' ? '/ip4/127.0.0.1/tcp/0' : '/ip4/127.0.0.1/udp/0/quic-v1']
  const endpoint = await createEndpoint('process-test', { listen, logger: silentLogger, ...(metrics === undefined ? {} : { metrics }) })
  t.onTestFinished(() => endpoint.close())
  return endpoint
}

interface Conversation {
  readonly stream: ByteStream
  readonly closed: Promise<Error | undefined>
  /** Sends and waits for the echo. */
  ask(): Promise<void>
}

async function converse(endpoint: Endpoint, address: string): Promise<Conversation> {
  const stream = await endpoint.open(address, '/echo/1.0')
  const { promise: closed, resolve } = Promise.withResolvers<Error | undefined>()
  let answered: (() => void) | undefined
  stream.attach({ onData: () => answered?.(), onDrain: () => undefined, onEnd: () => undefined, onClose: resolve })
  const ask = (): Promise<void> =>
    new Promise<void>((done) => {
      answered = done
      stream.send(new Uint8Array(100))
    })
  await ask()
  return { stream, closed, ask }
}

/** Waits until the peer is disconnected and returns how long that took, ms. */
async function lost(endpoint: Endpoint, peer: PeerId): Promise<number> {
  const began = performance.now()
  await endpoint.connections.until((peers) => !peers.has(peer), { signal: AbortSignal.timeout(25_000 * TIME_FACTOR) })
  return performance.now() - began
}

// Detecting a silent peer can take 15 s, and processes start slowly on a busy machine.
describe('a peer in another process', { timeout: 60_000 * TIME_FACTOR }, () => {
  it('that is killed is noticed within 4 s, and all its streams close', async (t) => {
    const peer = await startPeer(t, 'quic')
    const endpoint = await startEndpoint(t, 'quic')
    const conversations = await Promise.all(Array.from({ length: 10 }, () => converse(endpoint, peer.address)))
    peer.child.kill('SIGKILL')
    latencyBound(await lost(endpoint, peer.id), NOTICED_MS)
    for (const { closed } of conversations) expect(await closed).toBeInstanceOf(Error)
  })

  it('that is killed behind TLS is noticed at once, by all streams as well', async (t) => {
    const peer = await startPeer(t, 'tcp')
    const endpoint = await startEndpoint(t, 'tcp')
    const conversations = await Promise.all(Array.from({ length: 10 }, () => converse(endpoint, peer.address)))
    const ends = Promise.all(conversations.map(({ closed }) => closed))
    peer.child.kill('SIGKILL')
    latencyBound(await lost(endpoint, peer.id), AT_ONCE_MS)
    for (const error of await ends) expect(error).toBeInstanceOf(Error)
  })

  it('that is stopped is noticed within 4 s', async (t) => {
    const peer = await startPeer(t, 'quic')
    const endpoint = await startEndpoint(t, 'quic')
    const { closed } = await converse(endpoint, peer.address)
    peer.child.kill('SIGSTOP')
    latencyBound(await lost(endpoint, peer.id), NOTICED_MS)
    expect(await closed).toBeInstanceOf(Error)
  })

  it
    .runIf(canRun('a crowd at a busy peer', hasLongQueues ? undefined : `the kernel queues fewer than ${CROWD} connections`))
    .for(['tcp', 'tls'] as const)('that accepts nothing still has room for a crowd of dialers (%s)', async (transport, t) => {
    const peer = await startPeer(t, transport)
    peer.child.kill('SIGSTOP')
    const sockets = Array.from({ length: CROWD }, () => connect(Number(peer.address.split('/')[4]), '127.0.0.1'))
    t.onTestFinished(() => sockets.forEach((socket) => socket.destroy()))
    await Promise.all(sockets.map((socket) => once(socket, 'connect')))
    expect(sockets.filter((socket) => socket.readyState === 'open')).toHaveLength(CROWD)
  })

  it.concurrent('that is stopped behind TLS is dead after 15 s of silence', async (t) => {
    const peer = await startPeer(t, 'tcp')
    const metrics = createMetrics()
    const endpoint = await startEndpoint(t, 'tcp', metrics)
    const { closed } = await converse(endpoint, peer.address)
    peer.child.kill('SIGSTOP')
    latencyBound(await lost(endpoint, peer.id), 18_000)
    expect(await closed).toBeInstanceOf(Error)
    expect(metrics.text()).toMatch(/mosaik_network_connections_suspect\{[^}]*\} 1/)
  })

  it.concurrent.for(['quic', 'tcp'] as const)(
    'whose event loop is blocked for 11 s is suspect, and survives (%s)',
    async (transport, t) => {
      const peer = await startPeer(t, transport)
      const metrics = createMetrics()
      const endpoint = await startEndpoint(t, transport, metrics)
      const { ask } = await converse(endpoint, peer.address)
      const unblocked = once(peer.child, 'message')
      peer.child.send({ block: 11_000 })
      await unblocked
      await ask()
      expect(endpoint.connections.value.has(peer.id)).toBe(true)
      expect(metrics.text()).toMatch(/mosaik_network_connections_suspect\{[^}]*\} 1/)
    },
  )

  it('is not held silent while our own event loop is blocked', async (t) => {
    const peer = await startPeer(t, 'quic')
    const metrics = createMetrics()
    const endpoint = await startEndpoint(t, 'quic', metrics)
    const { ask } = await converse(endpoint, peer.address)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 9000)
    await ask()
    expect(metrics.text()).not.toMatch(/mosaik_network_connections_suspect\{[^}]*\} [1-9]/)
  })

  it.concurrent('that was killed and runs again at another address is found there', async (t) => {
    const peer = await startPeer(t, 'quic')
    const endpoint = await startEndpoint(t, 'quic')
    await converse(endpoint, peer.address)
    peer.child.kill('SIGKILL')
    const again = await startPeer(t, 'quic')
    await converse(endpoint, again.address)
  })

  it.concurrent('ends by itself after close', async (t) => {
    const peer = await startPeer(t, 'quic')
    const endpoint = await startEndpoint(t, 'quic')
    await converse(endpoint, peer.address)
    const exit = once(peer.child, 'exit')
    const began = performance.now()
    peer.child.send({ close: true })
    expect(await exit).toEqual([0, null])
    latencyBound(performance.now() - began, 4000)
  })
})
