import { once } from 'node:events'
import { connect as connectPlain, type AddressInfo, type Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { connect, type ConnectionOptions } from 'node:tls'
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import type { PrivateKey } from '@libp2p/interface'
import { seededPrng, splitAddress } from '@mosaik/core'
import { expect, it, onTestFinished } from 'vitest'
import { createEndpoint } from '../../src/index.ts'
import { TlsAcceptor } from '../../src/transport/tls/acceptor.ts'
import { MUX_PROTOCOL } from '../../src/transport/tls/connection.ts'
import { createTlsIdentity } from '../../src/transport/tls/certificate.ts'
import { alarms, damaged, pick } from '../support/fuzz.ts'
import { frame, garbage } from '../support/mux-garbage.ts'

const HOST = '127.0.0.1'
const key = await generateKeyPairFromSeed('Ed25519', new Uint8Array(32).fill(1))
const closed = (socket: Socket): Promise<unknown> =>
  new Promise((resolve) =>
    socket
      .on('error', () => {})
      .on('close', resolve)
      .resume(),
  )

const optionsOf = async (identity: PrivateKey): Promise<ConnectionOptions> => ({
  secureContext: (await createTlsIdentity(identity)).context,
  ALPNProtocols: [MUX_PROTOCOL],
  rejectUnauthorized: false,
})

function clientHello(options: ConnectionOptions): Promise<Buffer> {
  return new Promise((resolve) => {
    const write = (bytes: Buffer): void => {
      resolve(Buffer.from(bytes))
      setImmediate(() => client.destroy())
    }
    const client = connect({ ...options, socket: new Duplex({ read() {}, write }) })
  })
}

const line = (text: string): Buffer => Buffer.concat([Buffer.of(text.length + 1), Buffer.from(`${text}\n`)])
const PROTOCOLS = ['control/1.0', 'control/1.1', 'seen/1.0', 'reach/1.0', 'upgrade/1.1'].map((name) => `/mosaik/${name}`)
/** Control frames of every type, complete and too short, and an oversized length. */
const BODIES = [1, 2, 3, 4, 5, 6, 7].flatMap((type) =>
  [1, 59].map((size) => Buffer.concat([Buffer.of(0, 0, 0, size, type), Buffer.alloc(size - 1, 1)])),
)
const PAYLOADS = [...PROTOCOLS, '/meshsub/1.2.0', '/libp2p/circuit/relay/0.2.0/stop', '/echo/1.0', 'ls'].flatMap((protocol) =>
  [...BODIES, Buffer.alloc(12, 255)].map((body) => Buffer.concat([line('/multistream/1.0.0'), line(protocol), body])),
)

it.each(['/tcp/0/tls', '/tcp/0'])(
  'survives bad handshakes, certificates and frames at %s, and still serves a peer',
  { tags: ['slow'] },
  async (suffix) => {
    const prng = seededPrng(1)
    const logged: string[] = []
    await using server = await createEndpoint('fuzz', { listen: [`/ip4/${HOST}${suffix}`], logger: alarms(logged) })
    server.handle('/echo/1.0', (stream) => void stream.readable.pipeTo(stream.writable).catch(() => {}))
    const port = Number(splitAddress(server.addresses[0]!).address.split('/')[4])
    const valid = await optionsOf(key)
    const hello = await clientHello(valid)

    for (let round = 0; round < 40; round++) {
      const socket = connectPlain(port, HOST)
      const bytes = pick(prng, [damaged(prng, hello), damaged(prng, hello.subarray(0, 120)), prng.bytes(40), Buffer.of(0x16)])
      socket.write(bytes, () => (round % 3 === 0 ? socket.resetAndDestroy() : socket.end()))
      await closed(socket)
    }

    const forged = (type: string, raw: Uint8Array, signature: Uint8Array): PrivateKey =>
      ({ publicKey: { type, raw }, sign: () => signature }) as never
    const strangers: ConnectionOptions[] = [{ rejectUnauthorized: false }, { ...valid, ALPNProtocols: ['h2'] }]
    for (const type of ['RSA', 'Ed25519', 'secp256k1', 'ECDSA'])
      for (const size of [0, 32, 33]) strangers.push(await optionsOf(forged(type, prng.bytes(size), prng.bytes(2 * size))))
    for (const options of strangers) await closed(connect({ ...options, host: HOST, port }))

    for (let round = 0; round < 20; round++) {
      const socket = connect({ ...valid, host: HOST, port }).setNoDelay()
      const gone = closed(socket)
      const frames = garbage(prng, PAYLOADS)
      // The mark forces a response, so the server has opened the streams when the other frames arrive.
      socket.write(Buffer.concat([...frames.slice(0, 3), frame(6, 0)]))
      socket.once('data', () => socket.end(Buffer.concat(frames.slice(3))))
      await gone
    }

    await using client = await createEndpoint('fuzz', { listen: [] })
    const stream = await client.open(
      server.addresses.find((address) => address.includes('/tls'))!,
      '/echo/1.0',
    )
    stream.send(Buffer.from('hello'))
    stream.end()
    expect(await new Response(stream.readable).text()).toBe('hello')
    expect(logged).toEqual([])
  },
)

it('closes silent and trickling handshakes at the time limit, and frees their places', async () => {
  const log = { trace() {}, error() {} }
  const init = { identity: () => createTlsIdentity(key), logger: { forComponent: () => log }, handshakeMs: 100, maxHandshakes: 2 }
  const acceptor = new TlsAcceptor(init as never)
  const server = await acceptor.server
  onTestFinished(() => {
    acceptor.close()
    server.close()
  })
  await once(server.listen(0, HOST), 'listening')
  const { port } = server.address() as AddressInfo
  const failures: unknown[] = []
  server.on('tlsClientError', ({ code }: NodeJS.ErrnoException) => failures.push(code))
  for (let round = 0; round < 2; round++) {
    const [silent, slow] = [connectPlain(port, HOST), connectPlain(port, HOST)]
    slow.write(Buffer.of(0x16, 3, 1, 0x3f, 0xff))
    const trickle = setInterval(() => slow.write('x'), 20)
    await Promise.all([closed(silent), closed(slow)]).finally(() => clearInterval(trickle))
  }
  expect(failures).toEqual(Array.from({ length: 4 }, () => 'ERR_TLS_HANDSHAKE_TIMEOUT'))
})

it('closes sockets that have sent nothing together with a shared port', async () => {
  const server = await createEndpoint('fuzz', { listen: [`/ip4/${HOST}/tcp/0`] })
  const port = Number(server.addresses[0]!.split('/')[4])
  const late = connectPlain(port, HOST)
  const gone = closed(late)
  await once(late, 'connect')
  await closed(connectPlain(port, HOST).end('x')) // The server has accepted both sockets now.
  await server.close()
  late.write('x')
  await gone
})
