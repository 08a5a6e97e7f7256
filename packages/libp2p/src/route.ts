import { createSocket } from 'node:dgram'
import { distance } from './logic/dial-order.ts'

/** The address of this machine from which it would send to a peer's address now. Undefined for loopback, and without a route. Sends nothing. */
export async function sourceFor(address: string): Promise<string | undefined> {
  const [, family, host] = /^\/ip([46])\/([^/]+)/.exec(address) ?? []
  if (host === undefined || distance(address) === 'local') return undefined
  await using socket = createSocket(family === '6' ? 'udp6' : 'udp4').unref()
  return await new Promise((resolve) => {
    socket.on('connect', () => resolve(socket.address().address)).on('error', () => resolve(undefined))
    socket.connect(1, host)
  })
}
