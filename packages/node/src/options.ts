import { check, optionNames } from '@mosaik/core'
import type { Duration, OptionNames } from '@mosaik/core'
import { systemVariable } from '@mosaik/core/system'
import type { DiscoveryOptions } from '@mosaik/discovery'
import type { InspectorOptions } from '@mosaik/inspect'
import type { ZeroConfig } from '@mosaik/libp2p'
import type { GroupsOptions } from '@mosaik/raft'
import type { NetworkOptions } from './network.ts'

const DEFAULT_CLOSE_MS = 5_000
const QUORUM = { min: 1, max: 255, default: undefined }

/** Each subsystem looks at its own options. */
export const NETWORK: OptionNames = optionNames<NetworkOptions>('createNetwork', {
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
  groups: true,
  quorum: true,
  inspect: optionNames<Exclude<NetworkOptions['inspect'], false | undefined>>('inspect', { requireTicket: true }),
  logger: true,
  metrics: true,
  signal: true,
})

export function closeTimeout(timeout: Duration | undefined): number {
  return check.duration('timeout', timeout, { min: 0, max: 600_000, default: DEFAULT_CLOSE_MS })
}

/** Adds the network's `quorum` to the options of its groups, unless they have their own. */
export function groupsOptions(options: GroupsOptions | undefined, networkQuorum: number | undefined): GroupsOptions {
  const given = check.options('groups', options)
  const quorum = check.integer('quorum', networkQuorum, QUORUM)
  return quorum === undefined || given.quorum !== undefined ? given : { ...given, quorum }
}

/** Reads `MOSAIK_QUORUM`. Throws `ERR_INVALID_OPTION`. */
export function quorumVariable(): number | undefined {
  const text = systemVariable('MOSAIK_QUORUM')
  // Text that is not a number is passed on as it is, so that the error shows it.
  return check.integer('MOSAIK_QUORUM', /^\d+$/.test(text ?? '') ? Number(text) : (text as undefined), QUORUM)
}

/** Names that do not stand in the entry of a node are not in its reports either. */
export function inspectorOptions(options: NetworkOptions['inspect'], { about }: DiscoveryOptions = {}): InspectorOptions {
  const names = about !== false && about?.names !== false
  return options === false ? { serve: false, names } : { ...check.options('inspect', options), names }
}

/** `zeroConfig` joins the public table when it reaches that far, unless the caller chose a table. */
export function discoveryOptions(options: DiscoveryOptions | undefined, zeroConfig: ZeroConfig | undefined): DiscoveryOptions {
  const given = check.options('discovery', options)
  return (zeroConfig === true || zeroConfig === 'internet') && given.dht === undefined ? { ...given, dht: 'public' } : given
}
