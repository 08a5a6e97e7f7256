import type { Duration } from '@mosaik/core'
import { check, optionNames, type OptionNames, refuseSpellings } from '@mosaik/core/internal'
import type { DiscoveryOptions } from '@mosaik/discovery'
import type { InspectorOptions } from '@mosaik/inspect'
import type { GroupsOptions, ReplicaOptions } from '@mosaik/raft'
import type { CloseOnSignalOptions, NetworkOptions } from './types.ts'

export const MAX_CLOSE_TIMEOUT = '24h'
const MEMBERS = { min: 1, max: 255, default: undefined }

/** The option names that `createNetwork` knows. Each subsystem checks its own nested options. */
export const NETWORK: OptionNames = optionNames<NetworkOptions>('createNetwork', {
  bootstrap: true,
  dataDir: true,
  env: true,
  closeOnSignal: optionNames<CloseOnSignalOptions>('closeOnSignal', { drain: true, timeout: true }),
  secretKey: true,
  secret: true,
  listen: true,
  announce: true,
  relay: true,
  mdns: true,
  zeroConfig: true,
  mainlineNodes: true,
  discovery: true,
  streams: true,
  functions: true,
  groups: true,
  replicas: true,
  quorum: true,
  existing: true,
  client: true,
  zone: true,
  memoryLimit: true,
  inspect: optionNames<Exclude<NetworkOptions['inspect'], false | undefined>>('inspect', { requireTicket: true }),
  logger: true,
  metrics: true,
  signal: true,
  isDeployed: 'hidden',
})

export function closeTimeout(options: { readonly timeout?: Duration } | undefined): number | undefined {
  refuseSpellings('network.close', options, ['timeout'])
  return check.duration('timeout', options?.timeout, { min: 0, max: MAX_CLOSE_TIMEOUT, default: undefined })
}

/** Returns the network's `groups` options, completed from its own {@link ReplicaOptions}, `client` and `zone`. */
export function groupsOptions(options: ReplicaOptions & Pick<NetworkOptions, 'groups' | 'client' | 'zone'>): GroupsOptions {
  return withDefaults(check.options('groups', options.groups), {
    replicas: check.integer('replicas', options.replicas, MEMBERS),
    quorum: check.integer('quorum', options.quorum, MEMBERS),
    existing: check.boolean('existing', options.existing, { default: undefined }),
    client: check.boolean('client', options.client, { default: undefined }),
    zone: options.zone,
  })
}

/** Adds the defined `defaults` that `options` leaves undefined. */
export function withDefaults<T extends object>(options: T, defaults: { readonly [K in keyof T]?: T[K] | undefined }): T {
  const added = Object.entries(defaults).filter(([name, value]) => value !== undefined && options[name as keyof T] === undefined)
  return { ...options, ...Object.fromEntries(added) }
}

/**
 * Returns the inspector's options. If the node is configured to leave names out of its catalog entry, the inspector's
 * reports omit them too.
 */
export function inspectorOptions(options: NetworkOptions['inspect'], { about }: DiscoveryOptions = {}): InspectorOptions {
  const names = about !== false && about?.names !== false
  return options === false ? { serve: false, names } : { ...check.options('inspect', options), names }
}

/**
 * Builds the discovery options from the network's options. The top-level `bootstrap` addresses are appended to
 * `discovery.bootstrap`. With `zeroConfig: 'internet'`, `dht` defaults to the public DHT.
 */
export function discoveryOptions({ discovery, bootstrap = [], zeroConfig }: NetworkOptions): DiscoveryOptions {
  const own = check.options('discovery', discovery)
  const added = check.list('bootstrap', bootstrap, check.target)
  const given = added.length === 0 ? own : { ...own, bootstrap: [own.bootstrap ?? [], added].flat() }
  return (zeroConfig === true || zeroConfig === 'internet') && given.dht === undefined ? { ...given, dht: 'public' } : given
}
