import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { isIP } from 'node:net'
import { start, stop } from '@libp2p/interface'
import { type Clock, type Logger, sleep } from '@mosaik/core'
import { componentLogger } from '@mosaik/core/internal'
import { componentsOf, type ServiceHost } from '../host.ts'
import { type InterfaceAddress, interfaceAddresses } from '../system.ts'

/** Lifetime of a port mapping on the router after its last renewal, ms. */
const MAPPING_TTL = 12 * 60_000

/**
 * Asks the router to map the listening ports (UPnP), and renews the mappings until the endpoint closes. The mapped
 * addresses are trusted and advertised. A missing or refusing router is normal, and is only logged.
 */
export async function createPortMapping(host: ServiceHost): Promise<{ close(): Promise<void> }> {
  const logger = componentLogger(host.logger, 'mosaik:upnp')
  const { uPnPNAT } = await import('@libp2p/upnp-nat') // Imported on demand, because it loads hundreds of rarely needed modules.
  const mapper = uPnPNAT({ portMappingDescription: 'mosaik', portMappingTTL: MAPPING_TTL, autoConfirmAddress: true })(
    componentsOf(host.libp2p),
  )
  const { portMappingClient } = mapper as unknown as { readonly portMappingClient: GatewayClient }
  replaceSearch(portMappingClient, (signal) => searchGateways({ clock: host.clock, logger, signal }), logger)
  try {
    await start(mapper)
  } catch (error) {
    logger.warn('UPnP port mapping failed, so this node may be unreachable from outside its network: %s', error)
  }
  return {
    async close() {
      try {
        await stop(mapper)
      } catch (error) {
        logger.debug('UPnP port mapping did not stop cleanly: %o', error)
      }
    },
  }
}

/** Maximum number of gateways that are used. Further ones are ignored. */
const MAX_GATEWAYS = 8

/** The parts of a gateway of `@achingbrain/nat-port-mapper` that are used here. */
export interface Gateway {
  readonly id: string
  readonly family: string
  readonly gateway: { readonly service: { expires: number } }
  setGateway(device: Gateway['gateway']): void
  externalIp(...args: unknown[]): Promise<unknown>
  mapPort(...args: unknown[]): Promise<number>
}

/** The parts of the client of `@achingbrain/nat-port-mapper` that are used here. */
export interface GatewayClient {
  findGateways(options: { readonly signal: AbortSignal }): AsyncGenerator<Gateway>
  getGateway(location: URL, options: { readonly signal: AbortSignal }): Promise<Gateway>
}

/**
 * Makes `client` find gateways with the given `search` function instead of its built-in search. The built-in SSDP
 * parser throws on unexpected packets, and does so inside a socket handler, where the caller cannot catch the error.
 */
export function replaceSearch(client: GatewayClient, search: (signal: AbortSignal) => Promise<readonly URL[]>, logger: Logger): void {
  const known = new Map<string, Gateway>()
  client.findGateways = async function* ({ signal }) {
    for (const location of await search(signal)) {
      try {
        const found = await client.getGateway(location, { signal })
        // Make the library's cached description of the gateway never expire. On expiry, the library would search for
        // the gateway again with its own SSDP parser, which can throw on unexpected packets.
        found.gateway.service.expires = Number.POSITIVE_INFINITY
        const key = `${found.family} ${found.id}`
        const before = known.get(key)
        before?.setGateway(found.gateway)
        if (before !== undefined || known.size >= MAX_GATEWAYS) continue
        known.set(key, found)
        yield validated(found)
      } catch (error) {
        logger.info('cannot use the UPnP gateway at %s: %s', location.href, (error as Error).message)
      }
    }
  }
}

/** Rejects malformed addresses and ports from the gateway. libp2p would store them and later throw from a timer. */
function validated(gateway: Gateway): Gateway {
  const externalIp = gateway.externalIp.bind(gateway)
  const mapPort = gateway.mapPort.bind(gateway)
  gateway.externalIp = async (...args) => {
    const ip = await externalIp(...args)
    if (typeof ip === 'string' && isIP(ip) !== 0 && !ip.includes('%')) return ip
    throw new Error(`the UPnP gateway reports the external address ${JSON.stringify(ip)}, which is not an IP address`)
  }
  gateway.mapPort = async (...args) => {
    const port = await mapPort(...args)
    if (Number.isInteger(port) && port > 0 && port < 65_536) return port
    throw new Error(`the UPnP gateway reports the external port ${port}, which is not between 1 and 65535`)
  }
  return gateway
}

/**
 * Number of SSDP requests that one search sends on each interface, and the wait after each request in ms. A gateway
 * responds within a second.
 */
const REQUESTS = 2
const WAIT_MS = 1200
/** Hop limit (TTL) of an SSDP request. */
const HOP_LIMIT = 4
/** Maximum number of gateways that one search returns per interface. Further ones are ignored. */
const MAX_GATEWAYS_PER_INTERFACE = 4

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
      if (!signal.aborted) logger.debug('cannot search for a UPnP gateway from %s: %s', from.address, (error as Error).message)
      return []
    }
  })
  return (await Promise.all(searches)).flat()
}

async function searchFrom(socket: Socket, { address, family }: InterfaceAddress, { clock, logger, signal }: SearchInit): Promise<URL[]> {
  const found = new Map<string, URL>()
  socket.on('error', (error) => logger.debug('the socket at %s that searches for UPnP gateways failed: %s', address, error.message))
  socket.on('message', (packet, sender) => {
    const url = gatewayLocation(packet.toString('latin1'), sender.address)
    if (url !== undefined && found.size < MAX_GATEWAYS_PER_INTERFACE) found.set(url.href, url)
  })
  socket.bind({ port: 0, address, exclusive: true })
  await once(socket, 'listening', { signal })
  socket.setMulticastTTL(HOP_LIMIT)
  const group = family === 'IPv4' ? '239.255.255.250' : 'ff05::c'
  for (let sent = 0; sent < REQUESTS; sent++) {
    socket.send(searchRequest(family === 'IPv4' ? group : `[${group}]`), SSDP_PORT, group)
    await sleep(clock, WAIT_MS, { signal })
  }
  return [...found.values()]
}

const GATEWAY = 'urn:schemas-upnp-org:device:InternetGatewayDevice:2'
const SSDP_PORT = 1900

/**
 * Returns the SSDP request that asks for gateways. `host` is the multicast address in URL notation (IPv6 in brackets).
 */
const searchRequest = (host: string): string =>
  ['M-SEARCH * HTTP/1.1', `HOST: ${host}:${SSDP_PORT}`, `ST: ${GATEWAY}`, 'MAN: "ssdp:discover"', 'MX: 1', '', ''].join('\r\n')

/**
 * Returns the URL of the description in a gateway's SSDP response, or undefined for any other packet. The URL must point to `sender`, so
 * that a packet cannot make this node send requests to a third host.
 */
function gatewayLocation(packet: string, sender: string): URL | undefined {
  const [status = '', ...lines] = packet.split(/\r?\n/)
  const header = (name: string): string =>
    lines
      .find((line) => line.toUpperCase().startsWith(`${name}:`))
      ?.slice(name.length + 1)
      .trim() ?? ''
  if (!status.startsWith('HTTP/1.1 200') || header('ST') !== GATEWAY) return undefined
  const url = URL.parse(header('LOCATION'))
  return url !== null && /^https?:$/.test(url.protocol) && [sender, `[${sender}]`].includes(url.hostname) ? url : undefined
}
