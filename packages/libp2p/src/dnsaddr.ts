import { readAddress, splitAddress } from '@mosaik/core'
import { askDns, resolveError } from './names.ts'

/** Steps that are followed where names refer to names, and addresses in the result. The rest is dropped. */
const MAX_DEPTH = 4
const MAX_ADDRESSES = 16
const PREFIX = 'dnsaddr='

/**
 * The addresses that `/dnsaddr/<name>` stands for: TXT records of `_dnsaddr.<name>`. With `/p2p/<peer id>` only those of that peer. Any
 * other address stands for itself.
 */
export async function lookUp(address: string, signal: AbortSignal): Promise<readonly string[]> {
  if (!address.startsWith('/dnsaddr/')) return [address]
  const failures: Error[] = []
  const textsOf = async (name: string): Promise<string[]> => {
    try {
      return (await askDns((resolver) => resolver.resolveTxt(name), signal)).map((parts) => parts.join(''))
    } catch (error) {
      failures.push(error as Error)
      return []
    }
  }
  const found = await follow(address, textsOf, MAX_DEPTH)
  if (found.length > 0) return found.slice(0, MAX_ADDRESSES)
  throw resolveError(address, failures[0] ?? new Error(`no TXT record of _dnsaddr.${nameOf(address)} reads ${PREFIX}/ip4/… for this peer`))
}

async function follow(address: string, textsOf: (name: string) => Promise<string[]>, depth: number): Promise<string[]> {
  if (!address.startsWith('/dnsaddr/')) return [address]
  if (depth === 0) return []
  const { peerId } = splitAddress(address)
  const next = (await textsOf(`_dnsaddr.${nameOf(address)}`)).flatMap((text) => {
    const read = readAddress(text.startsWith(PREFIX) ? text.slice(PREFIX.length) : '')
    return 'address' in read && (peerId === undefined || splitAddress(read.address).peerId === peerId) ? read.address : []
  })
  return (await Promise.all(next.slice(0, MAX_ADDRESSES).map((each) => follow(each, textsOf, depth - 1)))).flat()
}

const nameOf = (address: string): string => address.split('/')[2] ?? ''
