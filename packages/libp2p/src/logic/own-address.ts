import { dialAddresses } from '@mosaik/core'

/**
 * Whether a dial of `address` would arrive at one of this node's listeners. Announced addresses do not count: a load balancer leads to other
 * nodes, too.
 *
 * @param bound the listeners' addresses, one for each interface
 * @param listen the option `listen`
 */
export function isOwnAddress(address: string, bound: readonly string[], listen: readonly string[]): boolean {
  // A wildcard listener receives for all of 127.0.0.0/8. Debian resolves a machine's own name to 127.0.1.1.
  const isOnWildcard = (each: string): boolean =>
    each.startsWith('/ip4/127.') && listen.includes(each.replace(/^\/ip4\/[^/]+/, '/ip4/0.0.0.0'))
  return dialAddresses(address).some((each) => bound.includes(each) || isOnWildcard(each))
}
