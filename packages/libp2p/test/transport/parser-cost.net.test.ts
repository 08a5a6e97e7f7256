// Work is counted as V8's executions of functions and blocks, which includes libp2p's code and does not depend on the machine's load.
import { Session } from 'node:inspector/promises'
import { connect as connectPlain } from 'node:net'
import { connect } from 'node:tls'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { seededPrng } from '@mosaik/core'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import { afterAll, expect, it } from 'vitest'
import { sized } from '../../../../tools/test/time.ts'
import { createEndpoint } from '../../src/index.ts'
import { quic } from '../../src/transport/quic/transport.ts'
import { createTlsIdentity } from '../../src/transport/tls/certificate.ts'
import { MUX_PROTOCOL } from '../../src/transport/tls/connection.ts'
import { damaged, pick } from '../support/fuzz.ts'
import { frame } from '../support/mux-garbage.ts'

/** The steps that a connection may cost at both ends together, and each of its bytes. */
const STEPS = { connection: 200_000, byte: 10 }

const session = new Session()
session.connect()
await session.post('Profiler.enable')
await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true })

/** Returns the steps since the last call. */
async function steps() {
  const { result } = await session.post('Profiler.takePreciseCoverage')
  const others = result.filter(({ url }) => !url.includes('parser-cost'))
  return others.flatMap(({ functions }) => functions.flatMap(({ ranges }) => ranges)).reduce((sum, { count }) => sum + count, 0)
}

const listen = ['/ip4/127.0.0.1/tcp/0', '/ip4/127.0.0.1/udp/0/quic-v1']
const server = await createEndpoint('cost', { listen, secret: 'ab'.repeat(32), logger: false })
const stranger = await createLibp2p({
  transports: [quic(), tcp()],
  connectionEncrypters: [noise()],
  streamMuxers: [yamux()],
  connectionMonitor: { enabled: false },
})
afterAll(async () => {
  session.disconnect()
  await Promise.all([server.close(), stranger.stop()])
})
const [tcpAddress, quicAddress] = [/tcp\/\d+\/p2p/, /quic/].map((kind) => server.addresses.find((address) => kind.test(address)))
const place = { host: '127.0.0.1', port: Number(tcpAddress.split('/')[4]) }
const { context } = await createTlsIdentity(await generateKeyPair('Ed25519'))

const onSocket = (socket, bytes) =>
  new Promise((resolve) =>
    socket
      .on('error', () => {})
      .on('close', resolve)
      .resume()
      .end(bytes),
  )
const onTcp = (bytes) => onSocket(connectPlain(place), bytes)

/** The mark forces a response, so the server reads the connection when the bytes arrive. */
async function onTls(bytes) {
  const socket = connect({ ...place, secureContext: context, ALPNProtocols: [MUX_PROTOCOL], rejectUnauthorized: false })
  await new Promise((resolve) => socket.once('data', resolve).write(frame(6, 0)))
  await onSocket(socket, bytes)
}

const onTlsStream = (size) => (bytes) =>
  onTls(Buffer.concat(Array.from({ length: bytes.length / size }, (_, i) => frame(1, 1, bytes.subarray(i * size, (i + 1) * size)))))

const onStream = (address) => async (bytes) => {
  const connection = await stranger.dial(multiaddr(address), { force: true })
  const stream = await connection.muxer.createStream()
  await new Promise((resolve) => {
    stream.addEventListener('message', () => {})
    stream.addEventListener('close', resolve)
    stream.send(bytes)
    stream.close().catch(() => {})
  })
  connection.abort(new Error('done'))
}

const line = (text) => Buffer.from(`${String.fromCharCode(text.length + 1)}${text}\n`)
const NOTHING = Buffer.alloc(0)
const HEADER = line('/multistream/1.0.0')
const CONTROL = Buffer.concat([HEADER, line('/mosaik/control/1.0')])
/** A length that never ends, empty messages, and the shortest ones that each parser accepts. */
const LENGTHS = [Buffer.of(0x80), Buffer.of(0)]
const LINES = [...LENGTHS, line(''), line('ls'), HEADER]
const CONTROL_FRAMES = [...LENGTHS, ...[4, 5, 99].map((type) => Buffer.of(0, 0, 0, 1, type))]
const MUX_FRAMES = [frame(1, 1, Buffer.of(0x80)), ...[1, 6, 8].map((type) => frame(type, 1))]

it.each([
  ['negotiation on TCP', onTcp, HEADER, LINES],
  ["Noise's handshake", onTcp, Buffer.concat([HEADER, line('/noise')]), LENGTHS],
  ["TLS's handshake", onTcp, Buffer.of(0x16, 3, 1), LENGTHS],
  ["TLS's multiplexer", onTls, NOTHING, MUX_FRAMES],
  ['negotiation on TLS', onTlsStream(1000), HEADER, LINES],
  ['negotiation on yamux', onStream(tcpAddress), HEADER, LINES],
  ['negotiation on QUIC', onStream(quicAddress), HEADER, LINES],
  ['the control stream on TLS', onTlsStream(1000), CONTROL, CONTROL_FRAMES],
  ['the control stream on QUIC', onStream(quicAddress), CONTROL, CONTROL_FRAMES],
])('%s costs work in proportion to the bytes of a peer without the secret', async (_, send, opening, units) => {
  const prng = seededPrng(Number(process.env.FC_SEED ?? 1))
  const drawn = Array.from({ length: sized(3, 100) }, () => Buffer.concat([pick(prng, units), damaged(prng, pick(prng, units))]))
  await send(opening) // the first connection loads modules
  for (const unit of [...units, ...drawn]) {
    const bytes = Buffer.concat([opening, Buffer.alloc(100_000 + (prng.uint32() % 100_000), unit)])
    await steps()
    await send(bytes)
    expect(await steps(), `repetitions of ${unit.toString('hex')}`).toBeLessThan(STEPS.connection + STEPS.byte * bytes.length)
  }
})
