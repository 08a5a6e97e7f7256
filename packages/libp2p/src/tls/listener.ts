import { TypedEventEmitter } from '@libp2p/interface'
import type { Listener, ListenerEvents } from '@libp2p/interface'
import { getThinWaistAddresses } from '@libp2p/utils'
import type { Multiaddr } from '@multiformats/multiaddr'
import { once } from 'node:events'
import { createServer, type AddressInfo, type Server } from 'node:net'
import { isWildcard } from '../interfaces.ts'
import type { TlsAcceptor } from './acceptor.ts'
import { placeOf, wildcardAddresses } from './address.ts'

/** A TCP port that speaks TLS. */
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
      socket.on('error', () => undefined) // The TLS socket around it reports the same error.
      void this.#acceptor.accept(socket)
    })
    const { host, port, family } = placeOf(address)
    // In a worker of node:cluster, only an exclusive socket is neither shared through the primary nor reported to it.
    server.listen({ host, port, ipv6Only: family === 6, exclusive: true })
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
    // Nothing in these addresses is known only at run time.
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
