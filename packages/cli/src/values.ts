import { networkInterfaces } from 'node:os'
import { listenAddresses, readAddress, readTarget } from '@mosaik/core'
import type { ReadAddress } from '@mosaik/core'
import { InvalidArgumentError } from 'commander'

const MAX_PORT = 65_535

/** Where a server of the program listens. Port 0: a free one. */
export interface HostAndPort {
  readonly host: string
  readonly port: number
}

/** Of an option that may be given several times, or once as a comma-separated list. */
export function list(value: string, previous: readonly string[] = []): readonly string[] {
  const parts = value.split(',').map((part) => part.trim())
  return [...previous, ...parts.filter((part) => part !== '')]
}

/** The same, each a multiaddr; what it means is judged where it is used. */
export function addresses(value: string, previous?: readonly string[]): readonly string[] {
  return list(value, previous).map((text) => parseAddress(text, readAddress))
}

/** The same, where a peer id or `host:port` will do. */
export function peers(value: string, previous: readonly string[] = []): readonly string[] {
  return [...previous, ...list(value).map((text) => parseAddress(text, readTarget))]
}

/** A port alone means loopback. */
function parseAddress(text: string, read: (text: string) => ReadAddress): string {
  const result = read(/^:?\d{1,5}$/.test(text) ? `127.0.0.1:${text.replace(':', '')}` : text)
  if ('address' in result) return result.address
  throw new InvalidArgumentError(`'${text}' is not an address. Give ${result.wanted}.`)
}

/** Addresses to listen at. A port alone, or with an IP address, means QUIC and TCP there. */
export function listening(value: string, previous: readonly string[] = []): readonly string[] {
  const each = list(value).flatMap((text) => listenAddresses(text, wildcards()))
  return [...previous, ...addresses(each.join())]
}

/** QUIC and TCP on every interface, so that a node behind a firewall without UDP finds a way in; IPv6 where the machine has it. */
export function everyInterface(port: number): readonly string[] {
  return listenAddresses(String(port), wildcards())
}

function wildcards(): readonly string[] {
  const families = addressFamilies()
  return [...(families.has('IPv4') ? ['0.0.0.0'] : []), ...(families.has('IPv6') ? ['::'] : [])]
}

function addressFamilies(): ReadonlySet<string> {
  try {
    return new Set(Object.values(networkInterfaces()).flatMap((each) => (each ?? []).map(({ family }) => family)))
  } catch {
    return new Set(['IPv4']) // a sandbox without AF_NETLINK cannot list interfaces, but it can listen
  }
}

/** `host:port`, `[ipv6]:port`, or a port alone for loopback. */
export function hostAndPort(value: string): HostAndPort {
  const colon = value.lastIndexOf(':')
  const host = colon === -1 ? '127.0.0.1' : value.slice(0, colon).replace(/^\[(.*)\]$/, '$1')
  const port = value.slice(colon + 1)
  if (host === '' || !/^\d+$/.test(port) || Number(port) > MAX_PORT) {
    throw new InvalidArgumentError('Give host:port, or a port alone for loopback; for example 127.0.0.1:9090.')
  }
  return { host, port: Number(port) }
}

/** A flag that counts how often it is given; in the environment a number. */
export function level(value: string | undefined, previous: number): number {
  if (value === undefined) return previous + 1
  if (!/^[012]$/.test(value)) throw new InvalidArgumentError('Give 0, 1 or 2.')
  return Number(value)
}

/** A whole number of at least `min`, for options of your own. */
export function wholeNumber(min: number): (value: string) => number {
  return (value) => {
    const number = Number(value)
    if (!/^\d+$/.test(value) || !Number.isSafeInteger(number) || number < min) {
      throw new InvalidArgumentError(`Give a whole number, ${min} or more.`)
    }
    return number
  }
}
