/** Probes that a host answers however busy the peer's JavaScript is. They tell a broken path from a slow peer. */
import { createSocket } from 'node:dgram'
import { connect, isIPv6 } from 'node:net'
import { isOutOfResources } from '../system.ts'

/** A first packet of QUIC with a reserved version, which every server answers with its own versions (RFC 9000, 6.1 and 15). */
const VERSION_PROBE = Buffer.concat([Buffer.of(0xc0, 0x1a, 0x1a, 0x1a, 0x1a, 8), Buffer.from('mosaik..'), Buffer.of(0)], 1200)

/** Whether the host's kernel accepts or refuses a TCP connection within `ms`. Also true without a free socket: the path may be intact. */
export function tcpAnswers(host: string, port: number, ms: number): Promise<boolean> {
  const socket = connect({ host, port }).unref()
  return within(ms, (answer) => {
    socket
      .on('connect', () => answer(true))
      .on('error', (error: NodeJS.ErrnoException) => answer(error.code === 'ECONNREFUSED' || isOutOfResources(error)))
  }).finally(() => socket.destroy())
}

/** Whether a QUIC listener answers within `ms`. */
export function quicAnswers(host: string, port: number, ms: number): Promise<boolean> {
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4').unref()
  return within(ms, (answer) => {
    socket.on('message', () => answer(true)).on('error', () => answer(false))
    socket.send(VERSION_PROBE, port, host)
  }).finally(() => socket.close())
}

function within(ms: number, begin: (answer: (isReached: boolean) => void) => void): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>()
  // The answer may be there already when this process was busy: it is read before the immediate.
  const timer = setTimeout(() => setImmediate(resolve, false), ms).unref()
  Promise.try(begin, resolve).catch(() => resolve(false)) // a peer may have announced a port that does not exist
  return promise.finally(() => clearTimeout(timer))
}
