import { abortable, dialAddresses, MosaikError, splitAddress } from '@mosaik/core'
import { multiaddr } from '@multiformats/multiaddr'
import { lookup } from 'node:dns/promises'
import { lookUp } from './dnsaddr.ts'
import { dnsAnswers, resolveError } from './names.ts'

/** Addresses returned for one name. The rest is dropped. */
const MAX_RESOLVED = 256

/** Implements `Endpoint.resolve`. An address without a DNS name, or through a relay, stands for itself. */
export async function resolve(address: string, signal: AbortSignal): Promise<readonly string[]> {
  const results = await Promise.allSettled((await lookUp(address, signal)).map((record) => resolveHost(record, signal)))
  signal.throwIfAborted()
  const addresses = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
  const failure = results.find((result) => result.status === 'rejected')
  if (addresses.length === 0) throw resolveError(address, failure?.reason ?? new Error('it has only link-local addresses'))
  return [...new Set(addresses)].slice(0, MAX_RESOLVED)
}

/** Returns the multiaddrs to try for one connection to `address`. Rejects with `ERR_UNREACHABLE` if its name does not resolve. */
export async function dialCandidates(address: string, signal: AbortSignal): Promise<readonly string[]> {
  try {
    return (await resolve(address, signal)).flatMap(dialAddresses)
  } catch (error) {
    signal.throwIfAborted()
    throw new MosaikError('ERR_UNREACHABLE', (error as Error).message, { cause: error })
  }
}

/** Uses the system's resolver, so that search domains and the hosts file apply. */
async function resolveHost(address: string, signal: AbortSignal): Promise<readonly string[]> {
  const [first] = dialAddresses(address)
  const [prefix, version = '0', name] = /^\/dns([46])?\/([^/]+)/.exec(first) ?? []
  if (prefix === undefined || name === undefined || address.includes('/p2p-circuit')) return [address]
  await dnsAnswers(multiaddr(splitAddress(first).address), signal)
  const records = await abortable(lookup(name, { family: Number(version), all: true }), signal)
  return records
    .filter((record) => !/^fe80:/i.test(record.address))
    .map(({ address: ip, family }) =>
      first === address ? address.replace(prefix, `/ip${family}/${ip}`) : address.replace(name, family === 6 ? `[${ip}]` : ip),
    )
}
