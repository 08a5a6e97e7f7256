import type { Connection } from '@libp2p/interface'
import { backoff, MosaikError, sleep, type Watch } from '@mosaik/core'
import { multiaddr } from '@multiformats/multiaddr'
import { distance } from '../dial/logic/dial-order.ts'
import type { ServiceHost } from '../host.ts'
import { Reservations } from './reservations.ts'

const RETRY = { initial: 500, factor: 1.6, max: 10_000, jitter: 0.25 } as const
const DIAL_TIMEOUT = 5_000

export interface RelayClient {
  /** The relays that hold a slot for this node now, by the address they were configured with. */
  readonly held: Watch<ReadonlySet<string>>
  close(): Promise<void>
}

/**
 * Holds a slot at every one of `servers` for as long as the endpoint lives: a relay that is not there yet, refuses, or
 * goes away and comes back is asked again, after half a second at first and every ten seconds in the end.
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
        if (!closed.signal.aborted) reservations.logger.info('the relay %s is gone, it is asked again', server)
      } catch (error) {
        if (!closed.signal.aborted)
          reservations.logger[isReported ? 'debug' : 'warn']('no slot at the relay %s, which is asked again: %o', server, error)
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

/** A connection to the relay: a verified one where it is of this network, any other where it is not. */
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

/** Relays that are asked and used at a time. */
const RELAYS = 2
/** A new peer on the internet first has this time to find out whether this node can be dialled, ms. */
const CHECK_MS = 3_000

/**
 * Makes a node that looks for others on the internet reachable behind a NAT, without the address of a relay: it takes a slot at any peer of
 * the network that it has dialled there and that serves as one.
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
      reservations.logger.info('the relay %s is gone', relay)
    } catch (error) {
      reservations.logger.debug('no slot at %s: %s', relay, (error as Error).message)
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

/** Public addresses of IPv6 do not count: behind most home routers they cannot be dialled. */
const canBeDialled = ({ addresses }: ServiceHost): boolean =>
  addresses.value.some((address) => !address.startsWith('/ip6/') && distance(address) === 'public')
