// Runs two endpoints while system calls fail, and prints what they report. The argument names the failure.
import { closeSync, openSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { format } from 'node:util'

const deny = (): never => {
  throw new Error('denied by the sandbox')
}
const isSandbox = process.argv[2] === 'sandbox'
if (isSandbox) Object.assign(os, { networkInterfaces: deny, hostname: deny, userInfo: deny, homedir: deny, tmpdir: deny })
syncBuiltinESMExports()
const { createEndpoint } = await import('@mosaik/libp2p')

const warned = Promise.withResolvers<void>()
const warn = (...args: unknown[]): void => {
  if (!format(...args).startsWith('cannot list the network interfaces')) return
  console.log('warned')
  warned.resolve()
}
const logger = { debug() {}, info() {}, warn, error: (...args: unknown[]) => console.log(format(...args)) }
const listen = ['/ip4/0.0.0.0/udp/0/quic-v1', '/ip4/0.0.0.0/tcp/0/tls', '/ip4/0.0.0.0/tcp/0']
await using server = await createEndpoint('failing', { secret: false, listen, logger, zeroConfig: 'machine' })
const before = server.addresses.join()

const held: number[] = []
try {
  while (!isSandbox) held.push(openSync(os.devNull, 'r'))
} catch {
  // The process has no free file descriptor now.
}
await warned.promise
for (const descriptor of held) closeSync(descriptor)

await using client = await createEndpoint('failing', { secret: false, logger: false })
await client.connect(server.addresses.find((address) => address.startsWith('/ip4/127.0.0.1/'))!)
console.log(server.addresses.join() === before ? 'connected' : 'the addresses have changed')
