import type { Connection } from '@libp2p/interface'
import { MosaikError, sleep, type Watch } from '@mosaik/core'
import { backoff } from '@mosaik/core/internal'
import { multiaddr } from '@multiformats/multiaddr'
import { distance } from '../dial/logic/dial-order.ts'
import type { ServiceHost } from '../host.ts'
import { Reservations } from './reservations.ts'

const RETRY = { initial: 500, factor: 1.6, max: 10_000, jitter: 0.25 } as const
const DIAL_TIMEOUT = 5_000

export interface RelayClient {
  /** The configured addresses of the relays at which this node currently has a reservation. */
  readonly held: Watch<ReadonlySet<string>>
  close(): Promise<void>
}

/**
 * Keeps a reservation at each of `servers` until the endpoint closes. If a relay is unreachable, refuses or
 * disconnects, the client retries with a backoff from 0.5 s to 10 s.
 */
export function createRelayClient(host: ServiceHost, servers: readonly string[]): RelayClient {
  const closed = new AbortController()
  const reservations = new Reservations(host)
  const relays = new Set<string>()
  const stopTolerating = host.tolerate((peer) => relays.has(peer))

  const keep = async (server: string): Promise<void> => {
    let delays = backoff(RETRY, host.prng)
    let isReported = false
    while (!closed.signal.aborted) {
      try {
        await reservations.hold(server, await connectToRelay(host, server, relays, closed.signal), closed.signal)
        delays = backoff(RETRY, host.prng)
        isReported = false
        if (!closed.signal.aborted) reservations.logger.info('lost the connection to the relay %s, retrying', server)
      } catch (error) {
        if (!closed.signal.aborted)
          reservations.logger[isReported ? 'debug' : 'warn']('cannot get a reservation at the relay %s, retrying: %s', server, error)
        isReported = true
      }
      await sleep(host.clock, delays.next().value, { signal: closed.signal }).catch(() => {})
    }
  }
  const background = servers.map(keep)

  return {
    held: reservations.relays,
    async close() {
      closed.abort(new MosaikError('ERR_CLOSED', 'the endpoint is closed'))
      await Promise.all(background)
      stopTolerating()
      reservations.close()
    },
  }
}

/**
 * Connects to a relay. It first tries a normal Mosaik connection, with Mosaik's handshake. If the relay turns out not
 * to belong to this network, it opens a plain libp2p connection instead.
 */
async function connectToRelay(host: ServiceHost, server: string, relays: Set<string>, signal: AbortSignal): Promise<Connection> {
  const named = server.split('/p2p/')[1]
  if (named !== undefined) relays.add(named)
  const bounded = AbortSignal.any([signal, AbortSignal.timeout(DIAL_TIMEOUT)])
  try {
    const peer = await host.connect(server, { signal: bounded })
    relays.add(peer)
    const connection = host.connection(peer)
    if (connection !== undefined) return connection
  } catch (error) {
    if (!MosaikError.is(error, 'ERR_DIFFERENT_NETWORK')) throw error
  }
  const connection = await host.libp2p.dial(multiaddr(server), { signal: bounded })
  relays.add(connection.remotePeer.toString())
  return connection
}

/** Maximum number of relays that are used at the same time. */
const RELAYS = 2
/**
 * Delay between connecting to a public peer and asking it for a relay reservation, ms. In that time, the reachability
 * check may show that this node can be dialled directly and needs no relay.
 */
const CHECK_MS = 3_000

/**
 * Finds relays for a node behind a NAT. It is used with `zeroConfig: 'internet'` when no relay is configured. The
 * candidates are peers of the same network that this node has dialled at a public address.
 */
export function createRelayFinder(host: ServiceHost): { close(): Promise<void> } {
  const closed = new AbortController()
  const reservations = new Reservations(host)
  const asked = new WeakSet<Connection>()
  const holding = new Set<Promise<void>>()

  const hold = async (connection: Connection): Promise<void> => {
    const relay = connection.remoteAddr.toString()
    try {
      await reservations.hold(relay, connection, closed.signal)
      reservations.logger.info('lost the connection to the relay %s', relay)
    } catch (error) {
      reservations.logger.debug('cannot get a relay reservation at %s: %s', relay, (error as Error).message)
    }
  }
  const consider = (): void => {
    for (const peer of host.connections.value) {
      if (closed.signal.aborted || holding.size >= RELAYS || canBeDialled(host)) return
      const connection = host.connection(peer)
      if (connection === undefined || asked.has(connection) || !isOnInternet(connection)) continue
      asked.add(connection)
      const held = hold(connection).finally(() => {
        holding.delete(held)
        consider()
      })
      holding.add(held)
    }
  }
  const remove = host.onVerified((_, connection) => {
    if (isOnInternet(connection)) sleep(host.clock, CHECK_MS, { signal: closed.signal }).then(consider, () => undefined)
  })

  return {
    async close() {
      remove()
      closed.abort(new MosaikError('ERR_CLOSED', 'the endpoint is closed'))
      await Promise.all(holding)
      reservations.close()
    },
  }
}

const isOnInternet = ({ direction, remoteAddr }: Connection): boolean =>
  direction === 'outbound' && distance(remoteAddr.toString()) === 'public'

/**
 * Returns true if this node has a public address that is not IPv6. IPv6 addresses do not count, because most home
 * routers block inbound IPv6 connections.
 */
const canBeDialled = ({ addresses }: ServiceHost): boolean =>
  addresses.value.some((address) => !address.startsWith('/ip6/') && distance(address) === 'public')
