import type { NetworkOptions } from '@mosaik/node'
import { Option } from 'commander'
import { addresses, hostAndPort, level, list, listening, peers, wholeNumber } from './values.ts'
import type { HostAndPort } from './values.ts'

type ZeroConfigScope = Extract<NetworkOptions['zeroConfig'], string>
const ZERO_CONFIG_SCOPES: readonly ZeroConfigScope[] = ['off', 'machine', 'lan', 'internet']

/** The values of the output flags, which every program has. */
export interface OutputOptions {
  readonly quiet: boolean
  /** Log level: 0 for warnings and errors, 1 adds info, 2 adds debug output. */
  readonly verbose: number
  /** Whether to print JSON, one object per line, instead of text. */
  readonly json: boolean
}

/** The values of the flags that all programs with a node share. */
export interface ConnectionOptions extends OutputOptions {
  /** Name of the network, or its id as 64 hex digits. Undefined: a new random network. */
  readonly networkId: string | undefined
  /** The node's secret key: 64 hex digits, or any other string to derive the key from. Undefined: a new random key. */
  readonly secret: string | undefined
  /** Value of `--network-secret`. With `none`, any node that knows the network's name may join. Undefined: the node stays on its host. */
  readonly networkSecretText?: string
  /**
   * Value of `--previous-network-secret`: a second secret that peers may use. The value `none` admits peers that have
   * no secret.
   */
  readonly previousNetworkSecretText?: string
  /** Addresses or peer ids of nodes to dial first. */
  readonly peers: readonly string[]
  /** Where to look for peers without knowing their addresses, using only the network's name. Undefined: no search. */
  readonly zeroConfig?: ZeroConfigScope
  /** Addresses of relays through which peers may dial this node, each ending in `/p2p/<peer id>`. */
  readonly relays: readonly string[]
  /** Additional addresses to advertise, which the node cannot detect itself. */
  readonly announce?: readonly string[]
  readonly tags: readonly string[]
  /** Display name of this node. If undefined, the name is made from the program's name or role, and the host name. */
  readonly nodeLabel?: string
  /** Value of `--replicas`: the network's option `replicas`. */
  readonly groupReplicas?: number
  /** Value of `--existing`: the network's option `existing`. */
  readonly joinsExisting?: boolean
  /** Value of `--zone`: the network's option `zone`. */
  readonly nodeZone?: string
  /** Multiaddrs to listen on. If the list is empty, the program's default applies, or else the library's. */
  readonly listen: readonly string[]
  /** Address at which to serve `/metrics`, `/healthz` and `/readyz`. */
  readonly metrics: HostAndPort | undefined
}

/** {@link ConnectionOptions} as the parser returns them. */
export interface ParsedConnection extends ConnectionOptions {
  readonly announce: readonly string[]
}

/** A program's own defaults for the connection flags, which replace those of the library. */
export interface ConnectionDefaults {
  /** Default of `--network-id`. If omitted, each node starts a new random network. */
  readonly networkId?: string
  readonly tags?: readonly string[]
  /** Default of `--zero-config`. If omitted, `'machine'`. */
  readonly zeroConfig?: ZeroConfigScope
  /**
   * Text that `--help` shows as the default of `--listen`. It is only a description: the program must supply the actual
   * addresses itself.
   */
  readonly listen?: string
}

/** Returns new `Option` objects for the connection flags and the output flags. */
export function connectionFlags(defaults: ConnectionDefaults = {}, json?: 'events' | 'values'): readonly Option[] {
  const tags = defaults.tags?.join(', ') ?? 'none'
  return [
    new Option('-n, --network-id <text>', 'network: a name, or 64 hex digits').default(defaults.networkId, defaults.networkId ?? 'random'),
    new Option('-s, --secret <text>', 'secret key of this node: 64 hex digits, or text to derive it from; random if omitted'),
    storedAs(
      'networkSecretText',
      new Option(
        '--network-secret <text>',
        'needed beyond this host: only nodes with it connect, or all with "none"; safer as an environment variable',
      ),
    ),
    storedAs(
      'previousNetworkSecretText',
      new Option('--previous-network-secret <text>', 'old secret to accept during a rotation; "none" admits nodes without a secret'),
    ),
    new Option('-p, --peers <address>', 'address or peer id of another node, repeatable').argParser(peers).default([], 'none'),
    new Option('--zero-config <reach>', 'how far to search for peers without an address')
      .choices(ZERO_CONFIG_SCOPES)
      .default(defaults.zeroConfig ?? 'machine'),
    new Option('--relays <address>', 'address of a relay through which peers can dial this node, repeatable')
      .argParser(addresses)
      .default([], 'none'),
    new Option('--announce <address>', 'address to advertise if the node cannot detect it, repeatable')
      .argParser(addresses)
      .default([], 'none'),
    new Option('-t, --tags <text>', 'tag of this node, repeatable').argParser(list).default([], tags),
    new Option('--node-label <text>', 'display name of this node, like matcher@rack-7; visible to the whole network'),
    new Option('--listen <multiaddr>', 'where to listen, or a port for QUIC and TCP; repeatable')
      .argParser(listening)
      .default([], defaults.listen ?? 'free ports of loopback, or with a network secret of every interface'),
    storedAs('groupReplicas', new Option('--replicas <count>', 'number of members that each group normally has').argParser(wholeNumber(1))),
    storedAs('joinsExisting', new Option('--existing', 'only join running groups, and never help to start one')),
    storedAs('nodeZone', new Option('--zone <text>', 'zone of this node, like eu-1a; groups spread their voters over zones')),
    new Option('--metrics <address>', 'serve /metrics, /healthz and /readyz here: host:port, :port (every interface) or port').argParser(
      hostAndPort,
    ),
    ...outputFlags(json),
  ]
}

/**
 * Makes commander store a flag's value under the property `name`, instead of a property named after the flag.
 *
 * This is for the flags that all programs share. A program may define its own flag with the same spelling, and the two
 * values would otherwise overwrite each other.
 */
function storedAs(name: keyof ConnectionOptions, option: Option): Option {
  return Object.assign(option, { attributeName: () => name })
}

/** Returns new `Option` objects for `--quiet`, `--verbose` and `--json`. */
export function outputFlags(json: 'events' | 'values' = 'events'): readonly Option[] {
  return [
    new Option('-q, --quiet', `print nothing but errors, and with --json ${json}`).default(false),
    new Option('-v, --verbose', 'log progress; twice for debug output').argParser(level).default(0, '0'),
    new Option('--json', json === 'events' ? 'print events as JSON, one per line' : 'print JSON, one value per line').default(false),
  ]
}
