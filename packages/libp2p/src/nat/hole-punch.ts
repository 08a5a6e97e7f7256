import { MosaikError } from '@mosaik/core'
import type { Gauge, Logger, PeerId } from '@mosaik/core'
import type { Connection } from '@libp2p/interface'
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { guarded } from '../guard.ts'
import type { Paths } from './logic/punch-plan.ts'
import type { UdpAddress } from '../transport/quic/address.ts'
import type { QuicDoor } from '../transport/quic/punch-port.ts'
import type { Host } from '../host.ts'
import { publicPlace } from './public-address.ts'
import { askAt, quicOf } from './observed-address.ts'

/** Open doors of a node; beyond them peers stay on their relay. */
const MAX_DOORS = 64
/** Doors that are made at once; others wait for their turn, at most as long as their exchange. */
const LANES = 4
/** How long the relay may take to say where it sees a port, ms. */
const ASK_TIMEOUT = 2_000
const LOOPBACK = { 4: '127.0.0.1', 6: '::1' } as const

export interface Door {
  readonly address: string
  readonly listener: QuicDoor
}

/** Where this node's dials come from, as a relay sees it, or why that is not known. */
export type Origin = { readonly from: string; readonly why?: undefined } | { readonly from?: undefined; readonly why: string }

/** UDP ports that are each open for one peer, through this node's NAT. */
export class Doors {
  readonly #host: Host
  readonly #logger: Logger
  readonly #paths: Paths
  readonly #gauge: Gauge
  readonly #open = new Set<QuicDoor>()
  readonly #lanes: Promise<unknown>[] = Array.from({ length: LANES }, () => Promise.resolve())
  #lane = 0

  constructor(host: Host, logger: Logger, paths: Paths) {
    this.#host = host
    this.#logger = logger
    this.#paths = paths
    this.#gauge = host.metrics.gauge('mosaik.network.doors', host.labels)
  }

  /** Closes the doors that still wait for their peer. The others end with their connections, which have yet to say goodbye. */
  close(): void {
    for (const door of [...this.#open]) if (!door.isTaken) door.close()
  }

  /** Asks the relay of a connection where this node's dials come from. */
  async origin(relayed: Connection, outer: AbortSignal): Promise<Origin> {
    const quic = quicOf(this.#host.libp2p)
    const [relay] = this.#relays(relayed)
    if (quic === undefined) return { why: 'the stock half of QUIC makes no doors' }
    if (relay === undefined) return { why: 'the relay has no public QUIC address' }
    try {
      const seen = await askAt(quic, relay, relayOf(relayed), AbortSignal.any([outer, AbortSignal.timeout(ASK_TIMEOUT)]))
      return publicPlace(seen) === undefined ? { why: `the relay sees this node at ${seen}` } : { from: seen }
    } catch (error) {
      return { why: MosaikError.is(error) ? error.message : 'no UDP here' }
    }
  }

  /** Makes a door for a peer whose dials come from `from`, when it is its turn. Undefined where that is not possible or not allowed. */
  async make(peer: PeerId, relayed: Connection, from: string | undefined, signal: AbortSignal): Promise<Door | undefined> {
    const towards = publicPlace(from ?? '')
    const relay = this.#relays(relayed).find(({ family }) => family === towards?.family)
    if (towards === undefined || relay === undefined) return undefined
    const way = { relay, id: relayOf(relayed), towards }
    const lane = this.#lane++ % LANES
    const made = this.#lanes[lane]!.then(() => this.#tryToMake(peer, way, signal))
    this.#lanes[lane] = made
    return made
  }

  async #tryToMake(peer: PeerId, way: Way, signal: AbortSignal): Promise<Door | undefined> {
    if (signal.aborted) return undefined
    // The other lanes may each be making one.
    if (this.#open.size > MAX_DOORS - LANES) {
      this.#logger.warn('no door for %s: %d are open', peer, this.#open.size)
      return undefined
    }
    const hops = this.#paths.door(peer, this.#host.clock.monotonic())
    if (hops === undefined) return undefined
    try {
      return await this.#make(peer, way, hops, signal)
    } catch (error) {
      this.#logger.debug('no door for %s: %o', peer, error)
      return undefined
    }
  }

  /**
   * The QUIC library cannot dial from a port that it listens on, but a mapping of the NAT outlives the socket that made it. So a plain socket
   * asks the relay where it is seen and opens the NAT to the peer, and QUIC then listens on its port.
   */
  async #make(peer: PeerId, way: Way, hops: number, outer: AbortSignal): Promise<Door | undefined> {
    const quic = quicOf(this.#host.libp2p)
    if (quic === undefined) return undefined
    const { family } = way.relay
    const socket = createSocket({ type: family === 4 ? 'udp4' : 'udp6', ipv6Only: family === 6 })
    let port: number
    let seen: string
    try {
      socket.bind({ port: 0, exclusive: true })
      await once(socket, 'listening')
      port = socket.address().port
      forward(socket, way.relay, this.#logger)
      const signal = AbortSignal.any([outer, AbortSignal.timeout(ASK_TIMEOUT)])
      seen = await askAt(quic, { family, host: LOOPBACK[family], port }, way.id, signal)
      socket.setTTL(hops)
      await new Promise((resolve) => socket.send(Uint8Array.of(0), way.towards.port, way.towards.host, resolve))
    } finally {
      socket.close()
    }
    await once(socket, 'close')
    const place = publicPlace(seen)
    if (place === undefined) return undefined
    const listener = quic.listenFor(peer, { family, port }, () => {
      this.#open.delete(listener)
      this.#gauge.set(this.#open.size)
    })
    this.#open.add(listener)
    this.#gauge.set(this.#open.size)
    return { address: `/ip${family}/${place.host}/udp/${place.port}`, listener }
  }

  /** Where the relay of a connection listens with QUIC on the internet, the address in use first. */
  #relays(relayed: Connection): UdpAddress[] {
    const { libp2p, addresses, known } = this.#host
    const id = relayOf(relayed)
    const dialled = libp2p.getConnections().filter((each) => each.remotePeer.toString() === id && each.direction === 'outbound')
    // Either side may know the relay by addresses of another family from those that lead through it.
    const through = [...addresses.value, ...known(relayed.remotePeer.toString() as PeerId)]
    return [
      ...[...dialled, relayed].map(({ remoteAddr }) => remoteAddr.toString()),
      ...known(id as PeerId),
      ...through.filter((address) => address.includes(`/p2p/${id}/p2p-circuit`)),
    ].flatMap((address) => (address.includes('/quic-v1') ? (publicPlace(address) ?? []) : []))
  }
}

interface Way {
  readonly relay: UdpAddress
  /** The relay's peer id. */
  readonly id: string
  /** Where the peer's dials come from. */
  readonly towards: UdpAddress
}

/** The relay's peer id, in the address of a connection through it. */
const relayOf = ({ remoteAddr }: Connection): string => /\/p2p\/([^/]+)\/p2p-circuit/.exec(remoteAddr.toString())?.[1] ?? ''

/** Passes datagrams on between the relay and this process, for the length of one question. */
function forward(socket: Socket, relay: UdpAddress, logger: Logger): void {
  let inner: RemoteInfo | undefined
  const onMessage = (data: Buffer, sender: RemoteInfo): void => {
    if (sender.address === relay.host && sender.port === relay.port) {
      if (inner !== undefined) socket.send(data, inner.port, inner.address)
    } else if (sender.address === LOOPBACK[relay.family]) {
      inner ??= sender
      if (sender.port === inner.port) socket.send(data, relay.port, relay.host)
    }
  }
  socket.on('error', (error) => logger.debug('cannot forward a datagram: %s', error.message))
  socket.on('message', guarded(logger, 'forwarding a datagram', onMessage))
}
