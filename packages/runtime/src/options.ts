import type { Duration } from '@mosaik/core'
import { check, optionNames, type OptionNames, refuseSpellings } from '@mosaik/core/internal'
import type { DiscoveryOptions } from '@mosaik/discovery'
import type { InspectorOptions } from '@mosaik/inspect'
import type { AnyNodeOptions, CloseOnSignalOptions, GroupsSettings } from './types.ts'

export const MAX_CLOSE_TIMEOUT = '24h'
const MEMBERS = { min: 1, max: 255, default: undefined }

/** The option names that `createNetwork` and `createNode` know. Each layer checks its own nested options. */
export const NETWORK: OptionNames = optionNames<AnyNodeOptions>('createNetwork', {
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
  inspect: optionNames<Exclude<AnyNodeOptions['inspect'], false | undefined>>('inspect', { requireTicket: true }),
  logger: true,
  metrics: true,
  signal: true,
  isDeployed: 'hidden',
})

export function closeTimeout(options: { readonly timeout?: Duration } | undefined): number | undefined {
  refuseSpellings('network.close', options, ['timeout'])
  return check.duration('timeout', options?.timeout, { min: 0, max: MAX_CLOSE_TIMEOUT, default: undefined })
}

/** Returns the network's `groups` options, completed from its own `replicas`, `quorum`, `existing`, `client` and `zone`. */
export function groupsOptions(options: AnyNodeOptions): GroupsSettings {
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
 * Builds the discovery options from the network's options. The top-level `bootstrap` addresses are appended to
 * `discovery.bootstrap`. With `zeroConfig: 'internet'`, `dht` defaults to the public DHT.
 */
export function discoveryOptions({ discovery, bootstrap = [], zeroConfig }: AnyNodeOptions): DiscoveryOptions {
  const own = check.options('discovery', discovery)
  const added = check.list('bootstrap', bootstrap, check.target)
  const given = added.length === 0 ? own : { ...own, bootstrap: [own.bootstrap ?? [], added].flat() }
  return (zeroConfig === true || zeroConfig === 'internet') && given.dht === undefined ? { ...given, dht: 'public' } : given
}

export function inspectorOptions(options: AnyNodeOptions['inspect']): InspectorOptions {
  return options === false ? { serve: false } : check.options('inspect', options)
}
