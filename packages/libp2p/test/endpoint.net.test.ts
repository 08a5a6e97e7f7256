import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '@mosaik/core'
import { systemClock } from '@mosaik/core/system'
import { endpointSuite } from '@mosaik/core/testing'
import { describe, it } from 'vitest'
import { TIME_FACTOR } from '../../../tools/test/time.ts'
import { createEndpoint, type EndpointOptions } from '../src/index.ts'

let counter = 0
const unixSocket = (): string => `/unix/${encodeURIComponent(join(tmpdir(), `mosaik-${process.pid}-${++counter}.sock`))}`

interface Transport {
  readonly name: string
  readonly options: () => EndpointOptions
  /** Cases that are known to fail, at least once in `TRIES`: the test asserts that they do, so that this list stays true. */
  readonly failures?: readonly string[]
  /** Cases that run with no others beside them. */
  readonly alone?: readonly string[]
}

const transports: readonly Transport[] = [
  { name: 'QUIC', options: () => ({ listen: ['/ip4/127.0.0.1/udp/0/quic-v1'] }) },
  { name: 'TLS', options: () => ({ listen: ['/ip4/127.0.0.1/tcp/0/tls'] }) },
  // Noise and yamux, which released nodes speak over TCP, too.
  { name: 'Unix sockets', options: () => ({ listen: [unixSocket()] }) },
  { name: "Unix sockets, libp2p's TLS", options: () => ({ listen: [unixSocket()], encryption: 'tls' }) },
  { name: 'memory', options: () => ({ listen: [`/memory/suite-${++counter}`] }) },
  {
    name: 'stock QUIC',
    options: () => ({ listen: ['/ip4/127.0.0.1/udp/0/quic-v1'], quic: 'stock' }),
    // A reset looks like an end, and pause does nothing.
    failures: [
      'a reset by the dialer is not an end',
      'a reset by the acceptor is not an end',
      'a paused reader stops the writer, and resume delivers all in order',
      'a reset is an error of the web stream',
      'an accept handler that throws harms only its stream',
    ],
    // It reads 4 KiB in each turn of the event loop, and a goodbye waits 1.5 s for what is under way.
    alone: ['close delivers what was sent, and tells the others'],
  },
]

/** A reset that is lost nearly always comes through once in a while. */
const TRIES = 4
/** For cases without a limit of their own. */
const CASE_MS = 20_000

async function repeat(body: () => Promise<void>): Promise<void> {
  for (let left = TRIES; left > 0; left--) await body()
}

for (const { name, options, failures = [], alone = [] } of transports) {
  endpointSuite(
    name,
    () => ({
      clock: systemClock,
      create: (network, suite) => createEndpoint(network, { logger: silentLogger, ...options(), ...suite }),
    }),
    {
      describe,
      // Each case has endpoints of its own and mostly waits.
      it: (title, body, timeout = CASE_MS) => {
        const run = alone.includes(title) ? it : it.concurrent
        return failures.includes(title) ? it.fails(title, () => repeat(body), timeout * TRIES) : run(title, body, timeout)
      },
    },
    { timeFactor: TIME_FACTOR },
  )
}
