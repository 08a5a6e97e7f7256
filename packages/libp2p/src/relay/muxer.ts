import type { MessageStream, StreamMuxerFactory, Upgrader } from '@libp2p/interface'
import { withOverrides } from '../host.ts'
import { PipeMuxer } from '../stream/pipe-muxer.ts'
import { Mux } from '../transport/mux/mux.ts'

/** Protocol id under which the two ends of a relayed connection agree on the multiplexer of docs/protocol/tls.md. */
const RELAYED_MUX_PROTOCOL = '/mosaik/mux/1.0'

/** libp2p's upgrader, including the member that its interface does not declare. */
interface StockUpgrader extends Upgrader {
  readonly streamMuxers: Map<string, StreamMuxerFactory>
}

/**
 * Returns an upgrader for relayed connections, which prefers Mosaik's multiplexer to yamux.
 *
 * A relay queues all that it receives, so only the two ends can keep its queue short. yamux lets every stream fill its own
 * window, and on a slow link calls and heartbeats would wait behind the sum of those windows. Mosaik's multiplexer
 * limits the data in flight on the whole connection, and sends small messages first.
 */
export function withRelayedMuxer(upgrader: Upgrader): Upgrader {
  const streamMuxers = new Map([[RELAYED_MUX_PROTOCOL, relayedMuxer], ...upgrader.getStreamMuxers()])
  const relayed = withOverrides(upgrader as StockUpgrader, { streamMuxers })
  return withOverrides<Upgrader>(relayed, {
    // The encryption's handshake would offer only the node's common multiplexers, so the dialer negotiates after it.
    upgradeOutbound: (connection, options) =>
      relayed.upgradeOutbound(connection, { ...options, skipStreamMuxerNegotiation: true } as never),
  })
}

const relayedMuxer: StreamMuxerFactory = {
  protocol: RELAYED_MUX_PROTOCOL,
  createStreamMuxer: (connection) =>
    new PipeMuxer({ protocol: RELAYED_MUX_PROTOCOL, source: muxOver(connection), connection, log: connection.log }),
}

function muxOver(connection: MessageStream): Mux {
  const write = async (bytes: Uint8Array): Promise<void> => {
    // libp2p may keep the bytes in its buffers, so it gets a copy.
    if (!connection.send(Buffer.from(bytes))) await connection.onDrain()
  }
  const fail = (error: Error): void => {
    mux.end(error)
    connection.abort(error)
  }
  const mux: Mux = new Mux({
    isDialer: connection.direction === 'outbound',
    now: () => performance.now(),
    write: (bytes, done) => {
      write(bytes).then(done, fail)
    },
    onFailure: fail,
  })
  connection.addEventListener('message', ({ data }) => {
    for (const chunk of data instanceof Uint8Array ? [data] : data) mux.push(chunk)
  })
  connection.addEventListener('close', ({ error }) => mux.end(error ?? new Error('the connection was lost')))
  return mux
}
