import { createMetrics, type Endpoint, MosaikError } from '@mosaik/core'
import { isOnThisMachine, LISTEN_IS_DEFAULT } from '@mosaik/core/internal'
import { createEndpoint, type EndpointOptions } from '@mosaik/libp2p'
import type { NodeOptions } from './types.ts'

/** The options that are passed to `createEndpoint` unchanged. */
const ENDPOINT_OPTIONS = ['secretKey', 'listen', 'announce', 'relay', 'mdns', 'zeroConfig', 'mainlineNodes', 'logger', 'metrics'] as const

interface Opened {
  readonly endpoint: Endpoint
  /** The addresses of `listen` that another process has, in a form that can be dialled. */
  readonly taken: readonly string[]
}

/**
 * Creates the endpoint, and chooses its ports.
 *
 * Without `listen`, the endpoint first tries the port of the first bootstrap address that has the form `host:port`. For
 * example, with the bootstrap address `localhost:4001` it tries to listen on port 4001. If another process has that
 * port, the endpoint listens on free ports instead.
 *
 * A client leaves that port to its replica. It also falls back from the ports of `listen`, because it may run beside a replica,
 * with that replica's settings. On free ports, it ignores `announce`, whose addresses then lead to another process.
 */
export async function openEndpoint(name: string, options: NodeOptions, isClient: boolean, signal: AbortSignal): Promise<Opened> {
  const passed = ENDPOINT_OPTIONS.flatMap((key) => (options[key] === undefined ? [] : [[key, options[key]]]))
  const settings: EndpointOptions = {
    metrics: createMetrics(),
    ...Object.fromEntries(passed),
    ...('secret' in options && { secret: options.secret }),
    signal,
  }
  const { listen, bootstrap = [] } = options
  const onFreePorts = isClient ? { ...settings, announce: [] } : settings
  const first = listen === undefined && !isClient ? [bootstrap].flat().find((address) => /^[^/]+:\d+$/.test(address)) : undefined
  const port = first?.split(':').at(-1)
  if (listen === undefined && port === undefined) return { endpoint: await createEndpoint(name, onFreePorts), taken: [] }
  try {
    return { endpoint: await createEndpoint(name, first === undefined ? settings : onPortOf(first, settings)), taken: [] }
  } catch (error) {
    if (!MosaikError.is(error, 'ERR_LISTEN') || (listen !== undefined && !isClient)) throw error
    const given = [listen ?? []].flat().map(String)
    const taken = given.filter((address) => withFreePort(address) !== address)
    const endpoint = await createEndpoint(name, { ...onFreePorts, ...(listen && { listen: [...new Set(given.map(withFreePort))] }) })
    if (port === undefined) endpoint.logger.info('%s is not available, so this client listens on free ports', taken.join(' or '))
    else endpoint.logger.info('port %s of the bootstrap address is not available, so this node listens on free ports', port)
    return { endpoint, taken: taken.map(onThisMachine) }
  }
}

/** Listens on the port of a bootstrap address. Without `secret`, it does so on 127.0.0.1, and on any other loopback address that it names. */
function onPortOf(address: string, settings: EndpointOptions): EndpointOptions {
  const port = address.slice(address.lastIndexOf(':') + 1)
  if ('secret' in settings) return { ...settings, listen: [port] }
  const named = /^[\d[]/.test(address) && isOnThisMachine(address) ? [address] : []
  return { ...settings, listen: [...new Set([`127.0.0.1:${port}`, ...named])], ...{ [LISTEN_IS_DEFAULT]: true } }
}

/** Keeps the interface of a listen address. A Unix socket has no port, so loopback TCP replaces it. */
function withFreePort(address: string): string {
  if (address.startsWith('/unix/')) return '/ip4/127.0.0.1/tcp/0'
  return address.startsWith('/') ? address.replace(/\/(tcp|udp)\/\d+/, '/$1/0') : address.replace(/\d+$/, '0')
}

/** Returns the address at which this machine reaches the process that listens on `address`. */
function onThisMachine(address: string): string {
  return address
    .replace(/^(?=\d+$)|^0\.0\.0\.0:/, '127.0.0.1:')
    .replace(/^\[::\]:/, '[::1]:')
    .replace(/^\/ip4\/0\.0\.0\.0\//, '/ip4/127.0.0.1/')
    .replace(/^\/ip6\/::\//, '/ip6/::1/')
}
