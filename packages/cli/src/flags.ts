import type { NetworkOptions } from '@mosaik/node'
import { Option } from 'commander'
import { addresses, hostAndPort, level, list, listening, peers } from './values.ts'
import type { HostAndPort } from './values.ts'

type ZeroConfigScope = Extract<NetworkOptions['zeroConfig'], string>
const ZERO_CONFIG_SCOPES: readonly ZeroConfigScope[] = ['off', 'machine', 'lan', 'internet']

/** What the flags ask for that every program has. */
export interface OutputOptions {
  readonly quiet: boolean
  /** 0 normal, 1 what happens, 2 every detail. */
  readonly verbose: number
  /** Events on stdout, an object a line, in place of text. */
  readonly json: boolean
}

/** What the flags ask for that all programs with a node have. */
export interface ConnectionOptions extends OutputOptions {
  /** A name, or 64 hex digits. Undefined: a random network of its own. */
  readonly networkId: string | undefined
  /** 64 hex digits are the key itself, other text is its seed. Undefined: a fresh identity. */
  readonly secret: string | undefined
  /** Value of `--network-secret`. Undefined: the name alone admits a node. */
  readonly networkSecretText?: string
  /** Value of `--previous-network-secret`: a second accepted secret, or `none` to admit nodes without one. */
  readonly previousNetworkSecretText?: string
  /** Addresses or peer ids of nodes to dial first. */
  readonly peers: readonly string[]
  /** How far to look for others by the network's name alone. Undefined: not at all. */
  readonly zeroConfig?: ZeroConfigScope
  /** Addresses of relays through which others may dial this node, each ending in `/p2p/<peer id>`. */
  readonly relays: readonly string[]
  /** Addresses that others reach this node at and that it cannot know itself. */
  readonly announce?: readonly string[]
  readonly tags: readonly string[]
  /** What people call this node. Undefined: the program, or its role, and the host. */
  readonly nodeLabel?: string
  /** Multiaddrs. Empty: the default of the program, or of the library. */
  readonly listen: readonly string[]
  /** Where to serve `/metrics`, `/healthz` and `/readyz`. */
  readonly metrics: HostAndPort | undefined
}

/** What a program has instead of the library's defaults, where its flags are left out. */
export interface ConnectionDefaults {
  /** Default: a random network of its own. */
  readonly networkId?: string
  readonly tags?: readonly string[]
  /** Default: `'machine'`. */
  readonly zeroConfig?: ZeroConfigScope
  /** In words, for `--help`; the program itself knows which addresses that means. */
  readonly listen?: string
}

/** Each call makes new ones. */
export function connectionFlags(defaults: ConnectionDefaults = {}, json?: 'events' | 'values'): readonly Option[] {
  const tags = defaults.tags?.join(', ') ?? 'none'
  return [
    new Option('-n, --network-id <text>', 'network: a name, or 64 hex digits').default(defaults.networkId, defaults.networkId ?? 'random'),
    new Option('-s, --secret <text>', 'identity: 64 hex digits are the key, other text is its seed; fresh when absent'),
    storedAs('networkSecretText', new Option('--network-secret <text>', 'only nodes with this secret connect; prefer the variable')),
    storedAs(
      'previousNetworkSecretText',
      new Option('--previous-network-secret <text>', 'also accepted during a rotation; none admits nodes without a secret'),
    ),
    new Option('-p, --peers <address>', 'address or peer id of another node, repeatable').argParser(peers).default([], 'none'),
    new Option('--zero-config <reach>', 'how far to look for others without an address')
      .choices(ZERO_CONFIG_SCOPES)
      .default(defaults.zeroConfig ?? 'machine'),
    new Option('--relays <address>', 'be dialled through this node, too, repeatable').argParser(addresses).default([], 'none'),
    new Option('--announce <address>', 'where others reach this node, if it cannot know, repeatable')
      .argParser(addresses)
      .default([], 'none'),
    new Option('-t, --tags <text>', 'tag of this node, repeatable').argParser(list).default([], tags),
    new Option('--node-label <text>', 'what people call this node, like matcher@rack-7; everybody in the network can read it'),
    new Option('--listen <multiaddr>', 'where to listen, or a port for QUIC and TCP; repeatable')
      .argParser(listening)
      .default([], defaults.listen ?? 'QUIC and TLS on every interface, free ports'),
    new Option('--metrics <address>', 'serve /metrics, /healthz and /readyz here: host:port or port').argParser(hostAndPort),
    ...outputFlags(json),
  ]
}

/** Stores a flag's value under another name. A program may have a flag of its own that is spelt the same, whose value means something else. */
function storedAs(name: keyof ConnectionOptions, option: Option): Option {
  return Object.assign(option, { attributeName: () => name })
}

/** Each call makes new ones. */
export function outputFlags(json: 'events' | 'values' = 'events'): readonly Option[] {
  return [
    new Option('-q, --quiet', `print nothing but errors, and with --json ${json}`).default(false),
    new Option('-v, --verbose', 'say what happens; twice for every detail').argParser(level).default(0, '0'),
    new Option('--json', json === 'events' ? 'print events, an object a line' : 'print JSON, a value a line').default(false),
  ]
}
