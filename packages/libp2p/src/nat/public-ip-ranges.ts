import net, { type BlockList, isIP } from 'node:net'
import type { UdpAddress } from '../transport/quic/address.ts'

/**
 * IP ranges that are not public: loopback, private networks, multicast, and reserved ranges that look public. A peer
 * must not be able to make this node send datagrams to them.
 */
const NOT_PUBLIC = [
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.0.0.0/24',
  '192.168.0.0/16',
  '198.18.0.0/15',
  '224.0.0.0/3',
  // Teredo and 6to4 tunnels, whose addresses embed an IPv4 address.
  '2001::/32',
  '2002::/16',
]
const GLOBAL_IP6 = ['2000::/3']

/** The lists are built at their first use, because building them would slow down every node's start. */
let lists: { readonly notPublic: BlockList; readonly globalIp6: BlockList } | undefined

/** Returns true for a public unicast IP address. */
export function isPublicHost(host: string): boolean {
  const { notPublic, globalIp6 } = (lists ??= { notPublic: blockListOf(NOT_PUBLIC), globalIp6: blockListOf(GLOBAL_IP6) })
  const family = isIP(host)
  if (family === 4) return !notPublic.check(host, 'ipv4')
  return family === 6 && globalIp6.check(host, 'ipv6') && !notPublic.check(host, 'ipv6')
}

function blockListOf(ranges: readonly string[]): BlockList {
  const list = new net.BlockList()
  for (const range of ranges) {
    const [address = '', prefix] = range.split('/')
    list.addSubnet(address, Number(prefix), address.includes(':') ? 'ipv6' : 'ipv4')
  }
  return list
}

/** Returns the IP address at the start of a multiaddr if it is public. */
export function publicHost(address: string): string | undefined {
  const host = /^\/ip[46]\/([^/]+)\//.exec(address)?.[1]
  return host !== undefined && isPublicHost(host) ? host : undefined
}

/** Parses a multiaddr that starts like `/ip4/203.0.113.7/udp/4001`. Returns undefined unless its host is public. */
export function publicUdpAddress(address: string): UdpAddress | undefined {
  const host = publicHost(address)
  const port = Number(/^\/ip[46]\/[^/]+\/udp\/(\d{1,5})(?:\/|$)/.exec(address)?.[1])
  return host !== undefined && port > 0 && port < 65_536 ? { family: host.includes(':') ? 6 : 4, host, port } : undefined
}
