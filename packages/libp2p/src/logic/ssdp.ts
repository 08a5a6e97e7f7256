const GATEWAY = 'urn:schemas-upnp-org:device:InternetGatewayDevice:2'
export const SSDP_PORT = 1900

/** Returns the SSDP request that asks for gateways. `host` is the multicast group as a URL writes it. */
export const searchRequest = (host: string): string =>
  ['M-SEARCH * HTTP/1.1', `HOST: ${host}:${SSDP_PORT}`, `ST: ${GATEWAY}`, 'MAN: "ssdp:discover"', 'MX: 1', '', ''].join('\r\n')

/**
 * Returns the URL of the description in a gateway's SSDP response, or undefined for any other packet. The URL must point to `sender`, so
 * that a packet cannot make this node send requests to a third host.
 */
export function gatewayLocation(packet: string, sender: string): URL | undefined {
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
