import type { Logger } from '@mosaik/core'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { guarded } from '../guard.ts'
import { interfaceAddresses, type InterfaceAddress } from '../interfaces.ts'

/** Where multicast DNS is spoken (RFC 6762). */
const GROUP = '224.0.0.251'
const PORT = 5353
/** Hop limit of multicast DNS; it shows that a packet comes from the same link. */
const TTL = 255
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
    socket.setMulticastTTL(TTL)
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
