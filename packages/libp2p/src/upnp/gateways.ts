import type { Logger } from '@mosaik/core'
import { isIP } from 'node:net'

/** Gateways that are used; further ones are ignored. */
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

/** The parts of that library's client that are used here. */
export interface GatewayClient {
  findGateways(options: { readonly signal: AbortSignal }): AsyncGenerator<Gateway>
  getGateway(location: URL, options: { readonly signal: AbortSignal }): Promise<Gateway>
}

/** Makes `client` find gateways with `search`. The library's own SSDP parser throws from its socket handler on unexpected packets. */
export function replaceSearch(client: GatewayClient, search: (signal: AbortSignal) => Promise<readonly URL[]>, logger: Logger): void {
  const known = new Map<string, Gateway>()
  client.findGateways = async function* ({ signal }) {
    for (const location of await search(signal)) {
      try {
        const found = await client.getGateway(location, { signal })
        found.gateway.service.expires = Number.POSITIVE_INFINITY // The library starts its own search when a description expires.
        const key = `${found.family} ${found.id}`
        const before = known.get(key)
        before?.setGateway(found.gateway)
        if (before !== undefined || known.size >= MAX_GATEWAYS) continue
        known.set(key, found)
        yield validated(found)
      } catch (error) {
        logger.info('cannot use the gateway at %s: %s', location.href, (error as Error).message)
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
    throw new Error(`the gateway reports the external address ${JSON.stringify(ip)}, which is not an IP address`)
  }
  gateway.mapPort = async (...args) => {
    const port = await mapPort(...args)
    if (Number.isInteger(port) && port > 0 && port < 65_536) return port
    throw new Error(`the gateway reports the external port ${port}, which is not between 1 and 65535`)
  }
  return gateway
}
