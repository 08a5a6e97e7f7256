import {
  check,
  componentLogger,
  createNetworkSecrets,
  generateSecretKey,
  joinAddress,
  listenAddresses,
  type LoggedWarning,
  type Logger,
  type Metrics,
  MosaikError,
  type NetworkSecret,
  type NetworkSecrets,
  optionNames,
  type PeerId,
  peerIdOf,
  rememberWarnings,
  type SecretKey,
  warnUnknownOptions,
} from '@mosaik/core'
import { systemClock } from '@mosaik/core/system'
import { multiaddr } from '@multiformats/multiaddr'
import { Memory, QUIC_V1, TCP, Unix } from '@multiformats/multiaddr-matcher'
import { isUnspecified } from './dial/logic/dial-order.ts'
import { dialableOf } from './dial/target.ts'
import { loggerOf, metricsOf } from './guard.ts'
import { SCOPES, type DiscoverySources, discoverySourcesOf, type ZeroConfig } from './rendezvous/logic/zero-config.ts'
import { hasIp6 } from './system.ts'
import { isTlsAddress } from './transport/tls/address.ts'

/** How an endpoint takes part in relaying. */
export type RelayOption = 'off' | { servers: readonly string[] } | { serve: true }

export interface EndpointOptions {
  /** Whose endpoint this is. Default: a fresh key, so a fresh peer id on every run. */
  secretKey?: SecretKey
  /**
   * Closes the network: only nodes with a secret in common connect. Text or bytes, at least 16 random bytes; a list of two during a rotation;
   * `[secret, false]` also admits nodes without a secret. An empty or `undefined` value is an error. Default: none, so the name alone admits a node.
   */
  secret?: NetworkSecret
  /**
   * Multiaddr texts to listen on: QUIC (`/ip4/…/udp/…/quic-v1`), TLS (`/ip4/…/tcp/…/tls`), TLS and libp2p's own TCP (`/ip4/…/tcp/…`), Unix
   * sockets (`/unix/%2Fpath`), memory (`/memory/name`, tests). A port (`'4001'`) means QUIC and TCP with TLS on every interface, `ip:port`
   * on that one. Default: QUIC and TLS on every interface, IPv4 and IPv6, free ports. Empty: dial only.
   */
  listen?: readonly string[]
  /**
   * Further addresses of this node. Needed only where the public port differs from the listening port, behind a load balancer, or for a
   * DNS name. They are added to `addresses` and never checked. Default: none; at most 32.
   */
  announce?: readonly string[]
  /** Default: `'off'`, and with `zeroConfig: 'internet'` any relay of the network that this node comes across. */
  relay?: RelayOption
  /**
   * How far to look for peers of the same network without an address: among the processes of this user on this machine, on the local
   * network, too (mDNS), or anywhere. Default `'off'`. The variable `MOSAIK_ZERO_CONFIG` limits it, `mdns` and public tables.
   */
  zeroConfig?: ZeroConfig
  /**
   * Nodes of the Mainline (BitTorrent) DHT that `zeroConfig: 'internet'` asks first, each `host:port` with an IPv4 address or a DNS name. Default:
   * well-known public ones; a closed network names its own.
   */
  mainlineNodes?: readonly string[]
  /** Finds peers of the same network on the local network. Default: as `zeroConfig` says. */
  mdns?: boolean
  /** Asks the router to map the listening ports (UPnP). Failures are only logged. Default false. */
  upnp?: boolean
  /** Default: warnings and errors go to standard error, and what `DEBUG` selects (`DEBUG=mosaik:*`). `false`: nothing is logged. */
  logger?: Logger | false
  /** Default: none are kept. */
  metrics?: Metrics
  /** Cuts the start short. It has no effect afterwards; `close` ends the endpoint. */
  signal?: AbortSignal
  /** Which JavaScript half drives the QUIC binary: Mosaik's own (default), or the one it ships with. */
  quic?: 'own' | 'stock'
  /** How Unix-socket and memory connections are encrypted, and those over TCP with nodes of the first release. Both ends must agree. Default `'noise'`. */
  encryption?: 'noise' | 'tls'
}

/** What `createEndpoint` accepts: `listen` may also be a single address, and a port may be a number. */
export interface EndpointInput extends Omit<EndpointOptions, 'listen'> {
  listen?: string | number | readonly (string | number)[]
}

/** The options with every default filled in. */
export interface ResolvedOptions extends DiscoverySources {
  readonly secretKey: SecretKey
  readonly id: PeerId
  readonly secrets: NetworkSecrets
  readonly listen: readonly string[]
  readonly announce: readonly string[]
  readonly relay: RelayOption | 'found'
  readonly mainlineNodes: readonly string[]
  readonly upnp: boolean
  readonly logger: Logger
  /** What it has written as warnings and errors in the last hour. */
  readonly warnings: () => readonly LoggedWarning[]
  readonly metrics: Metrics
  readonly signal: AbortSignal | undefined
  readonly quic: 'own' | 'stock'
  readonly encryption: 'noise' | 'tls'
}

const MAX_LISTEN = 32
const MAINLINE_NODES = ['router.bittorrent.com:6881', 'dht.transmissionbt.com:6881', 'dht.libtorrent.org:25401', 'router.utorrent.com:6881']

const ENDPOINT = optionNames<EndpointOptions>('createEndpoint', {
  secretKey: true,
  secret: true,
  listen: true,
  announce: true,
  relay: optionNames<{ servers: unknown; serve: unknown }>('relay', { servers: true, serve: true }),
  zeroConfig: true,
  mainlineNodes: true,
  mdns: true,
  upnp: true,
  logger: true,
  metrics: true,
  signal: true,
  quic: true,
  encryption: true,
})

/** Checks the options and fills in the defaults. Throws `ERR_INVALID_OPTION`. */
export function resolveOptions(given: EndpointInput | undefined): ResolvedOptions {
  const options = check.options('options', given)
  const secretKey = options.secretKey === undefined ? generateSecretKey() : options.secretKey
  const id = peerIdOf(secretKey)
  const sources = discoverySourcesOf(
    check.oneOf('zeroConfig', options.zeroConfig, [false, true, ...SCOPES], { default: 'off' }),
    check.boolean('mdns', options.mdns, { default: undefined }),
    check.oneOf('MOSAIK_ZERO_CONFIG', process.env['MOSAIK_ZERO_CONFIG'] || undefined, SCOPES, { default: 'internet' }),
  )
  const written = loggerOf(options.logger === false ? false : check.having('logger', options.logger, ['debug', 'info', 'warn', 'error']))
  const { logger, warnings } = rememberWarnings(written, systemClock)
  warnUnknownOptions(logger, ENDPOINT, options)
  return {
    secretKey,
    id,
    secrets: createNetworkSecrets(options, componentLogger(logger, 'mosaik:network'), systemClock),
    listen: options.listen === undefined ? defaultListen() : check.list('listen', options.listen, listenOption, { max: MAX_LISTEN }).flat(),
    announce: check.list('announce', options.announce, (name, value) => announcedAddress(name, value, id), { max: MAX_LISTEN }),
    relay: options.relay === undefined && sources.mainline ? 'found' : relayOption(options.relay),
    ...sources,
    mainlineNodes:
      options.mainlineNodes === undefined
        ? MAINLINE_NODES
        : check.list('mainlineNodes', options.mainlineNodes, hostAndPort, { min: 1, max: MAX_LISTEN }),
    upnp: check.boolean('upnp', options.upnp, { default: false }),
    logger,
    warnings,
    metrics: metricsOf(check.having('metrics', options.metrics, ['counter', 'gauge', 'histogram', 'text'])),
    signal: check.having('signal', options.signal, ['throwIfAborted', 'addEventListener']),
    quic: check.oneOf('quic', options.quic, ['own', 'stock'], { default: 'own' }),
    encryption: check.oneOf('encryption', options.encryption, ['noise', 'tls'], { default: 'noise' }),
  }
}

function listenOption(name: string, value: unknown): string[] {
  const wildcards = hasIp6() ? ['0.0.0.0', '::'] : ['0.0.0.0']
  const addresses = typeof value === 'string' || typeof value === 'number' ? listenAddresses(String(value), wildcards) : [value]
  return addresses.map((address) => listenAddress(name, address))
}

function listenAddress(name: string, value: unknown): string {
  const text = check.address(name, value)
  try {
    const address = multiaddr(String(value))
    if (isTlsAddress(address) || [QUIC_V1, TCP, Unix, Memory].some((format) => format.exactMatch(address))) return text
  } catch {
    // Told below.
  }
  const quic = text.endsWith('/quic-v1') ? text : '/ip4/0.0.0.0/udp/0/quic-v1'
  throw new MosaikError(
    'ERR_INVALID_OPTION',
    `${name} is ${JSON.stringify(value)}; it must be QUIC (${quic}), TLS (/ip4/0.0.0.0/tcp/0/tls), TCP (/ip4/0.0.0.0/tcp/0), a Unix socket (/unix/%2Fpath) or /memory/name`,
    { value },
  )
}

function announcedAddress(name: string, value: unknown, id: PeerId): string {
  const text = check.address(name, value)
  if (isUnspecified(text) || dialableOf([text]).length === 0)
    throw new MosaikError('ERR_INVALID_OPTION', `${name} is ${JSON.stringify(text)}; it must be one address that others dial`, { value })
  return joinAddress(text, id)
}

function hostAndPort(name: string, value: unknown): string {
  const text = check.text<string>(name, value as string)
  const port = Number(/^[^:/\s]+:(\d{1,5})$/.exec(text)?.[1])
  if (port > 0 && port < 65_536) return text
  throw new MosaikError('ERR_INVALID_OPTION', `${name} is ${JSON.stringify(text)}; it must be host:port, such as 192.0.2.1:6881`, { value })
}

function relayOption(value: RelayOption | undefined): RelayOption {
  if (value === undefined || value === 'off') return 'off'
  if (typeof value === 'object' && value !== null) {
    if ('serve' in value && value.serve === true) return { serve: true }
    if ('servers' in value) {
      return {
        servers: check.list('relay.servers', value.servers, (name, item) => check.address(name, item, { peer: 'required' }), {
          min: 1,
          max: MAX_LISTEN,
        }),
      }
    }
  }
  throw new MosaikError('ERR_INVALID_OPTION', "relay must be 'off', { servers: [addresses ending in /p2p/<peer id>] } or { serve: true }", {
    value,
  })
}

/** QUIC and TLS on all interfaces; without IPv6 on this machine, on those of IPv4. */
function defaultListen(): string[] {
  return ['/ip4/0.0.0.0', ...(hasIp6() ? ['/ip6/::'] : [])].flatMap((host) => [`${host}/udp/0/quic-v1`, `${host}/tcp/0/tls`])
}
