import { once } from 'node:events'
import net, { type AddressInfo, createServer, type ListenOptions, type Server, type Socket } from 'node:net'
import { type Listener, type ListenerEvents, TypedEventEmitter } from '@libp2p/interface'
import { getThinWaistAddresses } from '@libp2p/utils'
import type { Multiaddr } from '@multiformats/multiaddr'
import { TCP } from '@multiformats/multiaddr-matcher'
import { isWildcard } from '../../system.ts'
import { HANDSHAKE_MS, MAX_HANDSHAKES, type TlsAcceptor } from './acceptor.ts'
import { socketAddressOf, wildcardAddresses } from './address.ts'

/**
 * Length of the kernel's queue of connections that the process has not accepted yet. A dialer that waits for a busy node
 * takes two places, because it also sends a probe. Node's default of 511 would therefore hold only 255 dialers.
 */
const BACKLOG = 4096

/** A listener on a TCP port that accepts only TLS. */
export class TlsListener extends TypedEventEmitter<ListenerEvents> implements Listener {
  readonly #acceptor: TlsAcceptor
  #server: Server | undefined
  #address: Multiaddr | undefined

  constructor(acceptor: TlsAcceptor) {
    super()
    this.#acceptor = acceptor
  }

  async listen(address: Multiaddr): Promise<void> {
    const server = createServer({ pauseOnConnect: true }, (socket) => {
      socket.on('error', () => undefined) // Ignore the error here, because the TLS socket that wraps this socket reports it too.
      void this.#acceptor.accept(socket)
    })
    const { host, port, family } = socketAddressOf(address)
    const place = { host, port, ipv6Only: family === 6 }
    // Node 26.4 and later can bind an IP address without a lookup. A process's first lookup takes 5 ms.
    if (net.isIP(host) !== 0 && net.BoundSocket !== undefined) server.listen(new net.BoundSocket(place), BACKLOG)
    // `exclusive` keeps the socket in this process. In a node:cluster worker, it would otherwise be shared through the
    // primary process.
    else server.listen({ ...place, exclusive: true, backlog: BACKLOG })
    await once(server, 'listening')
    server.on('error', (error) => this.safeDispatchEvent('error', { detail: error }))
    this.#server = server
    this.#address = address
    this.safeDispatchEvent('listening')
  }

  getAddrs(): Multiaddr[] {
    const bound = this.#server?.address() as AddressInfo | null | undefined
    if (this.#address === undefined || bound === undefined || bound === null) return []
    const addresses = isWildcard(bound.address) ? wildcardAddresses(bound) : getThinWaistAddresses(this.#address, bound.port)
    return addresses.map((each) => each.encapsulate('/tls'))
  }

  updateAnnounceAddrs(): void {
    // Nothing to update: TLS addresses have no parts that are known only at run time.
  }

  async close(): Promise<void> {
    const server = this.#server
    if (server === undefined) return
    this.#server = undefined
    const closed = once(server, 'close')
    server.close()
    this.#acceptor.close()
    await closed
    this.safeDispatchEvent('close')
  }
}

/**
 * First byte of a TLS handshake. It tells TLS apart from libp2p's plain TCP connections, whose first byte is the length
 * of a protocol negotiation line.
 */
const HANDSHAKE = 0x16

/** The properties of libp2p's TCP listener that its TypeScript interface does not declare. */
interface TcpListener extends Listener {
  readonly server: Server
}

/** Makes a libp2p TCP listener also accept TLS on the same port. */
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
      if (bytes === null) return // The socket has ended.
      socket.off('readable', onBytes).off('close', gone).setTimeout(0)
      gone()
      socket.unshift(bytes)
      if (bytes[0] === HANDSHAKE) void acceptor.accept(socket)
      else if (server.listening) plain?.(socket) // Pass other traffic to libp2p, but only while the listener is open: libp2p throws if it is given a socket after that.
      else socket.destroy()
    }
    if (waiting.add(socket).size > MAX_HANDSHAKES) socket.destroy()
    socket
      .on('error', () => undefined)
      .on('readable', onBytes)
      .once('close', gone)
    socket.setTimeout(HANDSHAKE_MS, () => socket.destroy())
  }
  // Wrap `listen` so that every call has the option `exclusive: true`, which makes this process own its listening
  // socket. Without it, the socket of a node:cluster worker would belong to the primary process. The wrapper is needed
  // because libp2p passes no listen options for Unix sockets.
  const listen = server.listen.bind(server)
  Object.assign(server, {
    listen: (options: ListenOptions, done: () => void) => listen({ ...options, exclusive: true, backlog: BACKLOG }, done),
  })
  server.removeAllListeners('connection').on('connection', onSocket)
  const getAddrs = listener.getAddrs.bind(listener)
  const close = listener.close.bind(listener)
  return Object.assign(listener, {
    getAddrs: () => {
      const bound = server.address()
      // Do not call libp2p's `getAddrs` for a wildcard address such as 0.0.0.0. That method throws if the network
      // interfaces cannot be listed. libp2p sometimes asks for the addresses from a timer, where nothing would catch
      // the error. `wildcardAddresses` also returns the interfaces' addresses, but does not throw in that case.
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
