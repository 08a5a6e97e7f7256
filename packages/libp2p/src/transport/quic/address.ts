import { lookup } from 'node:dns/promises'
import type { Multiaddr } from '@multiformats/multiaddr'
import { multiaddr } from '@multiformats/multiaddr'
import { raceSignal } from 'race-signal'
import { boundHosts } from '../../system.ts'
import { dnsAnswers } from '../../dial/dns.ts'

export interface UdpAddress {
  readonly family: 4 | 6
  readonly host: string
  readonly port: number
}

/** Resolves a QUIC multiaddr to its UDP addresses, the most promising first. Only a DNS name yields more than one. */
export async function udpAddresses(address: Multiaddr, signal?: AbortSignal): Promise<readonly [UdpAddress, ...UdpAddress[]]> {
  const [ip, udp] = address.getComponents()
  if (ip?.value === undefined || udp?.name !== 'udp') throw new Error(`${address} is not a QUIC address`)
  const port = Number(udp.value)
  if (ip.name === 'ip4') return [{ family: 4, host: ip.value, port }]
  if (ip.name === 'ip6') return [{ family: 6, host: ip.value, port }]
  const wanted = ip.name === 'dns4' ? 4 : ip.name === 'dns6' ? 6 : 0
  await dnsAnswers(address, signal)
  const found = await raceSignal(lookup(ip.value, { family: wanted, all: true }), signal)
  const [first, ...others] = found.map((each): UdpAddress => ({ family: each.family === 6 ? 6 : 4, host: each.address, port }))
  if (first === undefined) throw new Error(`the host name ${ip.value} resolves to no IP address`)
  return [first, ...others]
}

/** Returns the multiaddrs of a bound socket: one per interface if it is bound to a wildcard address. */
export function listeningAddresses(socket: UdpAddress): Multiaddr[] {
  const { family, host, port } = socket
  return boundHosts(host).map((each) => multiaddr(`/ip${family}/${each}/udp/${port}/quic-v1`))
}
