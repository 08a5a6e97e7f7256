import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { componentLogger, deriveId, isAddress, type Logger, type NetworkId, splitAddress } from '@mosaik/core'
import { type Answer, AUTHORITATIVE_ANSWER, decode, encode, type Packet } from 'dns-packet'
import { guarded } from '../guard.ts'
import type { ServiceHost } from '../host.ts'
import { type InterfaceAddress, interfaceAddresses } from '../system.ts'
import { PeerListeners, type PeerSource } from './source.ts'

/** How often the local network is asked, ms. */
const INTERVAL = 10_000
/** Peers that are told to whoever starts listening later. */
const MAX_REMEMBERED = 256
const NAME_BYTES = 16

/** The service that peers of one network ask for: the first 8 digits of a hash of the network id, which it does not reveal. */
export function serviceTagOf(network: NetworkId): string {
  return `_mosaik-${deriveId(network, 'mdns').slice(0, 8)}._udp.local`
}

/** Asks the local network for peers of this network and answers those who ask. A socket that cannot be had is logged; nothing depends on it. */
export async function createMdnsPeers(host: ServiceHost, open: typeof openMulticast = openMulticast): Promise<PeerSource> {
  const logger = componentLogger(host.logger, 'mosaik:mdns')
  const service = serviceTagOf(host.networkId)
  const name = Buffer.from(host.prng.bytes(NAME_BYTES)).toString('hex')
  const listeners = new PeerListeners(logger)
  const remembered = new Map<string, readonly string[]>()

  const onPeer = (id: string, addresses: readonly string[]): void => {
    if (id === host.id) return
    remembered.delete(id)
    remembered.set(id, addresses)
    if (remembered.size > MAX_REMEMBERED) {
      const [oldest] = remembered.keys()
      if (oldest !== undefined) remembered.delete(oldest)
    }
    listeners.emit(addresses)
  }

  let multicast: Multicast | undefined
  let cancel = (): void => {}
  const onPacket = (packet: Uint8Array): void => {
    const message = decodeMessage(service, packet)
    if (message?.type === 'peer') onPeer(message.id, message.addresses)
    if (message?.type !== 'question') return
    const direct = host.addresses.value.filter((address) => !address.includes('/p2p-circuit'))
    if (direct.length > 0) multicast?.send(encodeResponse(service, name, direct))
  }
  const ask = (): void => {
    cancel = host.clock.after(INTERVAL, ask)
    multicast?.send(encodeQuery(service))
  }
  try {
    multicast = await open(onPacket, logger)
    ask()
  } catch (error) {
    logger.warn('the local network cannot be asked for peers: %o', error)
  }

  return {
    onLocalPeer: (found) => listeners.add(found, remembered.values()),
    async close() {
      listeners.clear()
      cancel()
      await multicast?.close()
    },
  }
}

/** How long others may remember an answer, s. */
const TTL = 120
/** A text in DNS has at most 255 bytes; a longer address is left out. */
const MAX_TEXT = 255
const MAX_ADDRESSES = 16
const PREFIX = 'dnsaddr='

/** What a packet of the local network says of one service. */
export type MdnsMessage =
  | { readonly type: 'question' }
  | { readonly type: 'peer'; readonly id: string; readonly addresses: readonly string[] }

/** Asks who offers `service`. */
export const encodeQuery = (service: string): Uint8Array => encode({ type: 'query', questions: [{ name: service, type: 'PTR' }] })

/** Tells that `name` offers `service` at `addresses`, each ending in `/p2p/<peer id>`. */
export function encodeResponse(service: string, name: string, addresses: readonly string[]): Uint8Array {
  const texts = addresses.map((address) => `${PREFIX}${address}`).filter((text) => text.length <= MAX_TEXT)
  const full = `${name}.${service}`
  return encode({
    type: 'response',
    flags: AUTHORITATIVE_ANSWER,
    answers: [
      { name: service, type: 'PTR', ttl: TTL, data: full },
      ...texts.slice(0, MAX_ADDRESSES).map((data): Answer => ({ name: full, type: 'TXT', ttl: TTL, data })),
    ],
  })
}

/** What a packet says of `service`, if anything. */
export function decodeMessage(service: string, bytes: Uint8Array): MdnsMessage | undefined {
  const packet = decoded(bytes)
  if (packet?.type === 'query') return packet.questions?.some(({ name }) => name === service) === true ? { type: 'question' } : undefined
  const records = [...(packet?.answers ?? []), ...(packet?.additionals ?? [])]
  if (!records.some(({ name, type }) => type === 'PTR' && name === service)) return undefined
  const addresses = records
    .flatMap((record) => (record.type === 'TXT' ? record.data : []))
    .map(String)
    .filter((text) => text.startsWith(PREFIX))
    .map((text) => text.slice(PREFIX.length))
    .filter(isAddress)
  const id = splitAddress(addresses[0] ?? '').peerId
  if (id === undefined) return undefined
  return { type: 'peer', id, addresses: addresses.filter((address) => splitAddress(address).peerId === id).slice(0, MAX_ADDRESSES) }
}

/** Others speak on the same port, and not everything there is DNS. */
function decoded(bytes: Uint8Array): Packet | undefined {
  try {
    return decode(Buffer.from(bytes))
  } catch {
    return undefined
  }
}

/** Where multicast DNS is spoken (RFC 6762). */
const GROUP = '224.0.0.251'
const PORT = 5353
/** Hop limit of multicast DNS; it shows that a packet comes from the same link. */
const HOP_LIMIT = 255
/** Packets that wait for one to leave; one more is dropped. */
const MAX_WAITING = 8

export interface Multicast {
  /** Sends a packet out of every interface of the machine, also of those that came after the start. Never throws. */
  send(packet: Uint8Array): void
  close(): Promise<void>
}

/** Opens the socket of multicast DNS. Rejects when the port cannot be had. */
export async function openMulticast(
  onPacket: (packet: Uint8Array) => void,
  logger: Logger,
  system: { createSocket: typeof createSocket; interfaceAddresses: typeof interfaceAddresses } = { createSocket, interfaceAddresses },
): Promise<Multicast> {
  const socket = system.createSocket({ type: 'udp4', reuseAddr: true })
  try {
    socket.bind({ port: PORT, exclusive: true })
    await once(socket, 'listening')
    socket.setMulticastTTL(HOP_LIMIT)
  } catch (error) {
    socket.close()
    throw error
  }
  socket.on('error', (error) => logger.debug('multicast: %s', error.message))
  socket.on('message', guarded(logger, 'handling an mDNS packet', onPacket))
  let waiting = 0
  let last = Promise.resolve()
  let isClosed = false

  /** The system would take the interface of the default route, and none without one. */
  const sendFrom = async (address: string, packet: Uint8Array): Promise<void> => {
    if (isClosed) return
    try {
      socket.addMembership(GROUP, address)
    } catch {
      // It is a member already, or the interface knows no multicast, which sending shows.
    }
    try {
      socket.setMulticastInterface(address)
      await new Promise<void>((resolve, reject) => {
        socket.send(packet, PORT, GROUP, (error) => (error === null ? resolve() : reject(error)))
      })
    } catch (error) {
      logger.debug('no multicast from %s: %s', address, (error as Error).message)
    }
  }
  const sendFromAll = async (packet: Uint8Array): Promise<void> => {
    for (const address of addressesOf(system.interfaceAddresses())) await sendFrom(address, packet)
    waiting--
  }

  return {
    send(packet) {
      if (waiting >= MAX_WAITING) return
      waiting++
      last = last.then(() => sendFromAll(packet))
    },
    async close() {
      isClosed = true
      await last
      await new Promise<void>((resolve) => socket.close(resolve))
    },
  }
}

/** Returns the first IPv4 address of each interface. */
function addressesOf(all: readonly InterfaceAddress[]): string[] {
  const ip4 = all.filter(({ family }) => family === 'IPv4')
  return ip4.filter((each) => each === ip4.find(({ name }) => name === each.name)).map(({ address }) => address)
}
