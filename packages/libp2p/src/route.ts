import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { distance } from './logic/dial-order.ts'

/** The address of this machine from which it would send to a peer's address now. Undefined for loopback, without a route and without a free socket. Sends nothing. */
export async function sourceFor(address: string): Promise<string | undefined> {
  const [, family, host] = /^\/ip([46])\/([^/]+)/.exec(address) ?? []
  if (host === undefined || distance(address) === 'local') return undefined
  try {
    await using socket = createSocket(family === '6' ? 'udp6' : 'udp4').unref()
    socket.connect(1, host)
    await once(socket, 'connect')
    return socket.address().address
  } catch {
    return undefined
  }
}
