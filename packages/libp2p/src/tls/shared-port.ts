import type { Listener } from '@libp2p/interface'
import { TCP } from '@multiformats/multiaddr-matcher'
import type { ListenOptions, Server, Socket } from 'node:net'
import { isWildcard } from '../interfaces.ts'
import { HANDSHAKE_MS, MAX_HANDSHAKES, type TlsAcceptor } from './acceptor.ts'
import { wildcardAddresses } from './address.ts'

/** The first byte of a TLS handshake. What libp2p speaks over TCP begins with the length of a line. */
const HANDSHAKE = 0x16

/** What libp2p's listener for TCP has and its interface does not show. */
interface TcpListener extends Listener {
  readonly server: Server
}

/** Has a TCP listener of libp2p's take TLS on the same port. */
export function withTls(given: Listener, acceptor: TlsAcceptor): Listener {
  const listener = given as TcpListener
  const { server } = listener
  const [plain] = server.listeners('connection') as ((socket: Socket) => void)[]
  /** Sockets that have not sent their first byte. */
  const waiting = new Set<Socket>()
  const onSocket = (socket: Socket): void => {
    const gone = (): void => void waiting.delete(socket)
    const onBytes = (): void => {
      const bytes = socket.read() as Buffer | null
      if (bytes === null) return // It has ended.
      socket.off('readable', onBytes).off('close', gone).setTimeout(0)
      gone()
      socket.unshift(bytes)
      if (bytes[0] === HANDSHAKE) void acceptor.accept(socket)
      else if (server.listening) plain?.(socket) // libp2p throws when its listener is closed.
      else socket.destroy()
    }
    if (waiting.add(socket).size > MAX_HANDSHAKES) socket.destroy()
    socket
      .on('error', () => undefined)
      .on('readable', onBytes)
      .once('close', gone)
    socket.setTimeout(HANDSHAKE_MS, () => socket.destroy())
  }
  // libp2p passes no options for a Unix socket. In a worker of node:cluster, a socket that is not exclusive belongs to the primary.
  const listen = server.listen.bind(server)
  Object.assign(server, { listen: (options: ListenOptions, done: () => void) => listen({ ...options, exclusive: true }, done) })
  server.removeAllListeners('connection').on('connection', onSocket)
  const getAddrs = listener.getAddrs.bind(listener)
  const close = listener.close.bind(listener)
  return Object.assign(listener, {
    getAddrs: () => {
      const bound = server.address()
      // libp2p would list the interfaces itself, also from a timer, and throw when that fails.
      const addresses = typeof bound === 'object' && bound !== null && isWildcard(bound.address) ? wildcardAddresses(bound) : getAddrs()
      return [...addresses, ...addresses.filter((address) => TCP.exactMatch(address)).map((address) => address.encapsulate('/tls'))]
    },
    close: async () => {
      for (const socket of waiting) socket.destroy()
      acceptor.close()
      await close()
    },
  })
}
