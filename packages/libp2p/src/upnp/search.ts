import { sleep } from '@mosaik/core'
import type { Clock, Logger } from '@mosaik/core'
import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { interfaceAddresses, type InterfaceAddress } from '../interfaces.ts'
import { gatewayLocation, searchRequest, SSDP_PORT } from '../logic/ssdp.ts'

/** Requests per search and interface, and the wait after each, ms. A gateway responds within a second. */
const REQUESTS = 2
const WAIT_MS = 1200
/** Hop limit of a request. */
const TTL = 4
/** Gateways that one search returns per interface; further ones are ignored. */
const MAX_GATEWAYS = 4

export interface SearchInit {
  readonly clock: Clock
  readonly logger: Logger
  readonly signal: AbortSignal
  readonly system?: { createSocket: typeof createSocket; interfaceAddresses: typeof interfaceAddresses }
}

/** Asks the local networks for UPnP gateways (SSDP) and returns the URLs of their descriptions. Logs failures and never rejects. */
export async function searchGateways(init: SearchInit): Promise<URL[]> {
  const { system = { createSocket, interfaceAddresses }, logger, signal } = init
  const outer = system.interfaceAddresses().filter(({ internal, address }) => !internal && !/^(?:fe80:|169\.254\.)/i.test(address))
  const searches = outer.map(async (from) => {
    try {
      await using socket = system.createSocket(from.family === 'IPv4' ? 'udp4' : 'udp6')
      return await searchFrom(socket, from, init)
    } catch (error) {
      if (!signal.aborted) logger.debug('cannot search for a gateway from %s: %s', from.address, (error as Error).message)
      return []
    }
  })
  return (await Promise.all(searches)).flat()
}

async function searchFrom(socket: Socket, { address, family }: InterfaceAddress, { clock, logger, signal }: SearchInit): Promise<URL[]> {
  const found = new Map<string, URL>()
  socket.on('error', (error) => logger.debug('SSDP socket at %s: %s', address, error.message))
  socket.on('message', (packet, sender) => {
    const url = gatewayLocation(packet.toString('latin1'), sender.address)
    if (url !== undefined && found.size < MAX_GATEWAYS) found.set(url.href, url)
  })
  socket.bind({ port: 0, address, exclusive: true })
  await once(socket, 'listening', { signal })
  socket.setMulticastTTL(TTL)
  const group = family === 'IPv4' ? '239.255.255.250' : 'ff05::c'
  for (let sent = 0; sent < REQUESTS; sent++) {
    socket.send(searchRequest(family === 'IPv4' ? group : `[${group}]`), SSDP_PORT, group)
    await sleep(clock, WAIT_MS, { signal })
  }
  return [...found.values()]
}
