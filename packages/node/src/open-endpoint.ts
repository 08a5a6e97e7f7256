import { createMetrics, type Endpoint, MosaikError } from '@mosaik/core'
import { createEndpoint, type EndpointOptions } from '@mosaik/libp2p'
import type { NetworkOptions } from './types.ts'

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
export async function openEndpoint(name: string, options: NetworkOptions, isClient: boolean, signal: AbortSignal): Promise<Opened> {
  const passed = ENDPOINT_OPTIONS.flatMap((key) => (options[key] === undefined ? [] : [[key, options[key]]]))
  const settings: EndpointOptions = {
    metrics: createMetrics(),
    ...Object.fromEntries(passed),
    ...('secret' in options && { secret: options.secret }),
    signal,
  }
  const { listen, bootstrap = [] } = options
  const onFreePorts = isClient ? { ...settings, announce: [] } : settings
  const ports = [bootstrap].flat().map((address) => /^[^/]+:(\d+)$/.exec(address)?.[1])
  const port = listen === undefined && !isClient ? ports.find((each) => each !== undefined) : undefined
  if (listen === undefined && port === undefined) return { endpoint: await createEndpoint(name, onFreePorts), taken: [] }
  try {
    return { endpoint: await createEndpoint(name, port === undefined ? settings : { ...settings, listen: [port] }), taken: [] }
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
