import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { conformance } from './support/conformance.ts'

let counter = 0
const unixSocket = (): string => `/unix/${encodeURIComponent(join(tmpdir(), `mosaik-${process.pid}-${++counter}.sock`))}`

// Unix sockets use Noise and yamux, which released nodes also speak over TCP.
conformance('Unix sockets', () => ({ listen: [unixSocket()] }))
conformance("Unix sockets, libp2p's TLS", () => ({ listen: [unixSocket()], encryption: 'tls' }))
conformance('memory', () => ({ listen: [`/memory/suite-${++counter}`] }))
conformance('stock QUIC', () => ({ listen: ['/ip4/127.0.0.1/udp/0/quic-v1'], quic: 'stock' }), {
  // This transport can report a reset as an end, and it ignores a pause.
  knownFailures: [
    'a reset by the dialer is not an end',
    'a reset by the acceptor is not an end',
    'a paused reader stops the writer, and resume delivers all in order',
    'a reset is an error of the web stream',
    'an accept handler that throws harms only its stream',
  ],
  // It reads 4 KiB per event-loop iteration, and a goodbye waits only 1.5 s for data in flight.
  alone: ['close delivers what was sent, and tells the others'],
})
