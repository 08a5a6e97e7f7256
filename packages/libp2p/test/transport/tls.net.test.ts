import { once } from 'node:events'
import { connect as connectPlain, type Socket } from 'node:net'
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { createLibp2p, type Libp2p } from 'libp2p'
import { afterEach, describe, expect, it } from 'vitest'
import { TIME_FACTOR } from '../../../../tools/test/time.ts'
import { MUX_PROTOCOL } from '../../src/transport/tls/connection.ts'
import { createTlsIdentity } from '../../src/transport/tls/certificate.ts'
import { tls } from '../../src/transport/tls/transport.ts'

const nodes: Libp2p[] = []
const sockets: Socket[] = []
afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy()
  for (const node of nodes.splice(0)) await node.stop()
})

async function listen(): Promise<{ node: Libp2p; port: number }> {
  const node = await createLibp2p({ addresses: { listen: ['/ip4/127.0.0.1/tcp/0/tls'] }, transports: [tls()] })
  nodes.push(node)
  return { node, port: Number(node.getMultiaddrs()[0]?.getComponents()[1]?.value) }
}

/** Connects a raw TLS client to a listener and completes the handshake. */
async function secure(port: number, options: ConnectionOptions): Promise<TLSSocket> {
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false, ...options })
  sockets.push(socket)
  await once(socket, 'secureConnect')
  return socket
}

const identity = async (): Promise<ConnectionOptions> => ({
  secureContext: (await createTlsIdentity(await generateKeyPair('Ed25519'))).context,
  ALPNProtocols: [MUX_PROTOCOL],
})

const ended = async (socket: Socket): Promise<void> => {
  socket.on('error', () => undefined)
  socket.resume()
  if (!socket.destroyed) await once(socket, 'close')
}

describe('a TLS listener', () => {
  it('refuses clients that do not prove their identity', async () => {
    const { node, port } = await listen()
    await ended(await secure(port, { ALPNProtocols: [MUX_PROTOCOL] }))
    expect(node.getConnections()).toHaveLength(0)
  })

  it('refuses clients that offer another ALPN protocol', async () => {
    const { port } = await listen()
    await expect(secure(port, { ...(await identity()), ALPNProtocols: ['h2'] })).rejects.toThrow(/no application protocol/)
    await ended(await secure(port, { ...(await identity()), ALPNProtocols: [] }))
  })

  it('hangs up on noise, before and after the handshake, and serves the others', async () => {
    const { node, port } = await listen()
    const plain = connectPlain(port, '127.0.0.1')
    sockets.push(plain)
    plain.write('GET / HTTP/1.1\r\n\r\n')
    await ended(plain)
    const good = await secure(port, await identity())
    const noisy = await secure(port, await identity())
    noisy.write(new Uint8Array(100).fill(0xff))
    await ended(noisy)
    await expect.poll(() => node.getConnections().length, { timeout: 5000 * TIME_FACTOR }).toBe(1)
    expect(good.destroyed).toBe(false)
  })

  it('is not held up by 60 half-open handshakes', async () => {
    const { node, port } = await listen()
    for (let i = 0; i < 60; i++) sockets.push(connectPlain(port, '127.0.0.1').on('error', () => undefined))
    await secure(port, await identity())
    await expect.poll(() => node.getConnections().length, { timeout: 5000 * TIME_FACTOR }).toBe(1)
  })

  it('ends its connections and leaves its port when it closes', async () => {
    const { node, port } = await listen()
    const [open, half] = [await secure(port, await identity()), connectPlain(port, '127.0.0.1')]
    sockets.push(half)
    await once(half, 'connect')
    const all = Promise.all([ended(open), ended(half)])
    await node.stop()
    await all
    await expect(once(connectPlain(port, '127.0.0.1'), 'connect')).rejects.toThrow(/ECONNREFUSED/)
  })
})
