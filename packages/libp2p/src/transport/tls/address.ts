import {
  CODE_DNS,
  CODE_DNS4,
  CODE_DNS6,
  CODE_IP4,
  CODE_IP6,
  CODE_P2P,
  CODE_TCP,
  CODE_TLS,
  multiaddr,
  type Multiaddr,
} from '@multiformats/multiaddr'
import { isIPv6, type AddressInfo } from 'node:net'
import { boundHosts } from '../../system.ts'

const HOSTS: readonly number[] = [CODE_IP4, CODE_IP6, CODE_DNS, CODE_DNS4, CODE_DNS6]

/** Returns true for `/ip4/…/tcp/…/tls`. The host may also be IPv6 or a DNS name, and a peer id may follow. */
export function isTlsAddress(address: Multiaddr): boolean {
  const [host, tcp, tls, ...rest] = address.getComponents().map(({ code }) => code)
  if (!HOSTS.includes(host ?? 0) || tcp !== CODE_TCP || tls !== CODE_TLS) return false
  return rest.length === 0 || (rest.length === 1 && rest[0] === CODE_P2P)
}

export interface TcpAddress {
  readonly host: string
  readonly port: number
  /** IP version, or 0 for either. */
  readonly family: 0 | 4 | 6
}

export function socketAddressOf(address: Multiaddr): TcpAddress {
  const [host, tcp] = address.getComponents()
  const family = host?.code === CODE_IP4 || host?.code === CODE_DNS4 ? 4 : host?.code === CODE_IP6 || host?.code === CODE_DNS6 ? 6 : 0
  return { host: host?.value ?? '', port: Number(tcp?.value), family }
}

/** Returns the TCP addresses of a socket bound to all interfaces, without link-local ones. */
export function wildcardAddresses({ address, port }: AddressInfo): Multiaddr[] {
  const hosts = boundHosts(address).filter((host) => !host.startsWith('169.254.'))
  return hosts.map((host) => multiaddr(`/${isIPv6(host) ? 'ip6' : 'ip4'}/${host}/tcp/${port}`))
}

export function tlsAddress(host: string, port: number): Multiaddr {
  const plain = host.replace(/^::ffff:(?=\d+\.)/i, '').replace(/%.*$/, '')
  return multiaddr(`/${isIPv6(plain) ? 'ip6' : 'ip4'}/${plain}/tcp/${port}/tls`)
}
