import { networkInterfaces } from 'node:os'
import { type ReadAddress, readAddress } from '@mosaik/core'
import { listenAddresses, readTarget } from '@mosaik/core/internal'
import { InvalidArgumentError } from 'commander'

const MAX_PORT = 65_535

/** The address at which one of the program's servers listens. Port 0 selects a free port. */
export interface HostAndPort {
  /** Empty for every interface, with IPv4 and IPv6. */
  readonly host: string
  readonly port: number
}

/** Parses a flag that may be repeated or passed as a comma-separated list. */
export function list(value: string, previous: readonly string[] = []): readonly string[] {
  const parts = value.split(',').map((part) => part.trim())
  return [...previous, ...parts.filter((part) => part !== '')]
}

/** Like `list`, for multiaddrs. Only their syntax is checked. */
export function addresses(value: string, previous?: readonly string[]): readonly string[] {
  return list(value, previous).map((text) => parseAddress(text, readAddress))
}

/** Like `addresses`, but also accepts peer ids and `host:port`. */
export function peers(value: string, previous: readonly string[] = []): readonly string[] {
  return [...previous, ...list(value).map((text) => parseAddress(text, readTarget))]
}

/** Parses one address. A port alone means that port on loopback. */
function parseAddress(text: string, read: (text: string) => ReadAddress): string {
  const result = read(/^:?\d{1,5}$/.test(text) ? `127.0.0.1:${text.replace(':', '')}` : text)
  if ('address' in result) return result.address
  throw new InvalidArgumentError(`'${text}' is not an address. Pass ${result.wanted}.`)
}

/** Parses listen addresses. A port, alone or with an IP address, expands to QUIC and TCP. */
export function listening(value: string, previous: readonly string[] = []): readonly string[] {
  const each = list(value).flatMap((text) => listenAddresses(text, wildcards()))
  return [...previous, ...addresses(each.join())]
}

/**
 * Returns the multiaddrs for listening on `port` on every interface, with IPv6 if the machine has it. They include TCP
 * as well as QUIC, so that peers whose firewall blocks UDP can connect.
 */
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

/** Parses `host:port`, `[ipv6]:port`, `:port` for every interface, or a port alone, which means loopback. */
export function hostAndPort(value: string): HostAndPort {
  const colon = value.lastIndexOf(':')
  const host = colon === -1 ? '127.0.0.1' : value.slice(0, colon).replace(/^\[(.*)\]$/, '$1')
  const port = value.slice(colon + 1)
  if ((host === '' && colon > 0) || !/^\d+$/.test(port) || Number(port) > MAX_PORT) {
    throw new InvalidArgumentError('Pass host:port, :port for every interface, or a port alone for loopback; for example 127.0.0.1:9090.')
  }
  return { host, port: Number(port) }
}

/** Parses `--verbose`. Each use of the flag adds one; an environment variable gives the level as a number. */
export function level(value: string | undefined, previous: number): number {
  if (value === undefined) return previous + 1
  if (!/^[012]$/.test(value)) throw new InvalidArgumentError('Pass 0, 1 or 2.')
  return Number(value)
}

/** Returns a parser for a flag whose value is an integer of at least `min`. */
export function wholeNumber(min: number): (value: string) => number {
  return (value) => {
    const number = Number(value)
    if (!/^\d+$/.test(value) || !Number.isSafeInteger(number) || number < min) {
      throw new InvalidArgumentError(`Pass a whole number, ${min} or more.`)
    }
    return number
  }
}
