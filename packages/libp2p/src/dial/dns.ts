import { lookup, Resolver } from 'node:dns/promises'
import { readFile } from 'node:fs/promises'
import { MosaikError, readAddress, splitAddress } from '@mosaik/core'
import { abortable, dialAddresses } from '@mosaik/core/internal'
import { multiaddr, type Multiaddr } from '@multiformats/multiaddr'

/** Maximum number of addresses that are returned for one name. The rest are dropped. */
const MAX_RESOLVED = 256

/** Implements `Endpoint.resolve`. Relay addresses and addresses without a DNS name are returned unchanged. */
export async function resolve(address: string, signal: AbortSignal): Promise<readonly string[]> {
  const results = await Promise.allSettled((await lookUp(address, signal)).map((record) => resolveHost(record, signal)))
  signal.throwIfAborted()
  const addresses = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
  const failure = results.find((result) => result.status === 'rejected')
  if (addresses.length === 0) throw resolveError(address, failure?.reason ?? new Error('the DNS name has only link-local addresses'))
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

/** Resolves the host name in an address with the system's resolver, so that search domains and the hosts file apply. */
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

/** Maximum depth of nested `/dnsaddr` records, and maximum number of addresses in the result. The rest are dropped. */
const MAX_DEPTH = 4
const MAX_ADDRESSES = 16
const PREFIX = 'dnsaddr='

/**
 * Expands `/dnsaddr/<name>` to the addresses in the TXT records of `_dnsaddr.<name>`. With `/p2p/<peer id>`, it returns
 * only that peer's addresses. Any other address is returned unchanged.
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
  throw resolveError(
    address,
    failures[0] ?? new Error(`_dnsaddr.${nameOf(address)} has no TXT record of the form ${PREFIX}/ip4/… for this peer`),
  )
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

/** Timeout in ms and number of attempts for each DNS server. */
const SERVER = { timeout: 2_000, tries: 2 } as const
const HOSTS_FILE = process.platform === 'win32' ? `${process.env['SystemRoot']}\\System32\\drivers\\etc\\hosts` : '/etc/hosts'

/** Runs a DNS query that the signal cancels immediately. */
export async function askDns<Answer>(ask: (resolver: Resolver) => Promise<Answer>, signal?: AbortSignal): Promise<Answer> {
  signal?.throwIfAborted()
  const resolver = new Resolver(SERVER)
  const cancel = (): void => resolver.cancel()
  signal?.addEventListener('abort', cancel, { once: true })
  try {
    return await ask(resolver)
  } catch (error) {
    throw signal?.aborted === true ? signal.reason : error
  } finally {
    signal?.removeEventListener('abort', cancel)
  }
}

/**
 * Checks that a DNS server responds, with the system's first query for the name in `address`. Rejects if none does.
 *
 * Call this before `dns.lookup`, which cannot be cancelled. If no server responds, `dns.lookup` would keep the process
 * alive until its timeout. This function detects that case first, with a query that can be cancelled.
 */
export async function dnsAnswers(address: Multiaddr, signal?: AbortSignal): Promise<void> {
  const [{ name: kind, value: name = '' } = { name: '' }] = address.getComponents()
  if (!kind.startsWith('dns') || (await isLocal(name))) return
  const query = firstQuery(name, await readFile('/etc/resolv.conf', 'utf8').catch(() => ''), process.env)
  try {
    await askDns((resolver) => resolver.resolve4(query), signal)
  } catch (error) {
    signal?.throwIfAborted()
    // Fail only on a timeout, which means that no DNS server responds. Other errors, such as an unknown name, are
    // ignored here: the system's resolver may still find the name in a source other than DNS.
    if ((error as NodeJS.ErrnoException).code === 'ETIMEOUT')
      throw new Error(`no DNS server answers: ${(error as Error).message}`, { cause: error })
  }
}

/**
 * Returns the name that the system's resolver queries first, by the rules of resolv.conf(5). Node's `Resolver` ignores the
 * search list, and a cluster without outside DNS never responds to a query for a bare `service.namespace`.
 */
export function firstQuery(name: string, resolvConf: string, env: NodeJS.ProcessEnv): string {
  const settings = `${resolvConf}\nsearch ${env['LOCALDOMAIN'] ?? ''}\noptions ${env['RES_OPTIONS'] ?? ''}`
  const last = (pattern: RegExp): string | undefined => [...settings.matchAll(pattern)].at(-1)?.[1]
  const domain = last(/^(?:search|domain)[ \t]+(\S+)/gm) ?? '.'
  const ndots = Number(last(/^options[ \t].*\bndots:(\d+)/gm) ?? 1)
  return domain === '.' || name.endsWith('.') || name.split('.').length > ndots ? name : `${name}.${domain}`
}

/**
 * Returns the error for a name that did not resolve. The code is `ERR_TIMEOUT` if the lookup itself failed, so the name
 * may still exist. It is `ERR_UNREACHABLE` if the resolver reported that the name has no address.
 */
function resolveError(address: string, cause: Error): MosaikError {
  const { code = '' } = (cause.cause ?? cause) as NodeJS.ErrnoException
  const isTemporary = ['EAI_AGAIN', 'ETIMEOUT', 'ESERVFAIL', 'ECONNREFUSED'].includes(code)
  return new MosaikError(isTemporary ? 'ERR_TIMEOUT' : 'ERR_UNREACHABLE', `${address} resolves to no address: ${cause.message}`, { cause })
}

/** Returns true for a name that the system resolves without a DNS server. */
async function isLocal(name: string): Promise<boolean> {
  if (!name.includes('.') || name.endsWith('.local') || name.endsWith('.localhost')) return true
  const hosts = await readFile(HOSTS_FILE, 'utf8').catch(() => '')
  return hosts.toLowerCase().split(/\s+/).includes(name.toLowerCase())
}
