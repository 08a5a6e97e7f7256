import { check, optionNames } from '@mosaik/core'
import type { Duration, OptionNames } from '@mosaik/core'
import type { DiscoveryOptions } from '@mosaik/discovery'
import type { InspectorOptions } from '@mosaik/inspect'
import type { GroupsOptions } from '@mosaik/raft'
import type { CloseOnSignalOptions, NetworkOptions } from './types.ts'

const DEFAULT_CLOSE_MS = 5_000
export const MAX_CLOSE_TIMEOUT = '24h'
const QUORUM = { min: 1, max: 255, default: undefined }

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
  quorum: true,
  inspect: optionNames<Exclude<NetworkOptions['inspect'], false | undefined>>('inspect', { requireTicket: true }),
  logger: true,
  metrics: true,
  signal: true,
})

export function closeTimeout(timeout: Duration | undefined): number {
  return check.duration('timeout', timeout, { min: 0, max: MAX_CLOSE_TIMEOUT, default: DEFAULT_CLOSE_MS })
}

/** Adds the network's `quorum` to the `groups` options, unless those options set their own `quorum`. */
export function groupsOptions(options: GroupsOptions | undefined, networkQuorum: number | undefined): GroupsOptions {
  const given = check.options('groups', options)
  const quorum = check.integer('quorum', networkQuorum, QUORUM)
  return quorum === undefined || given.quorum !== undefined ? given : { ...given, quorum }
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
