import { MosaikError } from '@mosaik/core'
import type { Multiaddr } from '@multiformats/multiaddr'
import { Resolver } from 'node:dns/promises'
import { readFile } from 'node:fs/promises'

/** For each DNS server: ms, and attempts. */
const SERVER = { timeout: 2_000, tries: 2 } as const
const HOSTS_FILE = process.platform === 'win32' ? `${process.env['SystemRoot']}\\System32\\drivers\\etc\\hosts` : '/etc/hosts'

/** A question to DNS that the signal ends at once. */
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
 * Rejects when no DNS server answers a question about the name of an address. `dns.lookup`, which the system answers, cannot be cancelled and would keep
 * the process from ending until then, so whoever uses it asks here first.
 */
export async function dnsAnswers(address: Multiaddr, signal?: AbortSignal): Promise<void> {
  const [{ name: kind, value: name = '' } = { name: '' }] = address.getComponents()
  if (!kind.startsWith('dns') || (await isLocal(name))) return
  try {
    await askDns((resolver) => resolver.resolve4(name), signal)
  } catch (error) {
    signal?.throwIfAborted()
    // That a name is not known is an answer, too: the system may know it from elsewhere.
    if ((error as NodeJS.ErrnoException).code === 'ETIMEOUT')
      throw new Error(`no DNS server answers: ${(error as Error).message}`, { cause: error })
  }
}

/** Returns `ERR_TIMEOUT` if the resolver failed, so that the name may exist, and `ERR_UNREACHABLE` if it reported no address. */
export function resolveError(address: string, cause: Error): MosaikError {
  const { code = '' } = (cause.cause ?? cause) as NodeJS.ErrnoException
  const isTemporary = ['EAI_AGAIN', 'ETIMEOUT', 'ESERVFAIL', 'ECONNREFUSED'].includes(code)
  return new MosaikError(isTemporary ? 'ERR_TIMEOUT' : 'ERR_UNREACHABLE', `${address} resolves to no address: ${cause.message}`, { cause })
}

/** True where no server has to be asked. */
async function isLocal(name: string): Promise<boolean> {
  if (!name.includes('.') || name.endsWith('.local') || name.endsWith('.localhost')) return true
  const hosts = await readFile(HOSTS_FILE, 'utf8').catch(() => '')
  return hosts.toLowerCase().split(/\s+/).includes(name.toLowerCase())
}
