import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { networkInterfaces } from 'node:os'
import { distance } from './dial/logic/dial-order.ts'

/** One address of a network interface. */
export interface InterfaceAddress {
  /** Name of the interface. */
  readonly name: string
  readonly address: string
  readonly family: 'IPv4' | 'IPv6'
  /** True for loopback. */
  readonly internal: boolean
}

let known: readonly InterfaceAddress[] = [
  { name: 'lo', address: '127.0.0.1', family: 'IPv4', internal: true },
  { name: 'lo', address: '::1', family: 'IPv6', internal: true },
]
let failure: Error | undefined
let wasListed = false

/**
 * Returns the IP addresses of this machine's network interfaces. Never throws.
 *
 * Listing the interfaces fails if the process has no free file descriptor, or runs in a sandbox that forbids
 * `AF_NETLINK` sockets. The function then returns the last list that it obtained, or only the loopback address if it
 * never obtained one.
 */
export function interfaceAddresses(): readonly InterfaceAddress[] {
  try {
    known = Object.entries(networkInterfaces()).flatMap(([name, all = []]) =>
      all.map(({ address, family, internal }) => ({ name, address, family, internal })),
    )
    wasListed = true
  } catch (error) {
    failure = error as Error
  }
  return known
}

/**
 * Returns the error from this process's most recent failure to list the network interfaces. Each endpoint polls for
 * this error and logs it.
 */
export const interfacesFailure = (): Error | undefined => failure

/**
 * Returns true if this machine has an IPv6 address. Returns false if listing the network interfaces has never
 * succeeded.
 */
export const hasIp6 = (): boolean => interfaceAddresses().some(({ family }) => family === 'IPv6') && wasListed

export const isWildcard = (host: string): boolean => host === '0.0.0.0' || host === '::'

/**
 * Returns the hosts at which a socket bound to `host` can be dialled. For a wildcard such as `0.0.0.0`, these are the
 * addresses of this machine's network interfaces. IPv6 link-local addresses are left out, because they work only with a
 * zone id such as `%eth0`.
 */
export function boundHosts(host: string): string[] {
  if (!isWildcard(host)) return [host]
  const wanted = host === '::' ? 'IPv6' : 'IPv4'
  return interfaceAddresses().flatMap(({ address, family }) => (family === wanted && !/^fe80:/i.test(address) ? address : []))
}

/**
 * Returns the local IP address from which this machine would now send to `address`, without sending anything. Returns
 * undefined for loopback, if there is no route, or if no socket can be created.
 */
export async function sourceFor(address: string): Promise<string | undefined> {
  const [, family, host] = /^\/ip([46])\/([^/]+)/.exec(address) ?? []
  if (host === undefined || distance(address) === 'local') return undefined
  try {
    await using socket = createSocket(family === '6' ? 'udp6' : 'udp4').unref()
    socket.connect(1, host)
    await once(socket, 'connect')
    return socket.address().address
  } catch {
    return undefined
  }
}

const OUT_OF_RESOURCES: readonly unknown[] = ['EMFILE', 'ENFILE', 'ENOMEM', 'ENOBUFS']

/** Returns true if a system call failed for lack of file descriptors or memory. Such an error says nothing about the file or the peer. */
export const isOutOfResources = (error: unknown): boolean => OUT_OF_RESOURCES.includes((error as { readonly code?: unknown }).code)
